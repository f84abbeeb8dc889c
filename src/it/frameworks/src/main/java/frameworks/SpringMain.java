package frameworks;

import io.vertx.core.Vertx;
import java.io.IOException;
import ledger.Application;
import ledger.Counter;
import ledger.Ledger;
import ledger.PlainVertx;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;

/** The verticles are prototype beans, and Spring's shutdown hook closes Vert.x. */
@SpringBootApplication
public class SpringMain {

  public static void main(String[] arguments) throws IOException {
    ApplicationContext beans = SpringApplication.run(SpringMain.class, arguments);
    new Application(beans.getBean(Vertx.class), beans.getBean(Ledger.class))
        .run(() -> beans.getBean(Counter.class));
  }

  @Bean
  Vertx vertx() {
    return PlainVertx.join();
  }

  @Bean
  Ledger ledger() throws IOException {
    return new Ledger();
  }

  @Bean
  @Scope("prototype")
  Counter counter(Ledger ledger) {
    return new Counter(ledger);
  }
}
