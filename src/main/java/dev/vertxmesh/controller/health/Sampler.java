package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.health.MonitoredService.Replica;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.verdict.Sample;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ExamineProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Polls the replicas of a service for all of its monitors, with one timer. The monitors read in
 * rounds that are aligned to 250 ms ticks, and each replica is queried once per round.
 */
final class Sampler {

  static final Duration TICK = Duration.ofMillis(250);

  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration EXAMINE_TIMEOUT = Duration.ofSeconds(15);

  /** After a longer gap between two requests, the replica is gone or this node was stalled. */
  private static final Duration MAX_GAP = Duration.ofSeconds(10);

  private static final long SECOND = 1000;
  private static final long NEVER = Long.MAX_VALUE;

  /** A part of the controller that reads the replicas regularly. */
  interface Monitor {

    /** The pause before its next round; empty while it has nothing to read. */
    Optional<Duration> pause();

    /** Takes its samples. Its next pause begins when the result completes. */
    Future<?> read();
  }

  private record Request(long sentAt, boolean evidence, Future<ProcState> answer) {}

  /** The times of the first and the latest failure in a run of consecutive unanswered requests. */
  private record Unanswered(long first, long latest) {}

  private final MeshView mesh;
  private final ControllerContext scope;
  private final List<Monitor> monitors = new ArrayList<>();

  /** The next round of each monitor that has work; {@link #NEVER} while it is reading. */
  private final Map<Monitor, Long> due = new HashMap<>();

  private final Map<String, Request> latest = new HashMap<>();
  private final Map<String, Unanswered> unanswered = new HashMap<>();
  private long timer = Scheduler.NO_TIMER;
  private long timerDue = NEVER;
  private boolean closed;

  Sampler(MeshView mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope();
  }

  /**
   * Adds a monitor. In each round, it can use the answers of the monitors that were added before
   * it.
   */
  void add(Monitor monitor) {
    monitors.add(monitor);
  }

  // Rounds

  /** Schedules the next round of each monitor that has something to read. */
  void schedule() {
    if (closed) {
      return;
    }
    for (Monitor monitor : monitors) {
      due.computeIfAbsent(monitor, idle -> idle.pause().map(this::roundAfter).orElse(null));
    }
    long next = due.values().stream().min(Long::compare).orElse(NEVER);
    if (next != timerDue) {
      scope.scheduler().cancel(timer);
      timerDue = next;
      timer =
          next == NEVER
              ? Scheduler.NO_TIMER
              : scope.after(Duration.ofMillis(Math.max(1, next - mesh.now())), this::round);
    }
  }

  /**
   * Returns the end of the pause, rounded to a tick or, for a longer pause, to a second, so that
   * the rounds of different monitors coincide.
   */
  private long roundAfter(Duration pause) {
    long step = Math.min(pause.toMillis(), SECOND);
    return Math.floorDiv(mesh.now() + pause.toMillis() + step / 2, step) * step;
  }

  private void round() {
    timerDue = NEVER;
    long now = mesh.now();
    latest.values().removeIf(request -> now - request.sentAt() >= TICK.toMillis());
    unanswered.values().removeIf(series -> now - series.latest() > MAX_GAP.toMillis());
    for (Monitor monitor : monitors) {
      if (!closed && due.getOrDefault(monitor, NEVER) <= now) {
        due.put(monitor, NEVER);
        monitor
            .read()
            .onComplete(
                done -> {
                  due.remove(monitor);
                  schedule();
                });
      }
    }
    schedule();
  }

  /**
   * The current time, rounded down to a tick. On this clock the time between two rounds does not
   * depend on how fast each was answered, so a limit that spans whole rounds is not missed by a
   * millisecond.
   */
  long time() {
    return Math.floorDiv(mesh.now(), TICK.toMillis()) * TICK.toMillis();
  }

  void close() {
    closed = true;
    scope.scheduler().cancel(timer);
  }

  // Requests

  static Future<ProcState> ask(Transport transport, String proc, DescribeProc question) {
    return transport.ask(
        Addresses.proc(proc), Action.DESCRIBE_PROC, question, ProcState.class, TIMEOUT);
  }

  /**
   * Asks a replica, or reuses a request that is younger than {@code maxAge} and has asked for the
   * needed data.
   */
  Future<ProcState> describe(String proc, DescribeProc question, Duration maxAge) {
    Request request = latest.get(proc);
    if (request == null
        || mesh.now() - request.sentAt() >= maxAge.toMillis()
        || (question.evidence() && !request.evidence())) {
      request = new Request(mesh.now(), question.evidence(), ask(scope.client(), proc, question));
      latest.put(proc, request);
      request.answer().onComplete((state, failure) -> onResult(proc, failure));
    }
    return request.answer();
  }

  private void onResult(String proc, Throwable failure) {
    if (failure == null || ErrorCode.of(failure).isPresent()) {
      unanswered.remove(proc);
    } else {
      long now = mesh.now();
      Unanswered before = unanswered.get(proc);
      boolean continues = before != null && now - before.latest() <= MAX_GAP.toMillis();
      unanswered.put(proc, new Unanswered(continues ? before.first() : now, now));
    }
  }

  /** For how long a replica has left every request unanswered. */
  Duration unansweredFor(String proc) {
    Unanswered series = unanswered.get(proc);
    return Duration.ofMillis(series == null ? 0 : series.latest() - series.first());
  }

  /** The samples of the replicas that answer and run the application. Never fails. */
  Future<List<Sample>> sample(List<Replica> replicas, DescribeProc question, Duration maxAge) {
    List<Future<Optional<Sample>>> answers =
        replicas.stream().map(replica -> sample(replica.proc(), question, maxAge)).toList();
    return Future.all(answers)
        .map(all -> answers.stream().flatMap(answer -> answer.result().stream()).toList());
  }

  private Future<Optional<Sample>> sample(String proc, DescribeProc question, Duration maxAge) {
    String service = scope.service().orElseThrow();
    return describe(proc, question, maxAge)
        .map(
            state -> state.traffic().stream().filter(one -> one.mesh().equals(service)).findFirst())
        .map(own -> own.map(traffic -> toSample(proc, traffic)))
        .otherwise(Optional.empty());
  }

  private static Sample toSample(String proc, Traffic traffic) {
    return new Sample(
        proc,
        traffic.ports(),
        traffic.addresses(),
        traffic.unhealthy(),
        traffic.heap().orElse(0.0),
        traffic.blocked().map(Duration::toMillis).orElse(0L),
        traffic.evidence());
  }

  /** The lines of a thread dump and a class histogram, or why there are none. Never fails. */
  Future<List<String>> examine(Replica replica, boolean withdraw) {
    return scope
        .client()
        .ask(
            Addresses.proc(replica.proc()),
            Action.EXAMINE_PROC,
            new ExamineProc(withdraw),
            Examination.class,
            EXAMINE_TIMEOUT)
        .map(
            found ->
                Stream.of("Threads:", found.threads(), "Heap by class:", found.histogram())
                    .flatMap(String::lines)
                    .toList())
        .otherwise(failure -> List.of("No thread dump: " + ReplyFailures.describe(failure)));
  }
}
