package shop;

import dev.vertxmesh.arbiter.Arbiter;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** The application around the recipe. It prints the events whose order the test checks. */
@SpringBootApplication
public class Shop {

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }

  @Bean
  Arbiter arbiter() {
    return Arbiter.alone();
  }

  @Bean
  AutoCloseable database() {
    return () -> System.out.println("> database closed");
  }
}
