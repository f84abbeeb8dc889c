package com.example.starter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two nodes of vertx-infinispan, which find each other within this JVM. */
@Timeout(90)
class InfinispanIT {

  private static Vertx first;
  private static Vertx second;

  @BeforeAll
  static void startCluster() {
    first = join();
    second = join();
  }

  private static Vertx join() {
    VertxOptions options = new VertxOptions();
    options.getEventBusOptions().setHost("127.0.0.1").setClusterPublicHost("127.0.0.1");
    return Vertx.builder().with(options).buildClustered().await();
  }

  @AfterAll
  static void stopCluster() {
    second.close().await();
    first.close().await();
  }

  @Test
  void serverIsSupervisedAndItsEventsReachTheOtherNode() throws Exception {
    Promise<Void> reported = Promise.promise();
    second
        .eventBus()
        .consumer(
            "mesh.events.Web",
            notice -> {
              if (notice.body().toString().contains("broken")) {
                reported.tryComplete();
              }
            })
        .completion()
        .await();
    first.deployVerticle(new MainVerticle()).await();

    Visitor.of(first).checkSupervision();

    reported.future().await();
  }

  @Test
  void eachNodeSupervisesItsOwnVerticleUnderOneName() {
    ActorMesh here = Mesh.create(first).supervise("echo", () -> new Echo("first")).await();
    ActorMesh there = Mesh.create(second).supervise("echo", () -> new Echo("second")).await();

    for (int round = 0; round < 4; round++) {
      assertEquals("first", here.ask(0, "where?").await());
      assertEquals("second", there.ask(0, "where?").await());
      here.restart("for the next round").await();
    }
  }

  @Test
  void arbiterMakesOneNodeActiveAndTheOtherItsStandby() {
    MeshOptions options = new MeshOptions().arbiter(Arbiter.alone());
    Vertx third = join();
    try {
      Mesh active = Mesh.separate(third, options);
      ActorMesh here = active.singleton("billing", () -> new Echo("third")).await();
      assertEquals("third", here.ask(0, "where?").await());
      ActorMesh there =
          Mesh.separate(second, options).singleton("billing", () -> new Echo("second")).await();

      String refusal =
          assertThrows(MeshException.class, there.ask(0, "where?")::await).getMessage();
      assertTrue(refusal.contains("standby"), refusal);

      active.leave().await();
      there.running().await();
      assertEquals("second", there.ask(0, "where?").await());
    } finally {
      third.close().await();
    }
  }

  @Test
  void singletonIsRefused() {
    String refusal =
        assertThrows(MeshException.class, Mesh.create(first).singleton("web", Web::new)::await)
            .getMessage();

    assertTrue(
        refusal.contains("InfinispanClusterManager") && refusal.contains("vertx-hazelcast"),
        refusal);
  }
}
