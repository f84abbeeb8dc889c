package dev.vertxmesh.application.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.JobRun;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduleOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.registry.Registry;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.kotlin.coroutines.VertxCoroutineKt;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import kotlin.Unit;
import kotlinx.coroutines.BuildersKt;
import kotlinx.coroutines.CoroutineStart;
import kotlinx.coroutines.Deferred;
import kotlinx.coroutines.DelayKt;
import kotlinx.coroutines.GlobalScope;
import kotlinx.coroutines.future.FutureKt;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Jobs on an application's own Vert.x, with a clock that the test sets. */
@Tag("slow")
@Timeout(120)
class ScheduleTest {

  private static final Instant MIDNIGHT = Instant.parse("2030-01-01T00:00:00Z");
  private static final Instant THREE = Instant.parse("2030-01-01T03:00:00Z");

  private final Vertx vertx = Vertx.vertx();
  private final MeshOptions application = new MeshOptions().arbiter(Arbiter.alone());
  private final Mesh mesh = Mesh.create(vertx, application);
  private final AtomicReference<Instant> now = new AtomicReference<>(MIDNIGHT);
  private final ScheduleOptions options = new ScheduleOptions().clock(now::get);
  private final BlockingQueue<JobRun> runs = new LinkedBlockingQueue<>();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private Future<?> note(JobRun run) {
    return Future.succeededFuture(runs.add(run));
  }

  private ScheduledJob daily(Function<JobRun, Future<?>> work) {
    ScheduledJob job = mesh.schedule("purge", "0 3 * * *", options, work).await();
    job.running().await();
    return job;
  }

  private JsonObject request(String action) {
    return vertx
        .eventBus()
        .<JsonObject>request(
            "mesh.job.purge",
            JsonObject.of("mesh", "purge"),
            new DeliveryOptions().addHeader("action", action))
        .await()
        .body();
  }

  @Test
  void handleJsonAndMetricsShowTheRuns() throws InterruptedException {
    MeterRegistry meters = new SimpleMeterRegistry();
    MeshMetrics.install(vertx, meters);
    ScheduledJob job = daily(this::note);
    BlockingQueue<RunReport> reports = new LinkedBlockingQueue<>();
    job.onRun(reports::add).await();
    assertThat(job.status().await().nextRun()).contains(THREE);
    assertThat(job.status().await().stale()).isFalse();

    now.set(THREE);
    assertThat(runs.take().plannedTime()).isEqualTo(THREE);
    assertThat(List.of(reports.take(), reports.take()))
        .map(RunReport::outcome)
        .containsExactly(Outcome.RUNNING, Outcome.SUCCEEDED);
    assertThat(request("get-job").getJsonObject("last-run").getMap())
        .containsEntry("planned-time", THREE.toString())
        .containsEntry("outcome", "succeeded");
    assertThat(request("pause-job").getBoolean("paused")).isTrue();
    assertThat(request("trigger-job").getBoolean("triggered")).isTrue();
    Instant next = job.resume().await().nextRun().orElseThrow();
    assertThat(job.plannedTimes(MIDNIGHT, 2)).containsExactly(THREE, next);
    assertThat(meters.get("vertx.mesh.job.runs").tag("outcome", "succeeded").counter().count())
        .isEqualTo(2);

    mesh.findActors("purge").compose(singleton -> singleton.stop("a test")).await();
    now.set(next.plusSeconds(90));
    assertThat(job.status().await().nextRun()).contains(next);
    assertThat(request("get-job").getBoolean("stale")).isTrue();
    assertThat(meters.get("vertx.mesh.job.overdue").gauge().value()).isEqualTo(90);
    mesh.withdraw("purge").await();
    assertThat(meters.find("vertx.mesh.job.overdue").gauge()).isNull();
    assertThatThrownBy(() -> request("get-job")).hasMessageContaining("No handlers");
  }

  @Test
  void failuresAreEventsAndRestartNothing() throws InterruptedException {
    ScheduledJob job = daily(this::note);
    long token = job.trigger().await().fencingToken();
    BlockingQueue<MeshEvent> events = new LinkedBlockingQueue<>();
    job.subscribe(events::add).await();
    Map<String, Function<JobRun, Future<?>>> failures =
        Map.of(
            "returned null", run -> null,
            "no connection", run -> Future.failedFuture(new TimeoutException("no connection")),
            "a bug",
                run -> {
                  throw new Error("a bug");
                });
    for (var failure : failures.entrySet()) {
      daily(failure.getValue());
      assertThatThrownBy(() -> job.trigger().await())
          .hasMessageContainingAll("purge", "has failed", failure.getKey());
      assertThat(events.take().toString()).contains("purge", failure.getKey());
    }

    daily(this::note);
    now.set(THREE.plus(Duration.ofDays(2)));
    assertThat(events.take().toString()).contains(THREE + " was skipped");
    assertThat(job.trigger().await().fencingToken()).isEqualTo(token);
  }

  @Test
  void timeoutCancelsTheRunBeforeItIsRepeated() throws InterruptedException {
    options.timeout(Duration.ofMillis(200)).retries(1, Duration.ZERO);
    BlockingQueue<String> ledger = new LinkedBlockingQueue<>();
    daily(
        run -> {
          ledger.add("attempt " + run.attempt());
          run.cancelled().onSuccess(cancelled -> ledger.add("notified"));
          return note(run)
              .compose(noted -> vertx.timer(1, TimeUnit.HOURS))
              .onFailure(failure -> ledger.add("cancelled"));
        });
    now.set(THREE);

    assertThat(List.of(ledger.take(), ledger.take(), ledger.take(), ledger.take()))
        .containsExactly("attempt 1", "notified", "cancelled", "attempt 2");
    assertThat(runs.take().fencingToken()).isLessThan(runs.take().fencingToken());
  }

  @Test
  void nextRunWaitsForTheThreadOfOneThatHasTimedOut() throws InterruptedException {
    options.timeout(Duration.ofSeconds(1)).retries(1, Duration.ZERO);
    BlockingQueue<String> ledger = new LinkedBlockingQueue<>();
    daily(
        run -> {
          ledger.add("attempt " + run.attempt());
          return vertx.executeBlocking(
              () ->
                  ledger.add(
                      new CompletableFuture<String>()
                          .completeOnTimeout("returned", 2, TimeUnit.SECONDS)
                          .join()));
        });
    now.set(THREE);

    assertThat(List.of(ledger.take(), ledger.take(), ledger.take()))
        .containsExactly("attempt 1", "returned", "attempt 2");
  }

  @Test
  void nextRunWaitsForTheChainOfOneThatWasCancelled() throws InterruptedException {
    options.timeout(Duration.ofMillis(200)).retries(1, Duration.ZERO);
    BlockingQueue<String> ledger = new LinkedBlockingQueue<>();
    daily(
        run -> {
          ledger.add("attempt " + run.attempt());
          return run.attempt() > 1
              ? Future.succeededFuture()
              : run.cancelled()
                  .compose(cancelled -> foreignWork(1_500))
                  .onSuccess(done -> ledger.add("returned"));
        });

    now.set(THREE);

    assertThat(List.of(ledger.take(), ledger.take(), ledger.take()))
        .containsExactly("attempt 1", "returned", "attempt 2");
  }

  /** Like a query, it does not stop with the job's singleton. */
  private static Future<Boolean> foreignWork(long millis) {
    return Future.fromCompletionStage(
        new CompletableFuture<Boolean>().completeOnTimeout(true, millis, TimeUnit.MILLISECONDS));
  }

  @Test
  void runThatIgnoresItsCancellationIsReportedAndAbandoned() throws InterruptedException {
    options.timeout(Duration.ofMillis(100)).retries(1, Duration.ZERO);
    ScheduledJob job =
        impatient()
            .schedule(
                "purge",
                "0 3 * * *",
                options,
                run -> note(run).compose(noted -> foreignWork(60_000)))
            .await();
    job.running().await();
    List<String> events = new CopyOnWriteArrayList<>();
    job.subscribe(event -> events.add(event.toString())).await();

    now.set(THREE);

    assertThat(List.of(runs.take(), runs.take())).map(JobRun::attempt).containsExactly(1, 2);
    Awaitility.await()
        .untilAsserted(() -> assertThat(events).anyMatch(text -> text.contains("may still work")));
  }

  private Mesh impatient() {
    return Mesh.create(vertx, application.set("mesh.actor.stop-timeout", "1s"));
  }

  @Test
  void stopDeadlineCancelsTheRunAndItsSuccessorWaits() throws InterruptedException {
    options.retries(1, Duration.ZERO);
    BlockingQueue<String> ledger = new LinkedBlockingQueue<>();
    mesh.schedule(
            "purge",
            "0 3 * * *",
            options,
            run -> {
              ledger.add("attempt " + run.attempt());
              run.cancelled().onSuccess(cancelled -> ledger.add("notified"));
              return run.attempt() > 1
                  ? Future.succeededFuture()
                  : vertx
                      .timer(1, TimeUnit.HOURS)
                      .transform(stopped -> foreignWork(500))
                      .onSuccess(done -> ledger.add("returned"));
            })
        .compose(ScheduledJob::running)
        .await();
    now.set(THREE);
    ledger.take();

    mesh.findActors("purge").await().restart(Ranks.of(0), "a test", Duration.ofSeconds(2));

    assertThat(List.of(ledger.take(), ledger.take(), ledger.take()))
        .containsExactly("notified", "returned", "attempt 2");
  }

  @Test
  void cancelledCoroutineReleasesWhatItHolds() throws InterruptedException {
    options.timeout(Duration.ofMillis(200)).retries(1, Duration.ZERO);
    BlockingQueue<String> ledger = new LinkedBlockingQueue<>();
    daily(
        run -> {
          ledger.add("attempt " + run.attempt());
          Deferred<Unit> work =
              BuildersKt.async(
                  GlobalScope.INSTANCE,
                  VertxCoroutineKt.dispatcher(vertx),
                  CoroutineStart.DEFAULT,
                  (scope, continuation) -> DelayKt.delay(3_600_000L, continuation));
          run.cancelled().onSuccess(cancelled -> work.cancel((CancellationException) null));
          return Future.fromCompletionStage(FutureKt.asCompletableFuture(work))
              .andThen(done -> ledger.add("released"));
        });

    now.set(THREE);

    assertThat(List.of(ledger.take(), ledger.take(), ledger.take()))
        .containsExactly("attempt 1", "released", "attempt 2");
  }

  @Test
  void runKeepsItsReleasedComponentsAndStaysCancelled() throws InterruptedException {
    daily(this::note).trigger().await();
    now.set(MIDNIGHT.plusSeconds(1));
    options.timeout(Duration.ofMillis(100));
    daily(run -> note(run).compose(noted -> run.cancelled())).trigger().otherwiseEmpty().await();
    JobRun succeeded = runs.take();
    JobRun timedOut = runs.take();

    assertThat(succeeded.cancelled().isComplete()).isFalse();
    assertThat(timedOut.cancelled().succeeded()).isTrue();
    assertThat(new JobRun("purge", THREE).cancelled().isComplete()).isFalse();
    assertThat(JobRun.class.getRecordComponents()).hasSize(5);
  }

  @Test
  void triggerReportsATimeout() {
    options.timeout(Duration.ofMillis(100));
    ScheduledJob job = daily(JobRun::cancelled);

    assertThatThrownBy(() -> job.trigger().await()).hasMessageContaining("has timed out");
  }

  @Test
  void exceptionInACallbackInterruptsTheRun() throws InterruptedException {
    ScheduledJob job =
        daily(
            run ->
                Future.future(
                    never ->
                        vertx.setTimer(
                            1,
                            timer -> {
                              throw new IllegalStateException("a bug");
                            })));
    BlockingQueue<Outcome> outcomes = new LinkedBlockingQueue<>();
    job.onRun(run -> outcomes.add(run.outcome())).await();
    now.set(THREE);

    assertThat(List.of(outcomes.take(), outcomes.take()))
        .containsExactly(Outcome.RUNNING, Outcome.INTERRUPTED);
  }

  @Test
  void leavingWaitsForTheRun() throws InterruptedException {
    AtomicBoolean finished = new AtomicBoolean();
    daily(
        run -> note(run).compose(noted -> vertx.timer(1500)).map(due -> finished.getAndSet(true)));
    now.set(THREE);
    runs.take();
    mesh.leave().await();

    assertThat(finished).isTrue();
  }

  @Test
  void standbyContinuesFromTheClaimsInTheArbiter() throws InterruptedException {
    daily(this::note);
    now.set(THREE);
    JobRun first = runs.take();
    Vertx standby = Vertx.vertx();
    try {
      ScheduledJob job =
          Mesh.create(standby, application)
              .schedule("purge", "0 3 * * *", options, this::note)
              .await();
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> job.status().await().lastRun().isPresent());
      mesh.leave().await();
      now.set(THREE.plus(Duration.ofHours(25)));
      JobRun late = runs.take();

      assertThat(late.plannedTime()).isEqualTo(THREE.plus(Duration.ofDays(1)));
      assertThat(late.fencingToken()).isGreaterThan(first.fencingToken());
    } finally {
      standby.close().await();
    }
  }

  @Test
  void intervalRunsAtItsMultiples() throws InterruptedException {
    mesh.schedule("poll", Duration.ofMillis(70), this::note).await();

    assertThat(List.of(runs.take(), runs.take(), runs.take()))
        .map(run -> run.plannedTime().toEpochMilli())
        .isSorted()
        .doesNotHaveDuplicates()
        .allMatch(time -> time % 70 == 0);
  }

  @Test
  void jobAndSingletonCannotShareAName() {
    Supplier<Deployable> verticle = () -> new VerticleBase() {};
    Future<ActorMesh> billing = mesh.singleton("billing", verticle);
    ScheduledJob job = daily(this::note);
    billing.await();

    assertThatThrownBy(() -> mesh.singleton("purge", verticle).await())
        .hasMessageContaining("taken by a job");
    assertThatThrownBy(() -> mesh.schedule("billing", "@daily", this::note).await())
        .hasMessageContaining("taken by a singleton");
    assertThat(job.trigger().await().outcome()).isEqualTo(Outcome.SUCCEEDED);
  }

  @Test
  void withdrawnJobBeginsAtItsNextTimeWhenItReturns() throws InterruptedException {
    options.catchUp();
    daily(this::note);
    now.set(THREE);
    runs.take();
    mesh.withdraw("purge").await();
    now.set(MIDNIGHT.plus(Duration.ofDays(200)));

    ScheduledJob job = daily(this::note);

    assertThat(job.status().await().nextRun()).contains(THREE.plus(Duration.ofDays(200)));
    assertThat(request("trigger-job").getString("outcome")).isEqualTo("succeeded");
    assertThat(runs).singleElement().matches(JobRun::triggered);
  }

  @Test
  @Tag("full")
  @Timeout(600)
  void thousandsOfNamesComeAndGo() {
    for (int round = 0; round < 5; round++) {
      String prefix = "x".repeat(90) + round + "-";
      List<String> names = IntStream.range(0, 1_000).mapToObj(index -> prefix + index).toList();
      List<Future<ScheduledJob>> jobs =
          names.stream()
              .map(name -> mesh.schedule(name, "0 3 * * *", options, this::note))
              .toList();
      assertThatThrownBy(() -> mesh.schedule("more", "@daily", this::note).await())
          .hasMessageContaining("room for 1000 jobs");
      Future.all(jobs.stream().map(job -> job.compose(ScheduledJob::running)).toList()).await();

      now.set(THREE.plus(Duration.ofDays(round)));

      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> runs.size() == names.size());
      assertThat(runs.stream().map(JobRun::name).sorted().toList())
          .isEqualTo(names.stream().sorted().toList());
      runs.clear();
      Future.all(names.stream().map(mesh::withdraw).toList()).await();
      assertThat(Registry.of(vertx).controllers().entries().orElseThrow().recorded()).isEmpty();
    }
  }

  @Test
  void invalidCallsFailAndChangeNothing() {
    Map.of(
            "job 'purge': the hour field '25'", mesh.schedule("purge", "0 25 * * *", this::note),
            "the zone 'Berlin'",
                mesh.schedule("purge", "@daily", new ScheduleOptions().zone("Berlin"), this::note),
            "the timeout",
                mesh.schedule(
                    "purge", "@daily", new ScheduleOptions().timeout(Duration.ZERO), this::note),
            "the interval", mesh.schedule("purge", Duration.ZERO, this::note),
            "the job is null", mesh.schedule("purge", "@daily", null),
            "is missing", mesh.schedule(null, "@daily", this::note))
        .forEach(
            (message, call) ->
                assertThatThrownBy(call::await)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(message));

    assertThat(mesh.list().await()).isEmpty();
  }

  @Test
  void clockThatWasAheadFailsTheJobUntilItIsResumed() throws InterruptedException {
    ScheduledJob job = mesh.schedule("tick", "*/2 * * * * *", options, this::note).await();
    job.running().await();
    BlockingQueue<RunReport> skipped = new LinkedBlockingQueue<>();
    now.set(THREE);
    assertThat(runs.take().plannedTime()).isEqualTo(THREE);
    job.onRun(
            run -> {
              if (run.message().contains("a clock")) {
                skipped.add(run);
              }
            })
        .await();

    now.set(MIDNIGHT.plusSeconds(5));
    assertThat(skipped.take().message()).contains("until 2030-01-01T03:00:02Z", "resume the job");
    assertThat(job.resume().await().nextRun()).contains(MIDNIGHT.plusSeconds(6));
    now.set(MIDNIGHT.plusSeconds(6));
    assertThat(runs.take().plannedTime()).isEqualTo(MIDNIGHT.plusSeconds(6));
    assertThat(skipped).isEmpty();
  }

  @Test
  void resumeDoesNotRepeatARunThatWasOnlyEarly() throws InterruptedException {
    ScheduledJob job = daily(this::note);
    now.set(THREE);
    runs.take();
    now.set(MIDNIGHT);

    assertThat(job.resume().await().nextRun()).contains(THREE.plus(Duration.ofDays(1)));
  }
}
