package dev.vertxmesh.application.schedule;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.GuardedThrowables;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/** The singleton of a job. It gives a {@link JobRunner} its commands, and reports its runs. */
final class JobVerticle extends VerticleBase implements JobRunner.Instance {

  private static final Logger LOG = StderrLogging.logger(JobVerticle.class);

  /** How long the start, and with it the JVM that hands the job over, waits for the store. */
  private static final Duration START_WAIT = Duration.ofSeconds(3);

  /** The run that this instance has begun, and how to finish its span. */
  private record OpenRun(RunReport report, long beganNanos, Consumer<Throwable> span) {}

  private final DeclaredJob declared;
  private Optional<OpenRun> open = Optional.empty();
  private Caller actor;
  private String inbox;
  private JobRunner runner;
  private volatile RunReport latestRun;

  JobVerticle(DeclaredJob declared) {
    this.declared = declared;
  }

  @Override
  public Future<?> start() {
    Scheduler scheduler = Scheduler.of(context.owner());
    actor = Caller.of(context).orElseThrow();
    inbox = ActorAddress.of(context).orElseThrow();
    runner = new JobRunner(declared::job, this, declared.store().orElseThrow(), scheduler);
    actor.gate().onClose(this::cancelRun);
    vertx.eventBus().localConsumer(inbox, this::onCommand);
    return scheduler.within(START_WAIT, "the store", runner.start()).otherwiseEmpty();
  }

  @Override
  public Future<?> stop() {
    return runner.stop();
  }

  /** Completes once the next run may start. Called on any thread. */
  private Future<?> cancelRun() {
    Future<Void> returned = runner.cancel();
    return returned.isComplete()
        ? returned
        : declared
            .withinStopTimeout(returned)
            .andThen(
                done -> {
                  if (done.failed()) {
                    onAbandoned();
                  }
                });
  }

  private void onAbandoned() {
    String text =
        "the cancelled run for %s has not finished within the stop timeout, and may still work beside the next one. Stop its work when run.cancelled() completes"
            .formatted(latestRun.plannedTime());
    LOG.warn("{}: {}", latestRun.job(), text);
    actor.report(Cause.thrown(Cause.DetectedBy.SELF, new TimeoutException(text)).says(text));
  }

  private void onCommand(Message<Object> command) {
    Future<?> result =
        switch (String.valueOf(command.body())) {
          case "get-job" -> runner.status();
          case "trigger-job" -> runner.trigger();
          case "pause-job" -> setPaused(true);
          case "resume-job" -> setPaused(false);
          default ->
              Future.failedFuture(
                  "a job takes only get-job, trigger-job, pause-job and resume-job");
        };
    result.onComplete(
        answer -> command.reply(new JsonObject(Json.toText(answer))),
        failure -> command.fail(ErrorCode.FAILED.code(), failure.getMessage()));
  }

  private Future<JobStatus> setPaused(boolean paused) {
    return runner
        .setPaused(paused)
        .onSuccess(
            status -> {
              Journal.of(context.owner()).onChange(status.job());
              LOG.info("{} is {}", status.job(), paused ? "paused" : "resumed");
            });
  }

  @Override
  public long fencingToken() {
    return ActorAddress.parse(inbox).incarnation();
  }

  @Override
  public boolean isActive() {
    return actor.gate().isOpen();
  }

  @Override
  public Duration timeWithQuorum() {
    return actor.gate().tenure().orElseThrow().age();
  }

  @Override
  public void begin(Runnable run) {
    Contexts.callAs(Duplicates.of(context), run, Runnable::run);
  }

  @Override
  public void fail(Throwable cause) {
    ActorFailures.of(context.owner()).report(inbox, cause);
  }

  @Override
  public void reportLateStart(RunReport skipped) {
    declared.publish(skipped);
    LOG.info("{}: {}", skipped.job(), skipped);
  }

  @Override
  public void report(RunReport run, Optional<Throwable> cause) {
    if (run.outcome() == Outcome.RUNNING) {
      latestRun = run;
      open = Optional.of(new OpenRun(run, System.nanoTime(), beginSpan(run)));
    } else {
      finishIfOpen(run, cause);
    }
    declared.publish(run);
    Level level =
        switch (run.outcome()) {
          // A timeout is logged and published as the failure of this verticle.
          case RUNNING, SUCCEEDED, TIMED_OUT -> Level.DEBUG;
          case INTERRUPTED -> Level.WARN;
          case SKIPPED -> cause.isPresent() ? Level.ERROR : Level.WARN;
          case FAILED -> Level.ERROR;
        };
    if (level != Level.DEBUG) {
      Throwable thrown = cause.orElseGet(() -> new CancellationException(run.message()));
      Cause failure = Cause.thrown(Cause.DetectedBy.SELF, thrown).says(run.toString());
      actor.report(failure);
      level = actor.onRunFailed(failure) ? level : Level.DEBUG;
    } else if (run.outcome() == Outcome.SUCCEEDED) {
      actor.onRunSucceeded();
    }
    LOG.atLevel(level)
        .setCause(
            cause
                .filter(
                    thrown ->
                        run.outcome() == Outcome.FAILED && GuardedThrowables.isPrintable(thrown))
                .orElse(null))
        .log("{}: {}", run.job(), run);
  }

  /** Ignores a report of skipped times, and one of a predecessor's run. */
  private void finishIfOpen(RunReport run, Optional<Throwable> cause) {
    if (open.isPresent() && open.get().report().startedAt().equals(run.startedAt())) {
      declared.recordDuration(Duration.ofNanos(System.nanoTime() - open.get().beganNanos()));
      open.get().span().accept(cause.filter(GuardedThrowables::isPrintable).orElse(null));
      open = Optional.empty();
    }
  }

  /** A run reports its start on a context of its own, so all its work belongs to this trace. */
  private Consumer<Throwable> beginSpan(RunReport run) {
    if (!MessageSpans.isEnabled(context)) {
      return failure -> {};
    }
    return MessageSpans.beginTrace(
        "run " + run.job(),
        Map.of(
            MessageSpans.NAME,
            run.job(),
            "vertx.mesh.planned_time",
            run.plannedTime().toString(),
            "vertx.mesh.attempt",
            Integer.toString(run.attempt())));
  }
}
