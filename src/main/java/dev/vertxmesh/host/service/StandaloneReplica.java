package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Replica;
import dev.vertxmesh.metrics.ReplicaMetrics;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.DumpThreads;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ExamineProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ReplicaMessages;
import dev.vertxmesh.protocol.ReplicaMessages.Adopted;
import dev.vertxmesh.protocol.ReplicaMessages.Blocked;
import dev.vertxmesh.protocol.ReplicaMessages.Describe;
import dev.vertxmesh.protocol.ReplicaMessages.Examine;
import dev.vertxmesh.protocol.ReplicaMessages.Examined;
import dev.vertxmesh.protocol.ReplicaMessages.Exited;
import dev.vertxmesh.protocol.ReplicaMessages.Interrupted;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import dev.vertxmesh.protocol.ReplicaMessages.Resumed;
import dev.vertxmesh.protocol.ReplicaMessages.Scrape;
import dev.vertxmesh.protocol.ReplicaMessages.Scraped;
import dev.vertxmesh.protocol.ReplicaMessages.StartFailed;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.protocol.ReplicaMessages.Thrown;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.HeldLeases.Lease;
import dev.vertxmesh.runtime.LeaseMonitor;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.RegistrationKeeper;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.MeshSettings.HangAction;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stands in for the proc agent of a standalone replica, whose JVM is not a cluster node. It answers
 * at the proc's address, holds its lease, and translates the messages of its Java agent. Belongs to
 * the host agent's context.
 */
public final class StandaloneReplica implements Replica {

  /** Handles the problems that the Java agent detects. */
  public interface Monitor {
    void terminate(LaunchedProc proc, Cause cause);

    void warn(String mesh, Ranks ranks, long incarnation, MeshEvent event);
  }

  private static final Logger LOG = LoggerFactory.getLogger(StandaloneReplica.class);

  /**
   * Exceeds the callers' timeout, because they would interpret a refusal as a proc without traffic
   * counters.
   */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

  /** Exceeds the combined timeouts of the agent's two examination steps. */
  private static final Duration EXAMINATION_TIMEOUT = Duration.ofSeconds(10);

  /** How long a JVM whose start has failed may take to print why, and to exit. */
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(2);

  /** Bounds the query for a replica's ports, so that a hung replica barely delays its successor. */
  private static final Duration PORTS_TIMEOUT = Duration.ofMillis(500);

  private final Vertx vertx;
  private final LaunchedProc proc;
  private final ProcPlan plan;
  private final LaunchedProcess process;
  private final Monitor monitor;
  private final Settings settings;
  private final LeaseMonitor leases;
  private final ActionConsumer consumer;
  private final String cluster;
  private final RegistrationKeeper registration;
  private final Promise<String> ready = Promise.promise();
  private final Map<Long, Promise<Note>> pendingRequests = new HashMap<>();
  private final ReplicaMessages.Reader reader = new ReplicaMessages.Reader();

  /** The id of the latest request to the Java agent. */
  private long lastRequestId;

  private Optional<Cause> startFailure = Optional.empty();
  private Optional<Duration> detachedTimeout = Optional.empty();
  private Optional<String> earlierStop = Optional.empty();
  private List<Integer> ports = List.of();
  private int interrupted;

  public StandaloneReplica(
      Vertx vertx,
      LaunchedProc proc,
      Monitor monitor,
      Function<DumpThreads, Future<?>> threads,
      HostRegistration.Directory directory,
      Settings host) {
    this.vertx = vertx;
    this.proc = proc;
    this.plan = proc.plan();
    this.process = proc.process().orElseThrow();
    this.monitor = monitor;
    this.settings = host.with(SettingsLayer.commandLine(plan.request().settings()));
    this.leases =
        new LeaseMonitor(
            Scheduler.of(vertx, Ticker.sinceBoot()), settings, proc.id(), this::onExpired);
    this.consumer =
        ActionConsumer.at(vertx, Addresses.proc(proc.id()))
            .on(Action.GET_STATES, GetStates.class, this::onGetStates)
            .on(Action.STREAM_STATES, StreamStates.class, request -> states(request.mesh()))
            .on(Action.DESCRIBE_PROC, DescribeProc.class, this::describe)
            .on(Action.EXAMINE_PROC, ExamineProc.class, this::examine)
            .on(Action.SCRAPE_REPLICA, ApplicationMetrics.Query.class, query -> scrape())
            .on(Action.DUMP_THREADS, DumpThreads.class, threads)
            .onMessage(Action.SPAWN_ACTORS, request -> refuseActors())
            .onMessage(Action.REPLACE_ACTORS, request -> refuseActors());
    this.cluster = directory.joinInfo().clusterName();
    this.registration =
        new RegistrationKeeper(
            vertx,
            settings,
            "proc " + proc.id(),
            consumer,
            () -> Future.succeededFuture(0),
            directory::watch);
  }

  @Override
  public Future<String> start() {
    SpawnProcs request = plan.request();
    leases.grant(plan.mesh(), request.controller(), plan.epoch(), request.lease());
    Future<Void> opened = consumer.open();
    registration.start();
    process
        .ended()
        .onComplete(
            exit -> {
              leases.stop();
              registration.stop();
              consumer.close().onFailure(why -> LOG.debug("cannot unregister {}", proc.id(), why));
            });
    Optional<Duration> limit = plan.startTimeout();
    limit
        .map(time -> Deadlines.within(vertx, time, "the start", process.ready()))
        .orElseGet(process::ready)
        .recover(
            failure ->
                process.ended().isComplete()
                    ? Future.failedFuture(failure)
                    : failWithStartTimeout(limit))
        .compose(text -> opened)
        .compose(open -> ask().otherwiseEmpty())
        .onComplete(state -> ready.tryComplete(consumer.address()), ready::tryFail);
    return ready.future();
  }

  /** Fails with a start timeout, including the reason why the replica is not ready. */
  private Future<String> failWithStartTimeout(Optional<Duration> limit) {
    String message = "it was not ready %s%s. Raise --start-timeout if it needs longer";
    String when =
        limit.map(time -> "within " + DurationText.formatForDisplay(time)).orElse("in time");
    return ask()
        .map(state -> state.unhealthy().map(why -> ": " + why).orElse(""))
        .otherwise("")
        .compose(why -> Future.failedFuture(message.formatted(when, why)));
  }

  @Override
  public Future<Void> stop(String reason, Duration drain) {
    return process.send(new ReplicaMessages.Stop(drain, reason).message());
  }

  // Adoption

  @Override
  public void claim(Duration wait) {
    detachedTimeout = Optional.of(wait);
    process.send(new Adopted(wait).message());
  }

  @Override
  public Optional<String> earlierStop() {
    return earlierStop;
  }

  private void onResumed(Resumed resumed) {
    LOG.info("proc {}, process {}, is adopted", proc.id(), process.pid());
    earlierStop = resumed.stopReason();
    detachedTimeout.ifPresent(this::claim);
  }

  private void onExited(Exited exited) {
    earlierStop = exited.stopReason();
    exited.lastWords().ifPresent(proc::recordFinalMessage);
  }

  // The lease

  private Future<StateReport> onGetStates(GetStates request) {
    if (request.mesh().equals(plan.mesh()) && request.renewal().isPresent()) {
      GetStates.Renewal renewal = request.renewal().get();
      leases.grant(
          plan.mesh(), renewal.holder(plan.mesh()), renewal.epoch(), renewal.effectiveLease());
      sendDeadline();
    }
    return states(request.mesh());
  }

  private Future<StateReport> states(String mesh) {
    return Future.succeededFuture(
        mesh.equals(plan.mesh())
            ? new StateReport(mesh, proc.id(), true, List.of(proc.state().report()))
            : StateReport.unknown(mesh, proc.id()));
  }

  @Override
  public void renewLease() {
    leases.renew(plan.mesh());
    sendDeadline();
  }

  /**
   * Sends the lease deadline to the Java agent. The agent enforces it too, because this host may be
   * frozen when it passes.
   */
  private void sendDeadline() {
    leases
        .deadline(plan.mesh())
        .ifPresent(deadline -> process.send(new ReplicaMessages.Lease(deadline).message()));
  }

  private void onExpired(Lease lease) {
    monitor.terminate(proc, LeaseMonitor.expiryCause(lease));
  }

  // Queries

  private Future<Void> refuseActors() {
    throw ErrorCode.CONFLICT.because(
        "proc %s runs a standalone application, and takes no actors".formatted(proc.id()));
  }

  private Future<ProcState> describe(DescribeProc request) {
    return ask(request)
        .map(
            state ->
                new ProcState(
                    proc.id(),
                    List.of(),
                    request.metrics()
                        ? Optional.of(
                            ReplicaMetrics.scrape(cluster, plan.mesh(), plan.rank(), state))
                        : Optional.empty(),
                    List.of(traffic(state))));
  }

  private Traffic traffic(State state) {
    return new Traffic(
            ServiceMessages.serviceOf(plan.mesh()),
            state.ports(),
            state.addresses(),
            state.requests(),
            state.failures(),
            state.unhealthy(),
            Optional.of(state.warnings()).filter(all -> !all.isEmpty()),
            state.evidence(),
            state.heap(),
            state.blocked())
        .masked(proc.secrets());
  }

  private Future<Examination> examine(ExamineProc request) {
    return ask(number -> new Examine(number, request.withdraw()), EXAMINATION_TIMEOUT)
        .map(Examined.class::cast)
        .map(answer -> new Examination(answer.threads(), answer.histogram()));
  }

  private Future<ApplicationMetrics> scrape() {
    String url =
        plan.request()
            .service()
            .flatMap(OptionTable.METRICS::of)
            .orElseThrow(() -> ErrorCode.NOT_FOUND.because(proc.id() + " has no metrics path"));
    return ask(number -> new Scrape(number, url), ApplicationMetrics.RELAY_TIMEOUT)
        .map(Scraped.class::cast)
        .map(Scraped::metrics);
  }

  private Future<State> ask() {
    return ask(new DescribeProc(false));
  }

  private Future<State> ask(DescribeProc request) {
    boolean evidence = request.evidence() || request.metrics();
    return ask(number -> new Describe(number, evidence, request.shed()), ANSWER_TIMEOUT)
        .map(State.class::cast);
  }

  private Future<Note> ask(LongFunction<Note> question, Duration limit) {
    long number = ++lastRequestId;
    Promise<Note> answer = Promise.promise();
    pendingRequests.put(number, answer);
    process.send(question.apply(number).message()).onFailure(answer::tryFail);
    return Deadlines.within(vertx, limit, "the answer of " + proc.id(), answer.future())
        .onComplete(done -> pendingRequests.remove(number))
        .recover(
            failure ->
                Future.failedFuture(
                    ErrorCode.UNAVAILABLE.because(
                        "replica %s does not answer: %s"
                            .formatted(proc.id(), failure.getMessage()))));
  }

  private void onAnswer(long question, Note answer) {
    Optional.ofNullable(pendingRequests.get(question)).ifPresent(one -> one.tryComplete(answer));
  }

  // Messages from the Java agent

  @Override
  public Optional<Cause> startFailure() {
    return startFailure;
  }

  @Override
  public List<Integer> ports() {
    return ports;
  }

  @Override
  public Future<List<Integer>> currentPorts() {
    Future<Note> asking =
        process.ended().isComplete()
            ? Future.succeededFuture()
            : ask(number -> new Describe(number, false, 0), PORTS_TIMEOUT);
    return asking.otherwiseEmpty().map(answer -> ports);
  }

  @Override
  public boolean wasReadyAs(SpawnProcs other) {
    return ready.future().succeeded()
        && plan.request().classPath().equals(other.classPath())
        && plan.request().service().equals(other.service());
  }

  @Override
  public int interrupted() {
    return interrupted;
  }

  @Override
  public boolean tryHandle(ControlMessage message) {
    Optional<Note> read = reader.read(message);
    Note note = read.orElse(null);
    if (note instanceof State state) {
      ports = proc.isWanted() && !state.ports().isEmpty() ? state.ports() : ports;
      onAnswer(state.question(), state);
    } else if (note instanceof Examined examined) {
      onAnswer(examined.question(), examined);
    } else if (note instanceof Scraped scraped) {
      onAnswer(scraped.question(), scraped);
    } else if (note instanceof Thrown thrown) {
      warn(Kind.THREW, thrown.cause());
    } else if (note instanceof Blocked blocked) {
      onBlocked(blocked.cause());
    } else if (note instanceof StartFailed failed) {
      onStartFailed(failed.cause());
    } else if (note instanceof Interrupted stop) {
      interrupted = stop.requests();
    } else if (note instanceof Resumed resumed) {
      onResumed(resumed);
    } else if (note instanceof Exited exited) {
      onExited(exited);
    }
    return read.isPresent();
  }

  private void onBlocked(Cause cause) {
    warn(Kind.STALLED, cause);
    if (settings.get(MeshSettings.HANG_ACTION) == HangAction.END_PROC && proc.isWanted()) {
      monitor.terminate(proc, cause.says(cause.message() + "; the process is terminated"));
    }
  }

  private void onStartFailed(Cause cause) {
    startFailure = Optional.of(cause);
    Deadlines.within(vertx, EXIT_TIMEOUT, "the exit", process.ended())
        .onComplete(over -> ready.tryFail(cause.message()));
  }

  private void warn(Kind kind, Cause cause) {
    Subject subject = new Subject(Subject.Kind.PROC, "proc " + proc.id());
    MeshEvent event =
        new MeshEvent(kind, subject, Status.RUNNING, cause.masked(proc.secrets()), Instant.now());
    monitor.warn(plan.mesh(), Ranks.of(plan.rank()), plan.incarnation(), event);
  }
}
