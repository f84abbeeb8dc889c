package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.availability.WithoutClusterTest.Counter;
import dev.vertxmesh.model.Status;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.search.Search;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.micrometer.MicrometerMetricsFactory;
import io.vertx.micrometer.MicrometerMetricsOptions;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the library takes from an application: its registry of metrics, and its first options. */
@Tag("slow")
class OwnOptionsTest {

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private Vertx vertx;

  @AfterEach
  void close() {
    await(vertx.close());
    Metrics.removeRegistry(registry);
  }

  @Test
  void metricsAppearInTheRegistryOfVertx() {
    MicrometerMetricsOptions metrics =
        new MicrometerMetricsOptions().setEnabled(true).setRegistryName("of-the-shop");
    vertx =
        Vertx.builder()
            .with(new VertxOptions().setMetricsOptions(metrics))
            .withMetrics(new MicrometerMetricsFactory(registry))
            .build();

    checkMetrics();
  }

  @Test
  void metricsAppearInTheGlobalRegistry() {
    vertx = Vertx.vertx();
    Metrics.addRegistry(registry);

    checkMetrics();
  }

  @Test
  void metricsShowTheVersionUntilTheJvmLeaves() {
    vertx = Vertx.vertx();
    Metrics.addRegistry(registry);
    MeshOptions options = new MeshOptions().arbiter(Arbiter.alone()).nodeName("a").version("f00d");
    Mesh mesh = Mesh.create(vertx, options);
    await(mesh.singleton("billing", Counter::new));
    Search version = registry.find("vertx.mesh.application.version");

    assertThat(version.tags("host", "a", "version", "f00d").gauge().value()).isEqualTo(1);

    await(mesh.leave());
    assertThat(version.gauges()).isEmpty();
  }

  private void checkMetrics() {
    Mesh mesh = Mesh.create(vertx);
    await(mesh.deployVerticle(Counter::new));
    String deployed = await(mesh.find("Counter")).name();
    ActorMesh orders = await(mesh.supervise("orders", Counter::new));

    await(orders.ask(0, "boom").otherwiseEmpty());

    Awaitility.await()
        .untilAsserted(
            () -> {
              assertThat(
                      registry
                          .get("vertx.mesh.ranks")
                          .tags("mesh", deployed, "status", "running")
                          .gauge()
                          .value())
                  .isEqualTo(1);
              assertThat(
                      registry
                          .get("vertx.mesh.failures")
                          .tags("mesh", orders.name(), "cause", "escape")
                          .counter()
                          .count())
                  .isEqualTo(1);
            });
  }

  @Test
  void settingThatComesTooLateFailsTheCallThatWouldIgnoreIt() {
    vertx = Vertx.vertx();
    await(Mesh.create(vertx).supervise("orders", Counter::new));
    await(Mesh.create(vertx).deployVerticle(Counter::new));

    MeshOptions options =
        new MeshOptions()
            .arbiter(Arbiter.alone())
            .application("shop")
            .askTimeout(Duration.ofSeconds(42));
    await(Mesh.create(vertx, options).supervise("reports", Counter::new));
    await(Mesh.create(vertx).deployVerticle(Counter::new));

    Mesh patient = Mesh.create(vertx, options.stopTimeout(Duration.ofSeconds(42)));
    await(patient.singleton("billing", Counter::new));
    assertThatThrownBy(() -> await(patient.supervise("invoices", Counter::new)))
        .hasMessageContainingAll("supervise", "mesh.actor.stop-timeout", "one Mesh.create");
    assertThatThrownBy(() -> await(patient.deployVerticle(Counter::new)))
        .hasMessageContainingAll("deployVerticle", "mesh.actor.stop-timeout");
    await(Mesh.separate(vertx, new MeshOptions()).supervise("invoices", Counter::new));
  }

  @Test
  void optionsOfTheVoteThatComeTooLateAreRefused() {
    vertx = OwnVertx.clustered();
    Mesh first = Mesh.create(vertx);
    await(first.singleton("billing", Counter::new));

    Map.of(
            "MeshOptions.nodes",
            new MeshOptions().nodes(() -> Future.succeededFuture(Set.of("alpha"))),
            "MeshOptions.arbiter",
            new MeshOptions().arbiter(Arbiter.alone()),
            "mesh.application",
            new MeshOptions().application("shop"))
        .forEach(
            (name, late) -> {
              assertThatThrownBy(() -> Mesh.create(vertx, late)).hasMessageContaining(name);
              assertThatThrownBy(
                      () -> await(Mesh.separate(vertx, late).singleton("mail", Counter::new)))
                  .hasMessageContaining(name);
            });
    assertThat(Mesh.create(vertx)).isSameAs(first);
    await(first.singleton("mail", Counter::new));
  }

  @Test
  @Tag("clients")
  void verticleThatCreatesItsArbiterInEachStartRestarts() {
    vertx = Vertx.vertx();
    try (Postgres database = Postgres.start()) {
      Supplier<Deployable> main =
          () ->
              context ->
                  Mesh.create(
                          context.owner(),
                          new MeshOptions()
                              .application("shop")
                              .arbiter(new SqlArbiter(database.options())))
                      .singleton("billing", Counter::new);
      ActorMesh supervised = await(Mesh.create(vertx).supervise("main", main));
      await(supervised.running());

      await(supervised.restart());

      assertThat(await(supervised.states())).containsExactly(Status.RUNNING);
      await(vertx.close());
    }
  }

  @Test
  void jvmWhoseStartHasARefusedCallIsNotReadyUntilThatIsRepeatedOrWithdrawn() {
    vertx = Vertx.vertx();
    Mesh mesh = Mesh.create(vertx);
    await(mesh.singleton("billing", Counter::new).otherwiseEmpty());
    await(mesh.schedule("purge", "daily", run -> Future.succeededFuture()).otherwiseEmpty());

    assertThatThrownBy(() -> await(Future.future(mesh.localReadiness())))
        .hasMessageContainingAll("'billing' has failed", "MeshOptions.arbiter", "'purge'");

    await(mesh.supervise("billing", Counter::new));
    await(mesh.withdraw("purge"));
    await(Future.future(mesh.localReadiness()));
  }

  @Test
  void badInputTakesNoJvmOutOfService() {
    vertx = Vertx.vertx();
    Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
    await(Future.future(mesh.localReadiness()));

    assertThatThrownBy(
            () -> await(mesh.schedule("typed", "daily", run -> Future.succeededFuture())))
        .isInstanceOf(IllegalArgumentException.class);

    await(Future.future(mesh.localReadiness()));
  }

  @Test
  void earlierMeshDoesNotVoteWithoutTheArbiterOfALaterOne() {
    vertx = OwnVertx.clustered();
    Mesh earlier = Mesh.create(vertx);
    Mesh later = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));

    assertThatThrownBy(() -> await(earlier.singleton("billing", Counter::new)))
        .hasMessageContainingAll("MeshOptions.arbiter", "another Mesh.create");
    await(later.singleton("billing", Counter::new));
  }

  @Test
  void settingOfTheClusterThatTheOwnManagerHasMissedFailsOnlyTheCallsThatFailOver() {
    vertx = OwnVertx.clustered();
    Mesh mesh = Mesh.create(vertx, new MeshOptions().set("mesh.cluster.members", "192.0.2.1"));

    assertThatThrownBy(() -> await(mesh.singleton("billing", Counter::new)))
        .hasMessageContainingAll("mesh.cluster.members", "ClusteredVertx");
    await(mesh.supervise("orders", Counter::new));
    await(mesh.deployVerticle(Counter::new));
  }
}
