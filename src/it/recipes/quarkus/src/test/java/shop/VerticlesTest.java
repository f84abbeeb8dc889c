package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Vertx;
import jakarta.enterprise.event.Shutdown;
import jakarta.enterprise.event.Startup;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Stands in for the dev mode of Quarkus, which undeploys all verticles and keeps the Vertx. */
@Timeout(120)
class VerticlesTest {

  private final Vertx vertx = Vertx.vertx();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void singletonRunsAgainAfterEachReload() {
    for (int run = 0; run < 3; run++) {
      Verticles bean = new Verticles();
      bean.start(new Startup(), vertx, Arbiter.alone());
      Mesh.create(vertx).findActors("billing").compose(ActorMesh::running).await();
      assertThat(book()).isEqualTo("booked");

      bean.stop(new Shutdown(), vertx);
      assertThatThrownBy(this::book).hasMessageContaining("No handlers");
      List.copyOf(vertx.deploymentIDs()).forEach(id -> vertx.undeploy(id).await());
    }
  }

  private Object book() {
    return vertx.eventBus().request("billing", "").await().body();
  }
}
