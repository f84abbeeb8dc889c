package dev.vertxmesh.availability;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.application.FirstOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.availability.WithoutClusterTest.Counter;
import dev.vertxmesh.protocol.LogLines;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.search.Search;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.micrometer.MicrometerMetricsFactory;
import io.vertx.micrometer.MicrometerMetricsOptions;
import java.util.Set;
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
  void settingsThatComeTooLateAreNamedOnce() {
    vertx = Vertx.vertx();
    MeshOptions first = new MeshOptions().set("mesh.ask.timeout", "41s");
    try (LogLines log = LogLines.of(FirstOptions.class)) {
      Mesh other = Mesh.create(vertx, new MeshOptions().set("mesh.ask.timeout", "42s"));
      await(Mesh.create(vertx, first).supervise("orders", Counter::new));
      await(Mesh.create(vertx, first).deployVerticle(Counter::new));
      assertThat(log.lines()).isEmpty();

      await(other.supervise("reports", Counter::new));
      await(other.supervise("invoices", Counter::new));
      await(other.deployVerticle(Counter::new));

      assertThat(log.lines())
          .satisfiesExactly(
              line -> assertThat(line).contains("WARN", "supervise", "mesh.ask.timeout"),
              line -> assertThat(line).contains("WARN", "deployVerticle", "mesh.ask.timeout"));
    }
  }

  @Test
  void listOfNodesThatComesTooLateIsNamed() {
    vertx = OwnVertx.clustered();
    await(Mesh.create(vertx).singleton("billing", Counter::new));
    try (LogLines log = LogLines.of(FirstOptions.class)) {
      Mesh.create(vertx, new MeshOptions().nodes(() -> Future.succeededFuture(Set.of("alpha"))));

      assertThat(log.lines()).singleElement().asString().contains("WARN", "MeshOptions.nodes");
    }
  }
}
