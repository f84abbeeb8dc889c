package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.hazelcast.cluster.ClusterState;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.Wiretap;
import dev.vertxmesh.metrics.Exposition;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.real.WatchedHost.Answer;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@DisplayName("host monitoring: metrics, health checks and logs")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MetricsIT {

  private static final Duration QUIET = Duration.ofSeconds(5);

  @TempDir private static Path folder;
  private static WatchedHost host;

  /** For the cases that do them no harm. */
  private static ProcMesh procs;

  @BeforeAll
  static void start() {
    host =
        new WatchedHost(
            folder,
            Map.of(
                "mesh.supervision.poll-frequency", "500ms",
                "mesh.registry.reconcile-interval", "2s",
                "mesh.ended.retention", "1s",
                "mesh.proc.metrics", "true"));
    procs = procs(ProcSpec.named("watched-procs").setting("mesh.log.format", "json"));
  }

  @AfterAll
  static void end() {
    if (host != null) {
      host.close();
    }
  }

  private static ProcMesh procs(ProcSpec spec) {
    return await(await(host.mesh().hosts(1)).spawn(spec.perHost(Extent.of("procs", 2))));
  }

  private static double of(Exposition page, String name, String mesh, String... more) {
    String[] labels = new String[more.length + 2];
    labels[0] = "mesh";
    labels[1] = mesh;
    System.arraycopy(more, 0, labels, 2, more.length);
    return page.value("vertx_mesh_" + name, labels);
  }

  @Test
  @DisplayName("metrics are accurate after a kill, and are removed when the mesh terminates")
  void numbers() {
    ProcMesh counted = procs(ProcSpec.named("counted-procs"));
    ActorMesh actors =
        await(
            counted.spawn(ActorSpec.of("counted", Obedient.class).perProc(Extent.of("actors", 3))));
    List<MeshEvent> heard = new CopyOnWriteArrayList<>();
    await(actors.subscribe(heard::add));
    ProcRecord victim = ProcessList.of(host.mesh(), "counted-procs").get(1);
    eventually(() -> assertThat(of(host.metrics(), "subscribers", "counted")).isEqualTo(1));
    Exposition before = host.metrics();
    assertThat(of(before, "ranks", "counted", "status", "running")).isEqualTo(6);
    assertThat(memory(before, "0")).isGreaterThan(20e6);
    assertThat(memory(before, "1")).isGreaterThan(20e6);

    await(actors.cast("measure"));
    eventually(
        () -> {
          Exposition page = host.metrics();
          String[] proc = {
            "cluster", host.mesh().clusterName(), "mesh", "counted-procs", "rank", "1"
          };
          assertThat(page.value("words_total", proc)).as("the verticles' own").isEqualTo(3);
          assertThat(page.value("vertx_mesh_proc_waiting", proc)).isZero();
          assertThat(page.value("jvm_threads_live_threads", proc)).isPositive();
        });

    ProcessList.kill(victim.pid());
    eventually(
        () -> {
          Exposition page = host.metrics();
          assertThat(of(page, "failures_total", "counted", "cause", "process-exit")).isEqualTo(3);
          assertThat(of(page, "failures_total", "counted-procs", "cause", "process-exit"))
              .isEqualTo(1);
          assertThat(of(page, "ranks", "counted", "status", "failed")).isEqualTo(3);
          assertThat(of(page, "ranks", "counted", "status", "running")).isEqualTo(3);
          assertThat(of(page, "notice_latency_seconds_count", "counted")).isPositive();
          assertThat(of(page, "poll_duration_seconds_count", "counted")).isPositive();
          assertThat(of(page, "lease_age_seconds", "counted")).isBetween(0.0, 60.0);
          assertThat(page.value("vertx_mesh_host_procs_most", "host", "alpha")).isEqualTo(64);
          assertThat(page.series()).noneMatch(series -> series.contains(memorySeries("1")));
          assertThat(page.names()).contains("jvm_memory_used_bytes", "vertx_eventbus_sent_total");
        });
    assertThat(heard).isNotEmpty();

    await(actors.stop("seen"));
    await(counted.stop("seen"));
    eventually(
        () -> assertThat(host.metrics().series()).noneMatch(series -> series.contains("counted")));
  }

  private static double memory(Exposition page, String rank) {
    return of(page, "proc_memory_bytes", "counted-procs", "host", "alpha", "rank", rank);
  }

  private static String memorySeries(String rank) {
    return "vertx_mesh_proc_memory_bytes{host=alpha, mesh=counted-procs, rank=" + rank + "}";
  }

  @Test
  @DisplayName(
      "an unregistered host, or one in an inactive cluster, is alive but not ready; repairs are"
          + " counted")
  void health() {
    assertThat(host.get("/health/live").status()).isEqualTo(200);
    eventually(() -> assertThat(host.get("/health/ready").status()).isEqualTo(200));
    Vertx vertx = host.node().vertx();

    // Hazelcast refuses while procs of an earlier case leave.
    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .ignoreExceptions()
        .untilAsserted(
            () -> Registry.hazelcast(vertx).getCluster().changeClusterState(ClusterState.FROZEN));
    Answer frozen = host.get("/health/ready");
    Registry.hazelcast(vertx).getCluster().changeClusterState(ClusterState.ACTIVE);
    assertThat(frozen.status()).isEqualTo(503);
    assertThat(frozen.body()).contains("Hazelcast's cluster is FROZEN, and not ACTIVE");

    HostRecord record = await(Registry.of(vertx).hosts().get("alpha")).orElseThrow();
    eventually(
        () -> {
          await(Registry.of(vertx).hosts().remove(record));
          Answer forgotten = host.get("/health/ready");
          assertThat(forgotten.status()).isEqualTo(503);
          assertThat(forgotten.body()).contains("the registry does not know host 'alpha' here");
          assertThat(host.get("/health/live").status()).isEqualTo(200);
        });
    eventually(() -> assertThat(host.get("/health/ready").status()).isEqualTo(200));
    assertThat(host.metrics().value("vertx_mesh_registry_corrections_total")).isPositive();
  }

  /** The last, for it ends all procs. */
  @Test
  @Order(Integer.MAX_VALUE)
  @DisplayName("a host that drains is alive, and not ready until it is empty")
  void drains() {
    RequestBarrier gate = RequestBarrier.at(host.node().vertx(), "test.drain");
    ActorMesh actors =
        await(
            procs.spawn(
                ActorSpec.of("drained", RealActors.Gated.class)
                    .config(new JsonObject().put(RealActors.ANSWER_GATE, gate.address()))));
    Future<?> asked = actors.ask("gated", RealCluster.GENEROUS.multipliedBy(2));
    gate.awaitWaiting(2);
    Future<?> drained = host.mesh().drain("alpha", "maintenance", RealCluster.GENEROUS);
    eventually(
        () -> {
          Answer ready = host.get("/health/ready");
          assertThat(ready.status()).as(ready.body()).isEqualTo(503);
          assertThat(ready.body())
              .contains("host alpha is stopping its procs, and accepts no new ones");
        });
    assertThat(host.get("/health/live").status()).isEqualTo(200);
    gate.open();
    await(asked);
    await(drained);
    eventually(() -> assertThat(host.get("/health/ready").status()).isEqualTo(200));
  }

  @Test
  @DisplayName("a host is not alive while its agent's event loop is blocked")
  void blocked() {
    Vertx vertx = host.node().vertx();
    CountDownLatch release = new CountDownLatch(1);
    Handler<DeliveryContext<Object>> block =
        delivery -> {
          if (delivery.message().address().equals(Addresses.host("alpha"))) {
            awaitRelease(release);
          }
          delivery.next();
        };
    assertThat(host.get("/health/live").status()).isEqualTo(200);
    vertx.eventBus().addInboundInterceptor(Wiretap.of(block));
    try {
      Future<Message<Object>> asked =
          new EventBusClient(vertx)
              .send(
                  Addresses.host("alpha"),
                  Action.DESCRIBE_HOST,
                  new JsonObject(),
                  RealCluster.GENEROUS);
      eventually(
          () -> {
            Answer live = host.get("/health/live");
            assertThat(live.status()).as(live.body()).isEqualTo(503);
            assertThat(live.body()).contains("\"check\":\"agent\"", "there is no answer after");
          });
      release.countDown();
      await(asked);
    } finally {
      release.countDown();
      vertx.eventBus().removeInboundInterceptor(block);
    }
    eventually(() -> assertThat(host.get("/health/live").status()).isEqualTo(200));
  }

  private static void awaitRelease(CountDownLatch release) {
    try {
      assertThat(release.await(RealCluster.GENEROUS.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  @DisplayName("a proc whose log is JSON writes an object on each line")
  void jsonLog() {
    List<String> lines = await(procs.logs(0).tail(LogStream.OUT, 1000));
    assertThat(lines)
        .isNotEmpty()
        .allSatisfy(line -> assertThat(new JsonObject(line).getString("level")).isNotEmpty())
        .anyMatch(line -> line.contains("→ running: takes actors at"));
  }

  @Test
  @DisplayName("a quiet cluster logs nothing, neither its host nor its procs")
  void quiet() {
    ActorMesh actors = await(procs.spawn(ActorSpec.of("quiet", Obedient.class)));
    await(actors.subscribe(failure -> {}));
    List<ILoggingEvent> written = new CopyOnWriteArrayList<>();
    AppenderBase<ILoggingEvent> recorder =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            written.add(event);
          }
        };
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    assertThat(root.getLevel()).isEqualTo(Level.INFO);
    AtomicReference<List<Object>> last = new AtomicReference<>(List.of());
    recorder.start();
    root.addAppender(recorder);
    try {
      Awaitility.await("nothing is written")
          .pollInterval(Duration.ofSeconds(1))
          .during(QUIET)
          .atMost(RealCluster.GENEROUS)
          .until(
              () -> {
                assertThat(host.get("/metrics").status()).isEqualTo(200);
                List<Object> now = List.of(List.copyOf(written), logs());
                return now.equals(last.getAndSet(now));
              });
    } finally {
      root.detachAppender(recorder);
    }
    assertThat(logs()).allSatisfy(log -> assertThat(log).isNotEmpty());
    await(actors.stop("seen"));
  }

  private static List<List<String>> logs() {
    return List.of(
        await(procs.logs(0).tail(LogStream.OUT, 1000)),
        await(procs.logs(1).tail(LogStream.OUT, 1000)));
  }
}
