package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reads the record, and writes it if anything is due, one cycle at a time. A write follows its read
 * at once, because all members compete for the same record.
 */
final class RecordWriter {

  private static final Duration FIRST_BACKOFF = Duration.ofMillis(10);
  private static final int MAX_DOUBLINGS = 10;

  /**
   * The requests of one write. A write that takes long loses against each renewal of the others.
   */
  private static final int MAX_REQUESTS = 64;

  /** Conflicts halve that number down to this. With fewer, writes do little, and are no faster. */
  private static final int MIN_REQUESTS = 16;

  /** The longest wait for an arbiter that does not keep its own deadline. */
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

  private final Scheduler scheduler;
  private final Arbiter.Session session;
  private final Timing timing;
  private final RecordHistory history;
  private final Candidate candidate;
  private final EntryMover mover;
  private final Listener listener;
  private final List<Request> requests = new ArrayList<>();
  private Optional<Versioned> lastText = Optional.empty();
  private ArbiterRecord lastRecord = ArbiterRecord.ABSENT;
  private Duration begunAt = Timing.NEVER;
  private long retryTimer = Scheduler.NO_TIMER;
  private int conflicts;
  private boolean mayReplace;
  private boolean running;
  private boolean again;
  private boolean stopped;

  interface Listener {

    /** Called whenever the history has seen a record. */
    void onRecord();

    /** This JVM has changed more than its own renewal, and the others should read the record. */
    void onNews();

    void onCeilingRaised();

    /** A write has lost against that of another JVM. */
    void onConflict();

    /** A cycle has done all that was due, or has failed. */
    void onCycle(Optional<Throwable> failure);
  }

  /**
   * An edit of the record.
   *
   * @param edit returns what to do once the draft is stored, or throws and changes nothing
   */
  record Request(
      Function<Draft, Runnable> edit, Consumer<Throwable> onFailure, boolean needsTenure) {}

  RecordWriter(
      Scheduler scheduler,
      Arbiter.Session session,
      Timing timing,
      RecordHistory history,
      Candidate candidate,
      EntryMover mover,
      Listener listener) {
    this.scheduler = scheduler;
    this.session = session;
    this.timing = timing;
    this.history = history;
    this.candidate = candidate;
    this.mover = mover;
    this.listener = listener;
  }

  void submit(Request request) {
    requests.add(request);
    runNow();
  }

  boolean hasRequests() {
    return !requests.isEmpty();
  }

  /** Fails the requests that need a tenure, and are not stored yet. */
  void refuse(Supplier<Throwable> why) {
    refuse(Request::needsTenure, why);
  }

  private void refuse(Predicate<Request> which, Supplier<Throwable> why) {
    List<Request> refused = requests.stream().filter(which).toList();
    requests.removeIf(which);
    refused.forEach(request -> request.onFailure().accept(why.get()));
  }

  /** Begins a cycle, unless one is in progress or has begun within {@code interval}. */
  void runEvery(Duration interval) {
    if (!running && conflicts == 0 && Timing.hasPassed(interval, begunAt, scheduler.now())) {
      runNow();
    }
  }

  /** As {@link #runNow}, but keeps to the back-off after a conflict. */
  void runSoon() {
    if (running || conflicts == 0) {
      runNow();
    }
  }

  /** Begins a cycle, after the one that is in progress. */
  void runNow() {
    again = running;
    if (running || stopped) {
      return;
    }
    running = true;
    scheduler.cancel(retryTimer);
    begunAt = scheduler.now();
    call(scheduler, session::read).compose(this::onRead).onComplete(this::finish);
  }

  /** Makes a call that may complete on any thread, or never, and completes on the loop. */
  static <T> Future<T> call(Scheduler scheduler, Supplier<Future<T>> operation) {
    Executor loop = scheduler.currentExecutor();
    Promise<T> answer = Promise.promise();
    Future.succeededFuture()
        .compose(begun -> operation.get())
        .onComplete(done -> loop.execute(() -> answer.handle(done)));
    return scheduler.within(CALL_TIMEOUT, "the answer", answer.future());
  }

  /** Completes with false after a conflict. */
  private Future<Boolean> onRead(Optional<Versioned> text) {
    if (stopped) {
      return Future.succeededFuture(true);
    }
    boolean isUnchanged = text.map(Versioned::text).equals(lastText.map(Versioned::text));
    boolean isRewritten = isUnchanged && !text.equals(lastText);
    observe(
        text,
        isUnchanged
            ? lastRecord
            : text.map(Versioned::text).map(ArbiterRecord::parse).orElse(ArbiterRecord.ABSENT));
    Duration now = scheduler.now();
    mover.review(isRewritten, now);
    Draft draft = candidate.edit(session.identity().orElse(""), now);
    mover.edit(draft, now);
    Map<Request, Runnable> applied = apply(draft);
    if (!draft.isChanged() && !candidate.isRenewalDue(now)) {
      return history.isWriteDue(now) && text.isPresent() && !candidate.isLeaving()
          ? rewrite(text.get())
          : Future.succeededFuture(true);
    }
    ArbiterRecord next = candidate.seal(draft, now, scheduler.epochMillis());
    String json = Json.toText(next);
    return write(text, json)
        .map(
            version -> {
              if (version.isPresent() && !stopped) {
                observe(Optional.of(new Versioned(version.get(), json)), next);
                history.onWritten(scheduler.now());
                if (!applied.isEmpty()) {
                  listener.onCeilingRaised();
                }
                applied.forEach(this::complete);
                if (!next.hasMembershipOf(draft.base)) {
                  listener.onNews();
                  // One change often makes the next one due.
                  again = true;
                }
              }
              return version.isPresent();
            });
  }

  /**
   * Writes the record unchanged. A standby thus also learns of a missing permission at its start,
   * and not when it has to take over. After a conflict, the next cycle is early enough.
   *
   * <p>A trailing blank tells this write from that of a JVM that needs all entries in the record.
   */
  private Future<Boolean> rewrite(Versioned text) {
    return write(Optional.of(text), text.text() + (mover.usesSecondRecord() ? " " : ""))
        .map(
            version -> {
              version.ifPresent(written -> history.onWritten(scheduler.now()));
              return true;
            });
  }

  private Future<Optional<String>> write(Optional<Versioned> old, String json) {
    return call(scheduler, () -> session.compareAndSet(old.map(Versioned::version), json))
        .andThen(answer -> mayReplace |= answer.succeeded() && old.isPresent());
  }

  /** Whether the arbiter has accepted a request to replace the record. */
  boolean mayReplace() {
    return mayReplace;
  }

  private void observe(Optional<Versioned> text, ArbiterRecord record) {
    lastText = text;
    lastRecord = record;
    history.observe(record, begunAt, scheduler.now(), scheduler.epochMillis());
    listener.onRecord();
  }

  /**
   * Requests wait for the second record, and after a restore until all members have written what
   * they know.
   */
  private Map<Request, Runnable> apply(Draft draft) {
    Map<Request, Runnable> applied = new LinkedHashMap<>();
    if (hasRequests() && history.isComplete() && !mover.isFetching()) {
      draft.raiseCeiling(history.highestAnnounced());
      int limit = Math.max(MIN_REQUESTS, MAX_REQUESTS >> Math.min(conflicts, MAX_DOUBLINGS));
      again |= requests.size() > limit;
      for (Request request : requests.stream().limit(limit).toList()) {
        try {
          applied.put(request, request.edit().apply(draft));
        } catch (RuntimeException refusal) {
          complete(request, () -> request.onFailure().accept(refusal));
        }
      }
    }
    return applied;
  }

  private void complete(Request request, Runnable answer) {
    if (requests.remove(request)) {
      answer.run();
    }
  }

  private void finish(AsyncResult<Boolean> cycle) {
    running = false;
    if (stopped) {
      return;
    }
    if (cycle.succeeded() && !cycle.result()) {
      retryTimer = scheduler.after(backoff(), this::runNow);
      listener.onConflict();
      return;
    }
    conflicts = 0;
    if (cycle.failed()) {
      history.onInterruption();
      refuse(any -> true, cycle::cause);
    }
    boolean repeats = again && cycle.succeeded();
    listener.onCycle(Optional.ofNullable(cycle.cause()));
    if (repeats) {
      runNow();
    }
  }

  /** A random delay that grows with the conflicts. A mere renewal gives way to urgent writes. */
  private Duration backoff() {
    boolean isUrgent = hasRequests() || candidate.isLeaving() || history.needsRepair();
    long longest = (isUrgent ? timing.pulse() : timing.round(1)).toNanos();
    long rivals = isUrgent ? 1 : history.record().members().size() + 1;
    long grown = (FIRST_BACKOFF.toNanos() * rivals) << Math.min(conflicts++, MAX_DOUBLINGS);
    return Duration.ofNanos((long) (Math.min(grown, longest) * Math.abs(scheduler.jitter())));
  }

  void stop() {
    stopped = true;
    scheduler.cancel(retryTimer);
  }
}
