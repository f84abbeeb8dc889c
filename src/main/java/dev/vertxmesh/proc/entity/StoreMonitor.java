package dev.vertxmesh.proc.entity;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.StoreMessages.Backlog;
import dev.vertxmesh.protocol.StoreMessages.FailingCall;
import dev.vertxmesh.protocol.StoreMessages.FailingCalls;
import dev.vertxmesh.protocol.StoreMessages.ResolveCall;
import dev.vertxmesh.protocol.StoreMessages.StoreReport;
import dev.vertxmesh.protocol.StoreMessages.Writes;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.store.StoreSession;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * What the page and the metrics know of one store: the writes of this JVM, and the latest survey of
 * the stored calls. Confined to the event loop that creates it, except for {@link #report}.
 */
public final class StoreMonitor {

  private static final int LISTED_CALLS = 50;

  /** A survey without an answer by then makes the earlier one count as outdated. */
  private static final Duration SURVEY_LIMIT = Duration.ofSeconds(5);

  private record Survey(
      long number, Duration began, Optional<Map<String, Backlog>> backlogs, String problem) {}

  private final StoreMonitors all;
  private final AgentMetrics metrics;
  private final StoreSession session;
  private final Scheduler scheduler;
  private final Executor loop;
  private final String id;
  private final Map<String, WriteCounter> writes = new ConcurrentHashMap<>();

  /** What was listed since the latest survey. So any number of pages costs one query for each. */
  private final Map<String, Future<FailingCalls>> listed = new HashMap<>();

  private long surveys;
  private volatile Survey latest;

  /** Creates the monitor of the rows that {@code rows} identifies in all JVMs. */
  public StoreMonitor(
      StoreMonitors all,
      AgentMetrics metrics,
      StoreSession session,
      String rows,
      Scheduler scheduler) {
    this.all = all;
    this.metrics = metrics;
    this.session = session;
    this.scheduler = scheduler;
    this.loop = scheduler.currentExecutor();
    this.id = UUID.nameUUIDFromBytes(rows.getBytes(UTF_8)).toString().substring(0, 8);
    this.latest =
        new Survey(0, scheduler.now(), Optional.empty(), "they have not been counted yet");
  }

  String id() {
    return id;
  }

  Executor loop() {
    return loop;
  }

  public WriteCounter add(String name) {
    WriteCounter counter = new WriteCounter(metrics.writes(name));
    writes.put(name, counter);
    publish();
    if (surveys == 0) {
      survey();
    }
    return counter;
  }

  public void remove(String name) {
    Optional.ofNullable(writes.remove(name)).ifPresent(WriteCounter::close);
    publish();
  }

  private void publish() {
    all.onChanged(this, !writes.isEmpty(), metrics);
  }

  /** Counts the stored calls, and keeps the result. */
  public Future<Map<String, Backlog>> survey() {
    long number = ++surveys;
    Duration began = scheduler.now();
    Future<Map<String, Backlog>> counted =
        session
            .survey()
            .map(StoreMonitor::backlogs)
            .andThen(
                done -> {
                  if (done.succeeded()) {
                    keep(new Survey(number, began, Optional.of(done.result()), ""));
                  }
                });
    scheduler
        .within(SURVEY_LIMIT, "their count", counted)
        .onFailure(
            failure ->
                keep(new Survey(number, began, Optional.empty(), ReplyFailures.describe(failure))));
    return counted;
  }

  private static Map<String, Backlog> backlogs(Map<String, StoreSession.Backlog> found) {
    Map<String, Backlog> byName = new HashMap<>();
    found.forEach((name, one) -> byName.put(name, new Backlog(one.oldestDue(), one.failing())));
    return byName;
  }

  private void keep(Survey survey) {
    if (survey.number() >= latest.number()) {
      latest = survey;
      listed.clear();
      publish();
    }
  }

  StoreReport report() {
    Survey survey = latest;
    Map<String, Writes> counts = new HashMap<>();
    writes.forEach((name, counter) -> counts.put(name, counter.read(System.nanoTime())));
    return new StoreReport(
        id, counts, survey.backlogs(), survey.problem(), scheduler.now().minus(survey.began()));
  }

  Future<FailingCalls> failing(String name) {
    return listed.computeIfAbsent(
        name, first -> session.failing(name, LISTED_CALLS).map(StoreMonitor::describe));
  }

  private static FailingCalls describe(List<StoreSession.FailingCall> calls) {
    return new FailingCalls(
        calls.stream()
            .map(
                call ->
                    new FailingCall(
                        call.number(),
                        call.receiver().id(),
                        call.label(),
                        call.method(),
                        call.attempts(),
                        call.cause(),
                        call.due()))
            .toList());
  }

  /** Succeeds only if the store has confirmed the change, which a new survey then shows. */
  Future<Void> resolve(ResolveCall request) {
    return (request.discard() ? session.discard(request.number()) : session.retry(request.number()))
        .recover(
            failure ->
                Future.failedFuture(
                    ErrorCode.UNAVAILABLE.because(
                        "the store has not confirmed it: " + ReplyFailures.describe(failure))))
        .andThen(done -> survey())
        .compose(
            found ->
                found
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                        ErrorCode.NOT_FOUND.because(
                            "no such call is failing: it may have succeeded, or have been"
                                + " replaced or discarded")));
  }
}
