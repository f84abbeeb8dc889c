package shop;

// tag::spring-recipe[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Vertx;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ApplicationRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextClosedEvent;

@Configuration
class MeshConfiguration {
  @Bean(destroyMethod = "")
  Vertx vertx() {
    return Vertx.vertx();
  }

  @Bean
  Mesh mesh(Vertx vertx, Arbiter arbiter) {
    return Mesh.create(vertx, new MeshOptions().application("shop").arbiter(arbiter));
  }

  // Web and Billing have @Scope("prototype"), because each restart needs a new verticle.
  @Bean
  ApplicationRunner verticles(Mesh mesh, ObjectProvider<Web> web, ObjectProvider<Billing> billing) {
    return arguments -> {
      mesh.deployVerticle(web::getObject).await();
      mesh.singleton("billing", billing::getObject).await();
    };
  }

  // Spring publishes this event before it closes any bean.
  @Bean
  ApplicationListener<ContextClosedEvent> closeVertx(Vertx vertx) {
    return closed -> vertx.close().await();
  }
}
// end::spring-recipe[]
