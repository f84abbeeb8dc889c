package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.ServiceSpec;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The library on {@code Vertx.vertx()}. */
class WithoutClusterTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx);

  /** Counts its messages, and throws at "boom". */
  public static final class Counter extends VerticleBase {
    private int count;

    @Override
    public Future<?> start() {
      vertx
          .eventBus()
          .consumer(
              MeshContext.of(context).inbox(),
              message -> {
                if (message.body().equals("boom")) {
                  throw new IllegalStateException("boom");
                }
                message.reply(++count);
              });
      return Future.succeededFuture();
    }
  }

  @AfterEach
  void close() {
    await(vertx.close());
  }

  @Test
  void supervisedVerticleRestartsAndReportsItsFailures() {
    ActorMesh orders = await(mesh.supervise("orders", Counter::new));
    Promise<MeshEvent> failure = Promise.promise();
    Promise<Void> published = Promise.promise();
    await(orders.onFailure(failure::tryComplete));
    vertx
        .eventBus()
        .consumer(
            "mesh.events.orders",
            notice -> {
              if (notice.body().toString().contains("boom")) {
                published.tryComplete();
              }
            });

    for (int round = 0; round < 3; round++) {
      assertThatThrownBy(() -> await(orders.ask(0, "boom"))).hasMessageContaining("boom");
      assertThat(await(await(mesh.findActors("orders")).ask(0, "count"))).isEqualTo(1);
    }

    assertThat(await(failure.future()).cause().toString()).contains("boom");
    await(published.future());
    assertThat(await(mesh.list())).extracting(MeshRecord::name).containsExactly(orders.name());
  }

  @Test
  void checksPassAndLeavingStopsNothing() {
    await(Future.future(mesh.readiness()));
    ActorMesh orders = await(mesh.supervise("orders", Counter::new));
    await(orders.ask(0, "count"));

    await(mesh.leave());

    await(Future.future(mesh.readiness()));
    await(Future.future(mesh.liveness()));
    assertThat(await(orders.ask(0, "count"))).isEqualTo(2);
  }

  @Test
  void stoppedNameCanBeSupervisedAgain() {
    for (int round = 0; round < 3; round++) {
      ActorMesh orders = await(mesh.supervise("orders", Counter::new));
      assertThat(await(orders.ask(0, "count"))).isEqualTo(1);
      await(orders.stop("done"));
    }
  }

  @Test
  void callsThatNeedOtherJvmsFailWithTheRemedyAndChangeNothing() {
    List<Future<?>> calls =
        List.of(
            mesh.singleton("billing", Counter::new),
            mesh.singleton("billing", Counter.class),
            mesh.spread("feeds", 2, Counter::new),
            mesh.hosts(),
            mesh.hosts(2),
            mesh.spawn(1, ProcSpec.named("workers")),
            mesh.spawnOrFind(1, ProcSpec.named("workers")),
            mesh.procs("workers", "one"),
            mesh.drain("alpha", "maintenance"),
            mesh.deploy(ServiceSpec.of(Path.of("shop.jar"))),
            mesh.undeploy("shop", "closed"));

    for (Future<?> call : calls) {
      assertThatThrownBy(() -> await(call))
          .isInstanceOf(MeshException.class)
          .hasMessageContainingAll("not clustered", "-cluster", "Mesh.supervise");
    }
    assertThat(vertx.deploymentIDs()).isEmpty();
    assertThat(await(mesh.list())).isEmpty();
    await(Future.future(mesh.readiness()));
    await(mesh.supervise("billing", Counter::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {"mesh:host", "mesh:proc", "mesh:home"})
  void verticlesOfAClusterAreRefused(String verticle) {
    assertThatThrownBy(() -> await(vertx.deployVerticle(verticle)))
        .hasMessageContainingAll("not clustered", "-cluster");
  }
}
