package dev.vertxmesh;

import dev.vertxmesh.application.schedule.DeclaredJob;
import dev.vertxmesh.application.schedule.Job;
import dev.vertxmesh.application.schedule.Timetable;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.subscription.Subscription;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The handle of a job from {@code Mesh.schedule}. It works in each JVM that has made the call,
 * wherever the job runs. This class is thread-safe, and its futures complete on the caller's
 * context.
 */
public final class ScheduledJob {

  private final Vertx vertx;
  private final DeclaredJob declared;
  private final ActorMesh singleton;

  private ScheduledJob(Vertx vertx, DeclaredJob declared, ActorMesh singleton) {
    this.vertx = vertx;
    this.declared = declared;
    this.singleton = singleton;
  }

  /** Offers the singleton of a job. */
  static Future<ScheduledJob> offer(Mesh mesh, DeclaredJob declared, Job job) {
    ActorSpec spec = ActorSpec.of(job.name(), declared::newVerticle).onEscape(EscapeAction.FAIL);
    spec.isJob = true;
    return mesh.singleton(spec)
        .compose(
            singleton ->
                declared
                    .open(
                        job,
                        (command, timeout) -> singleton.ask(0, command, JsonObject.class, timeout))
                    .map(new ScheduledJob(mesh.vertx(), declared, singleton)));
  }

  /** The name of the job, and of its singleton. */
  public String name() {
    return singleton.name();
  }

  /** Completes once a JVM has taken the job on, and watches its planned times. */
  public Future<Void> running() {
    return singleton.running().compose(started -> declared.ask(Action.GET_JOB)).mapEmpty();
  }

  /**
   * Returns the last and the next run. If the job's singleton does not answer within two seconds,
   * this is the latest state that has reached this JVM, and is marked as {@code stale}.
   */
  public Future<JobStatus> status() {
    return declared.status();
  }

  /** Lists the first {@code count} planned times after a time, as this JVM has declared them. */
  public List<Instant> plannedTimes(Instant after, int count) {
    Timetable times = declared.job().timetable();
    return Stream.iterate(times.next(after), times::next).limit(count).toList();
  }

  /**
   * Runs the job now, or after its current run, even if it is paused. This changes no planned time.
   * Calls that wait at the same time share one run, which is never repeated.
   *
   * @return completed once that run has finished; failed if it has not succeeded
   */
  public Future<RunReport> trigger() {
    return declared
        .trigger()
        .map(
            run -> {
              if (run.outcome() != RunReport.Outcome.SUCCEEDED) {
                throw new MeshException(name() + ": " + run);
              }
              return run;
            });
  }

  /**
   * Starts no further planned run in any JVM, until {@link #resume}. A current run continues.
   *
   * @return completed once the pause is stored
   */
  public Future<JobStatus> pause() {
    return declared.ask(Action.PAUSE_JOB);
  }

  /** Continues with the next planned time. Those of the pause are not made up for. */
  public Future<JobStatus> resume() {
    return declared.ask(Action.RESUME_JOB);
  }

  /**
   * Calls {@code handler} on the caller's context whenever a run starts, finishes or is skipped.
   * Reports that are lost in the network are not repeated.
   *
   * @return the registered consumer; unregister it to get no more reports
   */
  public Future<MessageConsumer<JsonObject>> onRun(Handler<RunReport> handler) {
    Objects.requireNonNull(handler, "handler");
    MessageConsumer<JsonObject> consumer =
        vertx
            .eventBus()
            .consumer(
                Addresses.runs(name()),
                message -> handler.handle(Json.readLenient(RunReport.class, message.body())));
    return consumer.completion().map(consumer);
  }

  /**
   * Subscribes to the events of the job's singleton. A failed, interrupted or skipped run is one of
   * the kind {@code THREW}, and a timeout one of the kind {@code FAILED}.
   */
  public Future<Subscription> subscribe(Handler<MeshEvent> handler) {
    return singleton.subscribe(handler);
  }

  @Override
  public String toString() {
    return "job " + name() + ", " + declared.job().timetable().text();
  }
}
