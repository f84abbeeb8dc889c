package dev.vertxmesh.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.metrics.MeshMetric.Label;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.AgentMetrics.ProcSample;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the reports of agents and controllers are exposed to Prometheus")
class MeshMetricsTest {

  private final Vertx vertx = Vertx.vertx();
  private final MeshMetrics metrics = new MeshMetrics();
  private AgentMetrics meters;

  @BeforeEach
  void install() {
    assertThat(AgentMetrics.of(vertx)).isSameAs(AgentMetrics.NONE);
    metrics.install(vertx);
    meters = AgentMetrics.of(vertx);
  }

  @AfterEach
  void close() {
    await(vertx.close());
  }

  private static <T> T await(Future<T> future) {
    return future.toCompletionStage().toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
  }

  private Exposition scrape() {
    return new Exposition(await(metrics.scrape(vertx)));
  }

  private static Future<List<ProcSample>> oneWorker() {
    return Future.succeededFuture(
        List.of(new ProcSample("workers", 3, Status.RUNNING, OptionalLong.of(1 << 20))));
  }

  @Test
  @DisplayName("exactly the declared metrics are exposed, with their names and types")
  void declared() {
    meters.mesh("scores", true);
    meters.host("alpha", 64, 2, () -> true, MeshMetricsTest::oneWorker);

    meters.application("shop-1", "1.4.2");
    meters.job("purge", () -> 0);
    meters.entities("carts", () -> EntityCounts.NONE);
    meters.writes("carts");
    meters.storedCalls("carts", Optional::empty);
    meters.calls(vertx, "billing").record("Billing.book", AgentMetrics.CallOutcome.SUCCEEDED, 1);
    meters.mesh("devices", true).keys(1, List.of("pump"), false);

    Exposition page =
        new Exposition(
            JoinedScrapes.join(List.of(await(metrics.scrape(vertx)), ofProc(3), ofReplica())));

    Set<String> declared =
        MeshMetric.all().stream()
            .flatMap(metric -> MetricsReference.series(metric).stream())
            .collect(Collectors.toSet());
    assertThat(page.names()).containsExactlyInAnyOrderElementsOf(declared);
    for (MeshMetric metric : MeshMetric.all()) {
      assertThat(MetricsReference.exposed(metric)).startsWith("vertx_mesh_");
      assertThat(page.type(MetricsReference.exposed(metric)))
          .isEqualTo(
              switch (metric.type()) {
                case GAUGE -> "gauge";
                case COUNTER -> "counter";
                case TIMER -> "histogram";
              });
    }
  }

  @Test
  @DisplayName("a key has a series only while it fails")
  void failingKeys() {
    AgentMetrics.ControllerMetrics devices = meters.mesh("devices", true);

    devices.keys(2, List.of("pump", "valve"), false);
    devices.keys(1, List.of("valve"), false);
    assertThat(await(metrics.scrape(vertx))).contains("key=\"valve\"").doesNotContain("pump");

    devices.close();
    assertThat(await(metrics.scrape(vertx))).doesNotContain("devices");
  }

  private static String ofReplica() {
    State state =
        new State(
            1,
            List.of(80),
            List.of(),
            5,
            1,
            Optional.empty(),
            1,
            2,
            9,
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    String scrape = ReplicaMetrics.scrape("shop", "web-procs", 0, state);
    assertThat(new Exposition(scrape).names())
        .contains("jvm_memory_used_bytes", "jvm_threads_live_threads");
    return scrape.replaceAll("(?m)^.*jvm_.*\\n", "");
  }

  private static String ofProc(int rank) {
    return ofProc(rank, 2);
  }

  private static String ofProc(int rank, long refused) {
    VertxOptions options = new VertxOptions();
    ProcMetrics counting = new ProcMetrics("shop", "workers", rank);
    Vertx proc = Vertx.builder().withMetrics(counting.countVertx(options)).with(options).build();
    counting.showInboxes(() -> 70, new AtomicLong(refused)::get);
    System.gc();
    String text = ProcMetrics.scrape(proc).orElseThrow();
    await(proc.close());
    return text.lines()
        .filter(line -> line.contains("vertx_mesh_"))
        .collect(Collectors.joining("\n", "", "\n"));
  }

  @Test
  @DisplayName("a proc labels its metrics, which are merged with its host's under one TYPE line")
  void proc() {
    String own = await(metrics.scrape(vertx)) + "# TYPE vertx_mesh_proc_waiting gauge\n";
    Exposition page = new Exposition(JoinedScrapes.join(List.of(own, ofProc(3), ofProc(4))));
    String[] labels = {"cluster", "shop", "mesh", "workers", "rank", "3"};
    assertThat(page.value("vertx_mesh_proc_waiting", labels)).isEqualTo(70);
    assertThat(page.value("vertx_mesh_proc_refused_total", labels)).isEqualTo(2);
    assertThat(JoinedScrapes.join(List.of(ofProc(3), ofProc(4))).split("# TYPE", -1)).hasSize(3);
  }

  @Test
  @DisplayName("two procs of one rank, as during a rolling update, yield each series once")
  void overlappingProcs() {
    Exposition page = new Exposition(JoinedScrapes.join(List.of(ofProc(3, 5), ofProc(3, 900))));
    String[] labels = {"cluster", "shop", "mesh", "workers", "rank", "3"};
    assertThat(page.value("vertx_mesh_proc_refused_total", labels)).isEqualTo(5);
  }

  @Test
  @DisplayName("every status and cause has its series before anything happens")
  void fromTheBeginning() {
    meters.mesh("scores", true);
    Exposition page = scrape();
    for (Status status : Status.values()) {
      assertThat(page.value("vertx_mesh_ranks", "mesh", "scores", "status", status.text()))
          .isZero();
    }
    assertThat(page.value("vertx_mesh_failures_total", "mesh", "scores", "cause", "process-exit"))
        .isZero();
  }

  @Test
  @DisplayName("the metrics of a mesh reflect its controller's reports")
  void mesh() {
    AgentMetrics.ControllerMetrics scores = meters.mesh("scores", true);
    scores.ranks(status -> status == Status.RUNNING ? 6 : status == Status.FAILED ? 2 : 0);
    scores.desiredAndGivenUp(8, 1);
    scores.unreachable(4);
    scores.failed(Cause.DetectedBy.PROCESS_EXIT, 2);
    scores.acknowledged(Duration.ofMillis(3));
    scores.acknowledged(Duration.ofMillis(60));
    scores.subscribers(5);
    scores.ownerGivenUp();
    scores.round(false, Duration.ofSeconds(9));
    scores.round(true, Duration.ofSeconds(2));
    scores.answered(Duration.ofMillis(2));
    scores.unanswered();

    Exposition page = scrape();

    assertThat(page.value("vertx_mesh_ranks", "mesh", "scores", "status", "running")).isEqualTo(6);
    assertThat(page.value("vertx_mesh_ranks", "mesh", "scores", "status", "failed")).isEqualTo(2);
    assertThat(page.value("vertx_mesh_ranks_desired", "mesh", "scores", "resident", "true"))
        .isEqualTo(8);
    assertThat(of(page, "ranks_given_up")).isEqualTo(1);
    assertThat(of(page, "ranks_out_of_reach")).isEqualTo(4);
    assertThat(page.value("vertx_mesh_failures_total", "mesh", "scores", "cause", "process-exit"))
        .isEqualTo(2);
    assertThat(of(page, "notice_latency_seconds_count")).isEqualTo(2);
    assertThat(of(page, "notice_latency_seconds_sum")).isEqualTo(0.063);
    assertThat(of(page, "notice_latency_seconds_max")).isEqualTo(0.06);
    assertThat(
            page.value("vertx_mesh_notice_latency_seconds_bucket", "mesh", "scores", "le", "0.005"))
        .isEqualTo(1);
    assertThat(of(page, "subscribers")).isEqualTo(5);
    assertThat(of(page, "owner_abandoned_total")).isEqualTo(1);
    assertThat(of(page, "controller_stalls_total")).isEqualTo(1);
    assertThat(of(page, "poll_duration_seconds_count")).isEqualTo(1);
    assertThat(of(page, "poll_misses_total")).isEqualTo(1);
    assertThat(of(page, "lease_age_seconds")).as("it grows without rounds").isGreaterThan(2);
    scores.round(false, Duration.ZERO);
    assertThat(of(scrape(), "lease_age_seconds")).as("no lease").isZero();
  }

  private static double of(Exposition page, String name) {
    return page.value("vertx_mesh_" + name, "mesh", "scores");
  }

  @Test
  @DisplayName(
      "the series of a terminated mesh are removed, and a new mesh of that name starts afresh")
  void removed() {
    Set<String> before = scrape().series();
    AgentMetrics.ControllerMetrics first = meters.mesh("scores", true);
    Runnable closeHost = meters.host("alpha", 64, 2, () -> true, MeshMetricsTest::oneWorker);
    first.failed(Cause.DetectedBy.ESCAPE, 3);
    assertThat(scrape().series().size()).isGreaterThan(before.size());

    AgentMetrics.ControllerMetrics second = meters.mesh("scores", true);
    first.close();
    assertThat(scrape().value("vertx_mesh_failures_total", "mesh", "scores", "cause", "escape"))
        .as("the second begins at 0, and is not removed with the first")
        .isZero();
    second.close();
    closeHost.run();

    assertThat(scrape().series()).isEqualTo(before);
  }

  @Test
  @DisplayName("procs are sampled at each scrape, and unreadable ones are omitted")
  void workers() {
    meters.host("alpha", 64, 2, () -> true, MeshMetricsTest::oneWorker);
    Exposition page = scrape();
    assertThat(
            page.value(
                "vertx_mesh_proc_memory_bytes", "host", "alpha", "mesh", "workers", "rank", "3"))
        .isEqualTo(1 << 20);
    assertThat(page.value("vertx_mesh_host_procs", "host", "alpha", "status", "running"))
        .isEqualTo(1);
    assertThat(page.value("vertx_mesh_host_procs_most", "host", "alpha")).isEqualTo(64);
    assertThat(page.value("vertx_mesh_host_leftovers_ended_total", "host", "alpha")).isEqualTo(2);

    meters.host("alpha", 64, 0, () -> true, () -> Future.failedFuture("its loop is blocked"));
    assertThat(scrape().names())
        .as("a host that does not answer is no host without procs")
        .doesNotContain("vertx_mesh_proc_memory_bytes", "vertx_mesh_host_procs");
  }

  @Test
  @DisplayName("clients cannot create new time series")
  void invented() {
    VertxOptions options = new VertxOptions();
    Vertx counted = Vertx.builder().withMetrics(metrics.countVertx(options)).with(options).build();
    HttpServer server =
        await(
            counted
                .createHttpServer()
                .requestHandler(request -> request.response().end())
                .listen(0, "127.0.0.1"));
    HttpClient client = counted.createHttpClient();
    await(
        client
            .request(HttpMethod.valueOf("INVENTED"), server.actualPort(), "127.0.0.1", "/")
            .compose(HttpClientRequest::send));
    await(client.close());
    Set<String> series = new Exposition(await(metrics.scrape(counted))).series();
    assertThat(series).anyMatch(one -> one.startsWith("vertx_http_server"));
    assertThat(series).noneMatch(one -> one.contains("INVENTED"));
    await(counted.close());
  }

  @Test
  @DisplayName("registry entries that were corrected are counted")
  void registry() {
    meters.reconciled(0);
    meters.reconciled(2);
    assertThat(scrape().value("vertx_mesh_registry_reconciliations_total")).isEqualTo(2);
    assertThat(scrape().value("vertx_mesh_registry_corrections_total")).isEqualTo(2);
  }

  @Test
  @DisplayName("only declared labels are used")
  void labels() {
    meters.mesh("scores", true);
    Set<String> allowed =
        Set.of(
            "mesh",
            "resident",
            "status",
            "cause",
            "host",
            "rank",
            "cluster",
            "outcome",
            "method",
            "key",
            "version",
            "le");
    assertThat(Label.values()).extracting(Label::text).allMatch(allowed::contains);
    assertThat(scrape().series())
        .filteredOn(series -> series.contains("{"))
        .allSatisfy(
            series ->
                assertThat(series.replaceFirst(".*\\{", "").replace("}", "").split(", "))
                    .allMatch(label -> allowed.contains(label.replaceFirst("=.*", ""))));
  }

  @Test
  @DisplayName("an application can record metrics in its own registry")
  void ownRegistry() {
    SimpleMeterRegistry own = new SimpleMeterRegistry();
    MeshMetrics.install(vertx, own);
    AgentMetrics.of(vertx).mesh("scores", true).failed(Cause.DetectedBy.ESCAPE, 3);
    assertThat(own.get("vertx.mesh.failures").tag("cause", "escape").counter().count())
        .isEqualTo(3);
  }
}
