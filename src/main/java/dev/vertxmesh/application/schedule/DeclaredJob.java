package dev.vertxmesh.application.schedule;

import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.JobState;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.AgentMetrics.JobMetrics;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.RegistrationKeeper;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A job in a JVM that has declared it, wherever it runs. It forwards the commands of handles and of
 * JSON clients to the singleton, and keeps the metrics. Thread-safe.
 */
public final class DeclaredJob implements Shareable {

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(30);

  /** Asks the singleton, and waits while it restarts or moves. */
  public interface Inbox {
    Future<JsonObject> ask(String command, Duration timeout);
  }

  private final Context context;
  private final Vertx vertx;
  private final String name;
  private final Duration stopTimeout;
  private final EventBusClient bus;
  private final JobMetrics metrics;
  private final ActionConsumer endpoint;
  private final RegistrationKeeper keeper;
  private Optional<Future<Void>> listening = Optional.empty();
  private final Closeable onVertxClose = this::onVertxClose;
  private volatile Job job;
  private volatile Inbox inbox;

  public DeclaredJob(Vertx owner, Settings settings, Job job) {
    this.context = Contexts.eventBus(owner);
    this.vertx = context.owner();
    this.job = job;
    this.name = job.name();
    this.stopTimeout = settings.get(MeshSettings.ACTOR_STOP_TIMEOUT);
    this.bus = new EventBusClient(vertx);
    this.endpoint =
        ActionConsumer.at(vertx, Addresses.job(name))
            .maxBodySize(settings.get(MeshSettings.MESSAGE_LIMIT))
            .on(Action.GET_JOB, MeshQuery.class, query -> serve(query, this::status))
            .on(Action.TRIGGER_JOB, MeshQuery.class, query -> serve(query, this::trigger))
            .on(
                Action.PAUSE_JOB,
                MeshQuery.class,
                query -> serve(query, () -> ask(Action.PAUSE_JOB)))
            .on(
                Action.RESUME_JOB,
                MeshQuery.class,
                query -> serve(query, () -> ask(Action.RESUME_JOB)));
    this.keeper =
        new RegistrationKeeper(
            vertx,
            settings,
            name,
            endpoint,
            () -> Future.succeededFuture(0),
            Registry.of(vertx).membership()::watch);
    this.metrics = ApplicationMeters.of(vertx).job(name, this::overdueSeconds);
  }

  /** A closing Vert.x unregisters the address, which the keeper would take for a loss. */
  private void onVertxClose(Completable<Void> closed) {
    context.runOnContext(
        turn -> {
          keeper.stop();
          closed.succeed();
        });
  }

  public Job job() {
    return job;
  }

  /** Creates an instance of the singleton. */
  public Deployable newVerticle() {
    return new JobVerticle(this);
  }

  /** Serves a declaration whose singleton was offered. It replaces any earlier one. */
  public Future<Void> open(Job declaration, Inbox singleton) {
    job = declaration;
    inbox = singleton;
    return Contexts.on(
        context,
        () -> {
          if (listening.isEmpty()) {
            keeper.start();
            CloseHooks.add(context, onVertxClose);
            // The keeper repeats a registration that has failed.
            listening = Optional.of(endpoint.open().otherwiseEmpty());
          }
          return listening.get();
        });
  }

  public boolean isOpen() {
    return inbox != null;
  }

  public Future<Void> close() {
    metrics.close();
    return Contexts.on(
        context,
        () -> {
          // A call that is still registering must not open the address afterwards.
          listening = Optional.of(Future.succeededFuture());
          keeper.stop();
          CloseHooks.remove(context, onVertxClose);
          return endpoint.close().otherwiseEmpty();
        });
  }

  /** The answer of the singleton, or else what this JVM knows. */
  public Future<JobStatus> status() {
    return ask(Action.GET_JOB, JobStatus.class, STATUS_TIMEOUT)
        .otherwise(unanswered -> knownStatus());
  }

  public Future<RunReport> trigger() {
    // It may have to wait for another run.
    Duration timeout = job.timeout().multipliedBy(2).plus(COMMAND_TIMEOUT);
    return ask(
        Action.TRIGGER_JOB, RunReport.class, Collections.min(List.of(timeout, Duration.ofDays(1))));
  }

  public Future<JobStatus> ask(Action command) {
    return ask(command, JobStatus.class, COMMAND_TIMEOUT);
  }

  private <T> Future<T> ask(Action command, Class<T> type, Duration timeout) {
    return inbox.ask(command.text(), timeout).map(answer -> Json.readLenient(type, answer));
  }

  private <T> Future<T> serve(MeshQuery query, Supplier<Future<T>> command) {
    if (!query.mesh().equals(name)) {
      throw ErrorCode.NOT_FOUND.because("this is job '%s', not '%s'".formatted(name, query.mesh()));
    }
    return command
        .get()
        .recover(
            failure -> Future.failedFuture(ErrorCode.UNAVAILABLE.because(failure.getMessage())));
  }

  private JobStatus knownStatus() {
    return store()
        .flatMap(entries -> entries.known(name))
        .map(FencedEntry::text)
        .flatMap(JobState::read)
        .orElseGet(() -> job.initialState(job.declaredAt()))
        .staleStatus(name, job.timetable().text());
  }

  private double overdueSeconds() {
    long now = job.clock().millis();
    return knownStatus()
        .nextRun()
        .map(next -> Math.max(0, now - next.toEpochMilli()) / 1e3)
        .orElse(0.0);
  }

  /** Empty until this JVM has joined its application. */
  Optional<FencedEntries> store() {
    return Registry.of(vertx).controllers().entries();
  }

  /** Waits for a cancelled run, with a timer that outlives the instance of the singleton. */
  Future<Void> withinStopTimeout(Future<Void> run) {
    return Contexts.on(context, () -> Deadlines.within(vertx, stopTimeout, "the run", run));
  }

  void recordDuration(Duration time) {
    metrics.ran(time);
  }

  void publish(RunReport run) {
    metrics.count(run.outcome());
    Journal.of(vertx).onRun(run);
    context.runOnContext(
        turn -> bus.publish(Addresses.runs(name), Action.NOTICE, new EncodedMessage(run)));
  }
}
