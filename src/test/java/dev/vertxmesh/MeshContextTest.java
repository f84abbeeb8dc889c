package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.node.TestCluster;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MeshContextTest {

  private static final String INBOX = "mesh.inbox/scores/3/2/hosts=2,procs=2";

  @Test
  @DisplayName("A verticle reads its position in the mesh from its configuration")
  void place() {
    MeshContext mesh = new MeshContext(null, INBOX);
    assertThat(mesh.meshName()).isEqualTo("scores");
    assertThat(mesh.rank()).isEqualTo(3);
    assertThat(mesh.incarnation()).isEqualTo(2);
    assertThat(mesh.extent()).hasToString("hosts=2,procs=2");
    assertThat(mesh.coordinates()).containsExactly(1, 1);
    assertThat(mesh.inbox()).isEqualTo("mesh.inbox/scores/3/2/hosts=2,procs=2");
  }

  @Test
  @DisplayName("MeshContext reports that a verticle was not deployed by a mesh")
  void elsewhere() {
    Vertx vertx = Vertx.vertx();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MeshContext.of(vertx.getOrCreateContext()))
        .withMessageContaining("instead of vertx.deployVerticle");
    TestCluster.await(vertx.close());
  }

  @Test
  @DisplayName("Reporting a failure is an error if the JVM has no proc agent")
  void failWithoutAgent() throws Exception {
    Vertx vertx = Vertx.vertx();
    Future<Void> told =
        new MeshContext(vertx.getOrCreateContext(), INBOX)
            .fail(new IllegalStateException("broken"));
    Awaitility.await().until(told::isComplete);
    assertThat(told.failed()).isTrue();
    vertx.close().toCompletionStage().toCompletableFuture().get(1, TimeUnit.MINUTES);
  }
}
