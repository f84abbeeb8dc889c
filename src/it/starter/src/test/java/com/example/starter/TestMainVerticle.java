package com.example.starter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshException;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
@Timeout(90)
class TestMainVerticle {

  @BeforeEach
  void deployVerticle(Vertx vertx, VertxTestContext testContext) {
    vertx.deployVerticle(new MainVerticle()).onComplete(testContext.succeedingThenComplete());
  }

  @Test
  void serverIsSupervised(Vertx vertx) throws Exception {
    Visitor.of(vertx).checkSupervision();
  }

  @Test
  void handlesChecksAndMetricsWork(Vertx vertx) {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    Metrics.addRegistry(meters);
    Mesh mesh = Mesh.create(vertx);

    mesh.supervise("echo", () -> new Echo("here")).await();

    assertEquals("here", mesh.findActors("echo").await().ask(0, "where?").await());
    assertFalse(meters.find("vertx.mesh.ranks").gauges().isEmpty());
    Future.future(mesh.liveness()).await();
    mesh.leave().await();
  }

  @Test
  void singletonIsRefusedWithoutHazelcast(Vertx vertx) {
    assertThrows(ClassNotFoundException.class, () -> Class.forName("com.hazelcast.core.Hazelcast"));

    String refusal =
        assertThrows(MeshException.class, Mesh.create(vertx).singleton("web", Web::new)::await)
            .getMessage();

    assertTrue(refusal.contains("-cluster"), refusal);
  }
}
