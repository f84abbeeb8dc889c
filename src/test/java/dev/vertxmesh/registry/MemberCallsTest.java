package dev.vertxmesh.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import org.junit.jupiter.api.Test;

class MemberCallsTest {

  @Test
  void callAfterVertxHasClosedFailsInsteadOfThrowing() {
    Vertx vertx = Vertx.vertx();
    vertx.close().await();

    Future<String> call = new MemberCalls(vertx).blocking("list meshes", () -> "listed");

    assertThat(call.cause())
        .isInstanceOf(RegistryException.class)
        .hasMessageContaining("list meshes")
        .hasMessageContaining("this node has left the cluster");
  }
}
