package dev.vertxmesh.application.schedule;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.JobState;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Runs a job in one instance of its singleton. Each step drafts a state from the stored one and
 * from what has happened since, stores it, and only then acts on it. So a claim whose write has
 * failed is simply drafted again. Confined to the context of the instance.
 */
public final class JobRunner {

  private static final Logger LOG = StderrLogging.logger(JobRunner.class);

  /** The time of day is read at least this often, because it may be set. */
  private static final Duration CLOCK_INTERVAL = Duration.ofSeconds(1);

  private static final Duration STORE_RETRY = Duration.ofMillis(250);
  private static final Duration WARNING_DELAY = Duration.ofSeconds(5);

  /** How long a graceful stop waits for a write. */
  private static final Duration LAST_WRITE_TIME = Duration.ofSeconds(5);

  /** How long a terminated instance waits for the last write. */
  private static final Duration STOP_GRACE = Duration.ofMillis(500);

  /**
   * An instance that is still active this long after it was fenced has no successor: the higher
   * token stems from a separately formed cluster, which has merged with this one.
   */
  private static final Duration FENCED_WAIT = Duration.ofSeconds(30);

  private static final int MAX_MESSAGE_LENGTH = 200;

  /** The instance of the singleton. */
  public interface Instance {

    long fencingToken();

    /** Whether it may still begin work. */
    boolean isActive();

    /** For how long its JVM has had quorum without a break. */
    Duration timeWithQuorum();

    /**
     * Calls {@code run} at once, as a unit of work like a message: it has its own local data, and
     * its failure causes no back-off.
     */
    void begin(Runnable run);

    /** Has it restarted, which cancels what a run waits for, and outdates the run's token. */
    void fail(Throwable cause);

    void report(RunReport run, Optional<Throwable> cause);

    /** Reports times that were skipped while its JVM was starting, which is no failure. */
    void reportLateStart(RunReport skipped);
  }

  private record PauseRequest(boolean paused, Promise<JobStatus> stored) {}

  /**
   * One call of the job.
   *
   * @param result decides the outcome of the run
   * @param returned completes with the job's own future, even after the run was cancelled
   */
  private record Call(
      Executor context, Promise<Void> result, Promise<Void> cancelled, Promise<Void> returned) {}

  private final String name;
  private final Supplier<Job> job;
  private final Instance instance;
  private final FencedEntries store;
  private final Scheduler scheduler;
  private final Promise<Void> started = Promise.promise();
  private final Promise<Void> stopped = Promise.promise();

  // What has happened since the state was stored
  private final List<PauseRequest> pauses = new ArrayList<>();
  private final List<Promise<RunReport>> triggers = new ArrayList<>();
  private Optional<FencedEntries.Opened> opened = Optional.empty();
  private Optional<RunReport> finished = Optional.empty();
  private Optional<Duration> failingSince = Optional.empty();

  private Optional<JobState> stored = Optional.empty();

  private volatile Optional<Call> latestCall = Optional.empty();

  /** Whether a write may have stored a claim whose job was not called. */
  private boolean claimIsUnused;

  private long fence;
  private long timer = Scheduler.NO_TIMER;
  private long stopTimer = Scheduler.NO_TIMER;
  private Duration retryAt;
  private boolean running;
  private boolean storing;
  private boolean stopping;
  private boolean warned;
  private boolean isHeldByClock;

  /** Whether it is still working off the times that a handover or the first start has delayed. */
  private boolean afterHandover;

  /** Creates a runner for the latest declaration that {@code job} supplies. */
  public JobRunner(Supplier<Job> job, Instance instance, FencedEntries store, Scheduler scheduler) {
    this.name = job.get().name();
    this.job = job;
    this.instance = instance;
    this.store = store;
    this.scheduler = scheduler;
    this.fence = instance.fencingToken();
    this.retryAt = scheduler.now().plus(job.get().retryDelay());
  }

  /** Takes the job over, and completes once that is stored. */
  public Future<Void> start() {
    step();
    return started.future();
  }

  /** Claims no further run, and completes once the current one has finished. */
  public Future<Void> stop() {
    stopping = true;
    limitStop();
    step();
    return stopped.future();
  }

  /**
   * Cancels the run of an instance that has terminated. Thread-safe.
   *
   * @return completed once the future of the job has completed, which may be never
   */
  public Future<Void> cancel() {
    Optional<Call> open = latestCall.filter(call -> !call.returned().future().isComplete());
    open.ifPresent(
        call -> call.context().execute(() -> call.result().tryFail(new RunInterruptedException())));
    return open.map(call -> call.returned().future()).orElseGet(Future::succeededFuture);
  }

  public Future<JobStatus> status() {
    return started.future().map(done -> statusOf(draft()));
  }

  private JobStatus statusOf(JobDraft draft) {
    return draft.state().status(name, draft.heldByClock().map(RunReport::message));
  }

  /** Completes once the change is stored. */
  public Future<JobStatus> setPaused(boolean paused) {
    PauseRequest request = new PauseRequest(paused, Promise.promise());
    pauses.add(request);
    step();
    return request.stored().future();
  }

  /** Adds a run after the current one, and completes with its outcome. */
  public Future<RunReport> trigger() {
    Promise<RunReport> outcome = Promise.promise();
    triggers.add(outcome);
    step();
    return outcome.future();
  }

  private void step() {
    if (storing || stopped.future().isComplete()) {
      return;
    }
    scheduler.cancel(timer);
    if (stored.isEmpty()) {
      open();
      return;
    }
    JobDraft draft = draft();
    pauses.forEach(request -> draft.setPaused(request.paused()));
    if (!running && !stopping && instance.isActive()) {
      draft.claim(!triggers.isEmpty(), scheduler.now().compareTo(retryAt) >= 0, afterHandover);
    }
    if (opened.isPresent()
        || finished.isPresent()
        || failingSince.isPresent()
        || !pauses.isEmpty()
        || isRenewalDue(stored.get())
        || !draft.state().equals(stored.get())) {
      write(draft);
    } else if (!stopping) {
      afterHandover &= running;
      reportClock(draft.heldByClock().filter(any -> !running));
      timer = scheduler.after(idleTime(stored.get()), this::step);
    } else if (!running) {
      close();
    }
  }

  /** Fails the job once, and again after a triggered run, whose success has cleared that. */
  private void reportClock(Optional<RunReport> held) {
    if (held.isPresent() && !isHeldByClock) {
      instance.report(held.get(), Optional.of(new IllegalStateException(held.get().message())));
    }
    isHeldByClock = held.isPresent();
  }

  /** Whether the state was not stored today. */
  private boolean isRenewalDue(JobState state) {
    Instant today = wallClock().truncatedTo(ChronoUnit.DAYS);
    return instance.isActive()
        && state
            .written()
            .filter(time -> time.truncatedTo(ChronoUnit.DAYS).equals(today))
            .isEmpty();
  }

  private Instant wallClock() {
    return Instant.ofEpochMilli(scheduler.epochMillis());
  }

  private JobDraft draft() {
    Job current = job.get();
    JobDraft draft =
        new JobDraft(stored.orElseThrow(), current, instance.fencingToken(), current.now());
    opened.ifPresent(found -> draft.takeOver(found.complete()));
    finished.ifPresent(draft::finish);
    return draft;
  }

  private Duration idleTime(JobState state) {
    if (state.paused() || running || !instance.isActive()) {
      return CLOCK_INTERVAL;
    }
    long millis =
        state.failed().isPresent()
            ? retryAt.minus(scheduler.now()).toMillis()
            : state.next().toEpochMilli() - job.get().clock().millis();
    return Duration.ofMillis(Math.max(1, Math.min(millis, CLOCK_INTERVAL.toMillis())));
  }

  // The store

  private void open() {
    storing = true;
    store
        .open(name, fence)
        .map(
            found -> {
              JobState state = read(found.text());
              // After a reopening, this may be the claim that was refused, and has not run.
              boolean own =
                  state
                      .last()
                      .filter(run -> run.fencingToken() == instance.fencingToken())
                      .isPresent();
              if (!own || stored.isEmpty()) {
                stored = Optional.of(state);
              }
              return found;
            })
        .onComplete(
            found -> {
              opened = Optional.of(found);
              afterHandover = found.handedOver() || found.text().isEmpty();
              storing = false;
              step();
            },
            failure -> onStoreFailure(failure, this::open));
  }

  private JobState read(String text) {
    if (text.isEmpty()) {
      return begin(job.get(), job.get().now());
    }
    return JobState.read(text)
        .orElseThrow(
            () -> new IllegalStateException("a later release has stored it: upgrade this JVM"));
  }

  /**
   * Begins a job without a state at its declaration. Times from before this JVM's quorum are
   * skipped, because JVMs whose claims are lost or deleted may have run them.
   */
  private JobState begin(Job current, Instant now) {
    JobState declared = current.initialState(Collections.min(List.of(current.declaredAt(), now)));
    Instant quorumSince = now.minusMillis(instance.timeWithQuorum().toMillis());
    if (declared.next().isAfter(quorumSince)) {
      return declared;
    }
    String why = "the job has no stored state, and its JVM had no quorum until " + quorumSince;
    instance.reportLateStart(current.skipped(declared.next(), instance.fencingToken(), why));
    return current.initialState(quorumSince);
  }

  private void write(JobDraft draft) {
    Optional<RunReport> included = finished;
    List<PauseRequest> applied = List.copyOf(pauses);
    JobState state = draft.state().writtenAt(wallClock());
    storing = true;
    claimIsUnused |= draft.claimed().isPresent();
    store
        .write(name, fence, Json.toText(state))
        .onComplete(
            written -> {
              if (stopped.future().isComplete()) {
                return;
              }
              // The JVM may have been frozen, or the instance stopped, while the claim was stored.
              if (draft.claimed().isPresent() && !instance.isActive()) {
                failingSince = Optional.of(scheduler.now());
                resume();
                return;
              }
              stored = Optional.of(state);
              opened = Optional.empty();
              finished = included.isPresent() ? Optional.empty() : finished;
              failingSince = Optional.empty();
              warned = false;
              claimIsUnused = false;
              afterHandover &= draft.reports().isEmpty();
              pauses.removeAll(applied);
              started.tryComplete();
              applied.forEach(request -> request.stored().tryComplete(statusOf(draft)));
              draft.reports().forEach(run -> instance.report(run, Optional.empty()));
              draft.claimed().ifPresent(claim -> instance.begin(() -> run(claim)));
              resume();
            },
            failure -> onStoreFailure(failure, this::resume));
  }

  /**
   * Overwrites a claim whose job this instance will never call. Even if the write fails, this JVM's
   * replica has it, and passes it on to a successor.
   */
  private void withdrawClaim() {
    JobDraft draft = draft();
    draft.reports().forEach(run -> instance.report(run, Optional.empty()));
    store
        .write(name, fence, Json.toText(draft.state()))
        .onFailure(failure -> LOG.debug("only this JVM knows that {} has not run", name, failure));
  }

  private void resume() {
    storing = false;
    step();
  }

  private void onStoreFailure(Throwable failure, Runnable retry) {
    if (stopped.future().isComplete() || !instance.isActive()) {
      storing = false;
      failingSince = Optional.of(scheduler.now());
      return;
    }
    LOG.debug("the state of {} was not stored", name, failure);
    Duration since = failingSince.orElseGet(scheduler::now);
    failingSince = Optional.of(since);
    if (!warned && scheduler.now().minus(since).compareTo(WARNING_DELAY) >= 0) {
      warned = true;
      LOG.warn("{} cannot claim its runs, and waits: {}", name, failure.getMessage());
    }
    timer =
        ErrorCode.STALE_EPOCH.matches(failure)
            ? scheduler.after(FENCED_WAIT, this::reopen)
            : scheduler.after(STORE_RETRY, retry);
  }

  private void reopen() {
    if (instance.isActive() && !stopping) {
      fence = store.known(name).orElseThrow().fence() + 1;
      claimIsUnused = false;
      open();
    }
  }

  // A run

  private void run(RunReport run) {
    Job current = job.get();
    List<Promise<RunReport>> waiting = run.triggered() ? List.copyOf(triggers) : List.of();
    triggers.removeAll(waiting);
    Promise<Void> result = Promise.promise();
    Call call = new Call(scheduler.currentExecutor(), result, Promise.promise(), Promise.promise());
    running = true;
    isHeldByClock = false;
    latestCall = Optional.of(call);
    long timeout =
        scheduler.after(
            current.timeout(), () -> result.tryFail(new RunTimeoutException(current.timeout())));
    result
        .future()
        .onComplete(
            done -> {
              scheduler.cancel(timeout);
              if (!call.returned().future().isComplete()) {
                notifyCancelled(call);
              }
              onFinished(run, Optional.ofNullable(done.cause()), waiting);
            });
    // Another thread may have terminated the instance before it could see this call.
    if (!instance.isActive()) {
      call.returned().complete();
      result.fail(new RunInterruptedException());
      return;
    }
    scheduler.cancel(stopTimer);
    instance.report(run, Optional.empty());
    call(current, run, call.cancelled().future())
        .onComplete(
            done -> {
              call.context()
                  .execute(
                      () -> {
                        call.returned().complete();
                        if (done.succeeded()) {
                          result.tryComplete();
                        } else {
                          result.tryFail(done.cause());
                        }
                      });
            });
  }

  private static Future<?> call(Job job, RunReport run, Future<Void> cancelled) {
    try {
      return Objects.requireNonNull(
          job.work().apply(run, cancelled), "the job has returned null; it must return a Future");
    } catch (Throwable thrown) {
      return Future.failedFuture(thrown);
    }
  }

  private void notifyCancelled(Call call) {
    try {
      call.cancelled().complete();
    } catch (Throwable thrown) {
      LOG.error("{}: a handler of cancelled() has thrown", name, thrown);
    }
  }

  private void onFinished(
      RunReport run, Optional<Throwable> cause, List<Promise<RunReport>> waiting) {
    Outcome outcome = cause.map(this::outcomeOf).orElse(Outcome.SUCCEEDED);
    String message =
        cause
            .map(
                thrown ->
                    outcome == Outcome.TIMED_OUT || thrown instanceof RunInterruptedException
                        ? thrown.getMessage()
                        : ExceptionInfo.of(thrown).toString())
            .orElse("");
    RunReport report =
        run.finished(
            outcome, Optional.of(job.get().now()), LogText.truncate(message, MAX_MESSAGE_LENGTH));
    running = false;
    finished = Optional.of(report);
    stopping |= outcome == Outcome.TIMED_OUT;
    if (!run.triggered()) {
      retryAt = scheduler.now().plus(job.get().retryDelay());
    }
    instance.report(report, cause);
    waiting.forEach(caller -> caller.complete(report));
    limitStop();
    step();
    if (outcome == Outcome.TIMED_OUT) {
      // The job may ignore the cancellation, so the next run must be that of another instance.
      instance.fail(new TimeoutException(report.toString()));
    }
  }

  private Outcome outcomeOf(Throwable failure) {
    if (failure instanceof RunTimeoutException) {
      return Outcome.TIMED_OUT;
    }
    return instance.isActive() && !stopped.future().isComplete()
        ? Outcome.FAILED
        : Outcome.INTERRUPTED;
  }

  /** Distinguishes the timeout of a run from one with which the job fails. */
  private static final class RunTimeoutException extends TimeoutException {

    private static final long serialVersionUID = 1L;

    RunTimeoutException(Duration timeout) {
      super("it took longer than " + DurationText.format(timeout));
    }
  }

  private static final class RunInterruptedException extends CancellationException {

    private static final long serialVersionUID = 1L;

    RunInterruptedException() {
      super("its singleton has terminated");
    }
  }

  // Stopping

  /** Bounds a stop, except while it waits for a run: that has the singleton's deadline. */
  private void limitStop() {
    scheduler.cancel(stopTimer);
    if (stopping && !running && !stopped.future().isComplete()) {
      stopTimer = scheduler.after(instance.isActive() ? LAST_WRITE_TIME : STOP_GRACE, this::close);
    }
  }

  private void close() {
    scheduler.cancel(timer);
    scheduler.cancel(stopTimer);
    if (claimIsUnused) {
      withdrawClaim();
    }
    String reason = "the job is moving or stopping: try again";
    started.tryFail(reason);
    triggers.forEach(caller -> caller.tryFail(reason));
    triggers.clear();
    pauses.forEach(request -> request.stored().tryFail(reason));
    stopped.tryComplete();
  }
}
