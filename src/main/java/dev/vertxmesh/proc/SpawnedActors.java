package dev.vertxmesh.proc;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.intercept.Drain;
import dev.vertxmesh.proc.intercept.Gate;
import dev.vertxmesh.proc.intercept.Isolation;
import dev.vertxmesh.proc.intercept.SharedDeployment;
import dev.vertxmesh.proc.intercept.SpawnEndpoints;
import dev.vertxmesh.proc.restart.Receiver;
import dev.vertxmesh.proc.restart.WaitingRooms;
import dev.vertxmesh.proc.watchdog.EventLoopMonitor;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LocalActor.DrainingInbox;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceSecrets;
import dev.vertxmesh.runtime.Traces;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * The actors that one spawn put on this proc: deploys and undeploys them, and keeps their {@link
 * ActorStates}. Belongs to the agent's context, except where a method says otherwise.
 */
final class SpawnedActors implements SupervisedActor.Supervisor {

  private static final Logger LOG = StderrLogging.logger(SpawnedActors.class);
  private static final Set<String> UNDEPLOYED_ALREADY =
      Set.of("Unknown deployment", "Already undeployed");

  private static final Duration DRAIN_CHECKS = Duration.ofMillis(250);
  private static final StopRequest[] NO_STOPS = {};

  private final AgentContext agent;
  private final Map<Integer, Runnable> queuedFailures = new ConcurrentHashMap<>();
  private final Spawn spawn;
  private final Listener listener;
  private final Secrets secrets;
  private final ActorStates states;
  private final EventLoopMonitor.Assignments loops;
  private final SpawnEndpoints endpoints;
  private final Drain drain;
  private final WaitingRooms rooms;
  private final Gates gates;
  private final Promise<Void> allRunning = Promise.promise();
  private final int first;
  private final String[] deployments;

  /** For each rank, whether the agent began its undeployment, as opposed to the actor itself. */
  private final boolean[] undeployRequested;

  private final List<Long> timers = new ArrayList<>();
  private StopRequest[] stopRequests = NO_STOPS;
  private Ranks current = Ranks.none();
  private EscapeReporter escapes;
  private Future<?> inherited = Future.succeededFuture();

  /** The ranks that are stopping and have not answered all asks. */
  private Ranks answering = Ranks.none();

  /** The stopping ranks that wait for {@link Gate#finishDrain}. */
  private Ranks finishing = Ranks.none();

  /** The ranks whose stop is {@linkplain Stop.Kind#PACED paced}, and the latest such stop. */
  private Ranks paced = Ranks.none();

  private Stop pacedStop;

  /** Whether these actors have started before their controller, which cannot retry that start. */
  private boolean startedAhead;

  /** The cause of a stop. Its ranks share one event, so that they are reported together. */
  private static final class StopRequest {
    private final Subject subject;
    private final Cause cause;
    private MeshEvent stopped;

    StopRequest(Subject subject, Cause cause) {
      this.subject = subject;
      this.cause = cause;
    }

    MeshEvent stopped() {
      if (stopped == null) {
        boolean hasLostProc = cause.learned() == DetectedBy.PROCESS_EXIT;
        Status status = hasLostProc ? Status.FAILED : Status.STOPPED;
        stopped = MeshEvent.ended(subject, status, cause, Instant.now());
      }
      return stopped;
    }
  }

  /** Is notified of the changes of ranks, on the agent's context. */
  interface Listener {
    void onChange(Ranks changed);

    /** Called when terminated ranks no longer block their successors. */
    void onReleased(SpawnedActors spawn, Ranks released);

    /** Called after {@link #onChange} when ranks terminate, including replaced ones. */
    void onEnd(SpawnedActors spawn, Ranks ended, MeshEvent event);

    /** Called when a draining rank sends itself a message; returns the inbox for that. */
    DrainingInbox onSelfCall(int rank);

    /** Those of {@code ranks} with a begun ask that had arrived by that {@link System#nanoTime}. */
    Ranks withAsksFrom(SpawnedActors spawn, Ranks ranks, long nanos);
  }

  SpawnedActors(
      AgentContext agent, Spawn spawn, WaitingRooms rooms, Recorder recorder, Listener listener) {
    this.agent = agent;
    this.spawn = spawn;
    this.rooms = rooms;
    this.listener = listener;
    this.secrets =
        spawn
            .service()
            .map(service -> ServiceSecrets.ofThisJvm(spawn.request().mesh(), service))
            .orElse(Secrets.NONE);
    this.first = ranks().first();
    this.deployments = new String[ranks().size()];
    this.undeployRequested = new boolean[deployments.length];
    this.gates = new Gates(agent, spawn, this::onReleased);
    this.states = new ActorStates(first, deployments.length, incarnation());
    this.endpoints =
        new SpawnEndpoints(
            agent.vertx(),
            agent.settings(),
            spawn.service(),
            secrets,
            first,
            recorder,
            this::receiver,
            this::onListenFailure);
    this.drain = new Drain(agent.vertx(), endpoints, spawn.startsFirst(), this::onDrained);
    this.loops =
        agent
            .loops()
            .assignments(spawn.request(), rank -> spawn.subject(Ranks.of(rank)), this::onHang);
  }

  /** The ranks that are reported and receive messages: promoted, and not replaced since. */
  Ranks current() {
    return current;
  }

  Ranks ranks() {
    return spawn.request().ranks();
  }

  void promote() {
    current = ranks();
  }

  void replace(Ranks ranks) {
    current = current.minus(ranks);
    states.forget(ranks);
  }

  long incarnation() {
    return spawn.request().incarnation();
  }

  List<RankReport> report(Ranks ranks) {
    return states.reportToController(ranks.intersect(current));
  }

  Ranks live(Ranks ranks) {
    return states.live(ranks);
  }

  /** Those of {@code ranks} that have not terminated, or are not released. */
  Ranks deployed(Ranks ranks) {
    return live(ranks).union(gates.unreleased().intersect(ranks));
  }

  boolean isRunning(int rank) {
    return current.contains(rank) && states.status(rank) == Status.RUNNING;
  }

  boolean isAllRunning() {
    return states.isAllRunning();
  }

  boolean isAllTerminated() {
    return states.isAllTerminated();
  }

  /** The current ranks that have terminated, and whose stop-first successors must wait. */
  Ranks blockingRanks() {
    return spawn.startsFirst() ? Ranks.none() : gates.unreleased().intersect(current);
  }

  boolean isAllReleased() {
    return isAllTerminated() && gates.unreleased().isEmpty();
  }

  Spawn spawn() {
    return spawn;
  }

  Gates gates() {
    return gates;
  }

  @Override
  public Gate gate(int rank) {
    return gates.of(rank);
  }

  /** The inbox address of an actor. */
  String address(int rank) {
    return spawn.addresses().address(rank);
  }

  @Override
  public SpawnEndpoints endpoints() {
    return endpoints;
  }

  private Receiver receiver(int rank) {
    return rooms.receiver(
        spawn.request(), rank, spawn.succession(), gate(rank).lifecycle()::admitsWork);
  }

  // Starting

  /** These actors count as starting until the casts of their predecessors have been fetched. */
  void inherit(Future<?> fetched) {
    inherited = fetched;
  }

  Future<?> inherited() {
    return inherited;
  }

  /** Completes when all ranks run; fails with the cause if one terminates before that. */
  Future<Void> deploy() {
    rooms.onStarting(spawn.request());
    Batch.run(
        agent, ranks(), spawn.hasKeys() ? this::deployInTurn : this::deploy, this::onDeployed);
    return allRunning.future();
  }

  /**
   * Gives the first actors to their shared deployment, on any thread.
   *
   * @return what the agent must run in place of {@link #deploy()}
   */
  Runnable deployAhead() {
    startedAhead = true;
    List<Future<String>> starts = ranks().stream().mapToObj(this::deploy).toList();
    return () -> Batch.run(agent, ranks(), rank -> starts.get(rank - first), this::onDeployed);
  }

  private Future<String> deploy(int rank) {
    if (spawn.staysAvailable()) {
      SupervisedActor actor = new SupervisedActor(agent, spawn, rank, this);
      return onAgent(shared().deploy(rank, address(rank), actor).map(address(rank)));
    }
    agent.loops().avoidBlockedLoops();
    return new SupervisedActor(agent, spawn, rank, this).deploy();
  }

  /** Deploys the verticle of a key in its turn, unless it is stopped before that. */
  private Future<String> deployInTurn(int rank) {
    return states.status(rank) == Status.INITIALIZING
        ? spawn.keys().inTurn(rank, () -> deploy(rank))
        : Future.failedFuture(new CancellationException());
  }

  private void onDeployed(List<Batch.Outcome<String>> outcomes) {
    Ranks.Builder running = Ranks.builder();
    Ranks.Builder unwanted = Ranks.builder();
    List<Batch.Outcome<Void>> cancelled = new ArrayList<>();
    for (Batch.Outcome<String> outcome : outcomes) {
      int rank = outcome.rank();
      if (states.status(rank).isTerminated()) {
        // The actor was killed before it started, so it was assigned to its event loop after it had
        // terminated.
        loops.release(Ranks.of(rank));
      }
      if (outcome.failure() instanceof CancellationException
          && spawn.hasKeys()
          && states.status(rank) == Status.STOPPING) {
        cancelled.add(new Batch.Outcome<>(rank, null, null));
        continue;
      }
      if (outcome.failure() != null) {
        onFailedStart(rank, outcome.failure());
        continue;
      }
      deployments[rank - first] = outcome.value();
      if (states.status(rank) != Status.INITIALIZING) {
        unwanted.add(rank);
        continue;
      }
      Future<?> healthy = endpoints.ready(rank, !spawn.staysAvailable());
      Future<?> ready = inherited.isComplete() ? healthy : Future.all(healthy, inherited);
      if (ready.succeeded() || startedAhead) {
        running.add(rank);
      }
      if (!ready.succeeded()) {
        ready.onComplete(done -> onAgent(() -> onReady(rank, done.cause())));
      }
    }
    if (!cancelled.isEmpty()) {
      onUndeployed(cancelled);
    }
    onRunning(running.build());
    undeploy(unwanted.build().minus(drain.ranks()).minus(finishing));
  }

  private void onFailedStart(int rank, Throwable failure) {
    gates.onUndeployed(Ranks.of(rank));
    if (states.status(rank) == Status.STOPPING && closesGates(stopRequests[rank - first].cause)) {
      // The stop has interrupted the start, so it is the real cause.
      markTerminated(Ranks.of(rank), stopRequests[rank - first].stopped());
    } else if (startedAhead || isClosing()) {
      // The whole deployment is being undeployed, and its caller gets the failure.
      markTerminated(Ranks.of(rank), stopped(Ranks.of(rank), Stop.requested("it is undeployed")));
    } else {
      fail(rank, thrown(rank, DetectedBy.START, failure), failure);
    }
  }

  private void onReady(int rank, Throwable failure) {
    if (failure == null) {
      onRunning(Ranks.of(rank));
    } else if (states.status(rank) == Status.INITIALIZING || startedAhead) {
      fail(rank, thrown(rank, DetectedBy.START, failure), failure);
    }
  }

  private void onRunning(Ranks ranks) {
    loops.started(ranks);
    Ranks running = states.move(ranks, Status.RUNNING);
    rooms.onRunning(spawn.request(), running);
    notifyChange(running);
    agent.log().started(spawn, running);
    if (states.isAllRunning() && allRunning.tryComplete()) {
      if ((spawn.startsFirst() && !spawn.staysAvailable()) || spawn.service().isPresent()) {
        agent.loops().watchHolds();
      }
    }
  }

  @Override
  public Optional<Recorder> recorder() {
    return allRunning.future().succeeded() ? Optional.of(endpoints.recorder()) : Optional.empty();
  }

  @Override
  public void onStart(int rank, Context context) {
    loops.assign(rank, context);
  }

  // Failing

  /**
   * Fails an actor that blocks its event loop, and undeploys it once the loop is free. Thread-safe.
   */
  private void onHang(int rank, MeshEvent timeout) {
    gate(rank).close();
    onAgent(
        () -> {
          Ranks hung = Ranks.of(rank);
          if (!states.status(rank).isTerminated()) {
            markTerminated(hung, timeout);
            undeploy(hung);
          }
        });
  }

  @Override
  public EscapeAction escapeAction() {
    return spawn.request().onEscape().orElseGet(() -> agent.settings().get(MeshSettings.ON_ESCAPE));
  }

  @Override
  public void onEscape(int rank, Throwable failure) {
    // Answering the unit ends its span.
    Optional<String> trace = Traces.current();
    boolean byInput = Isolation.isProbablyInput(failure);
    Supplier<Cause> described =
        () -> thrown(rank, DetectedBy.ESCAPE, failure).in(trace).byInput(byInput);
    boolean broken = !Isolation.confine(escapeAction(), spawn.staysAvailable(), failure);
    if (broken && !spawn.staysAvailable()) {
      gate(rank).close();
    }
    endpoints.recorder().uncaught(failure);
    if (broken) {
      // Thousands may throw in one turn of this event loop, but the agent takes a few at a time.
      Runnable report = () -> fail(rank, described.get(), failure);
      boolean isFirst = queuedFailures.putIfAbsent(rank, report) == null;
      agent.queue().addFailure(rank, isFirst ? () -> reportQueuedFailure(rank) : report);
      return;
    }
    Cause cause = described.get();
    String name = spawn.name(Ranks.of(rank));
    if (!gate(rank).isOpen()) {
      agent.log().threwAfterStop(spawn, rank, cause, failure);
      onAgent(() -> checkFatal(name, failure));
      return;
    }
    agent.log().threw(spawn, rank, cause, failure);
    onAgent(
        () -> {
          checkFatal(name, failure);
          escapes().add(rank, cause);
        });
  }

  private void reportQueuedFailure(int rank) {
    Runnable report = queuedFailures.remove(rank);
    if (report != null) {
      report.run();
    }
  }

  @Override
  public void onHandled(int rank, Cause cause) {
    onAgent(() -> escapes().add(rank, cause));
  }

  @Override
  public void onEntityFailed(int rank, Cause cause, Throwable thrown) {
    onAgent(
        () -> {
          checkFatal(spawn.name(Ranks.of(rank)), thrown);
          escapes().publish(rank, cause);
        });
  }

  /** Created at its first use, because each restart is a spawn. */
  private EscapeReporter escapes() {
    if (escapes == null) {
      escapes = new EscapeReporter(agent, spawn);
    }
    return escapes;
  }

  private void onListenFailure(int rank, Throwable failure) {
    agent.log().warn("listen", spawn, Ranks.of(rank), ": listen() failed: " + failure);
    onAgent(() -> escapes().add(rank, thrown(rank, DetectedBy.ESCAPE, failure)));
  }

  void onReportedFailure(int rank, Throwable failure, boolean byInput) {
    if (startedAhead && shared().failStart(rank, address(rank), failure)) {
      return;
    }
    fail(rank, thrown(rank, DetectedBy.SELF, failure).byInput(byInput), failure);
  }

  private Cause thrown(int rank, DetectedBy learned, Throwable failure) {
    return Cause.thrown(learned, failure).masked(secrets(rank));
  }

  @Override
  public Secrets secrets(int rank) {
    return spawn.hasKeys() ? spawn.keys().entry(rank).secrets() : secrets;
  }

  /** Reports errors that make the JVM unreliable, whether or not they fail the actor. */
  private void checkFatal(String actor, Throwable thrown) {
    if (thrown instanceof OutOfMemoryError || thrown instanceof InternalError) {
      agent.fatalError().tryComplete(actor + " threw " + Cause.ExceptionInfo.of(thrown));
    }
  }

  /**
   * Fails a live actor. The failure is reported before it is logged and the actor is undeployed.
   */
  private void fail(int rank, Cause cause, Throwable failure) {
    Ranks failed = Ranks.of(rank);
    Subject subject = spawn.subject(failed);
    Status before = states.status(rank);
    checkFatal(subject.name(), failure);
    if (before.isTerminated()) {
      if (cause.learned() == DetectedBy.ESCAPE) {
        agent.log().threwAfterStop(spawn, rank, cause, failure);
      } else {
        LOG.debug("{} failed after it had stopped: {}", subject.name(), cause.message());
      }
      return;
    }
    MeshEvent event = MeshEvent.ended(subject, Status.FAILED, cause, Instant.now());
    if (survives(rank, cause)) {
      onBroken(rank, event, failure);
      return;
    }
    markTerminated(failed, event);
    // Its stop deadline has begun, so it does not wait behind the other failures.
    agent
        .context()
        .runOnContext(
            turn -> {
              agent.log().failed(spawn, rank, cause, failure);
              undeploy(failed);
            });
  }

  // Stopping

  /**
   * Stops the live actors among {@code ranks}. They may finish their requests first, and time out
   * at the deadline.
   *
   * @param withOpenAsks the ranks with unanswered asks
   */
  void stop(Ranks ranks, Stop requested, Ranks withOpenAsks) {
    if (isClosing()) {
      notifyChange(states.writeOff(live(ranks), stopped(ranks, requested.cause())));
      return;
    }
    // The stop would hide a failure that waits for its turn, which terminates its rank anyway.
    if (spawn.staysAvailable()) {
      ranks.stream().forEach(this::reportQueuedFailure);
    }
    Ranks failing = Ranks.of(ranks.stream().filter(queuedFailures::containsKey).toArray());
    Stop stop =
        spawn
            .service()
            .flatMap(OptionTable.STOP_TIMEOUT::of)
            .map(requested::forRequests)
            .orElse(requested);
    Ranks live = live(ranks).minus(failing);
    Ranks deployed = deployed(ranks);
    if (deployed.isEmpty()) {
      return;
    }
    Ranks moved = states.move(live, Status.STOPPING);
    recordStopCause(moved, stop.cause());
    notifyChange(moved);
    if (closesGates(stop.cause())) {
      live.stream().forEach(rank -> gate(rank).close());
    } else {
      moved.stream().forEach(rank -> gate(rank).beginStop());
    }
    answering = answering.union(moved.intersect(withOpenAsks));
    endpoints.stopProbes(moved);
    if (stop.forAnswers().toMillis() > 0) {
      drain.begin(moved, stop.forConnections());
    }
    if (stop.kind() == Stop.Kind.PACED) {
      paced = paced.union(moved);
      pacedStop = stop;
      onDrained(moved);
      after(stop.forAnswers(), () -> limitDrain(moved, System.nanoTime()));
      return;
    }
    onDrained(moved);
    if (stop.kind() == Stop.Kind.LAST) {
      stopWaiting(live.intersect(paced));
    }
    if (stop.forAnswers().toMillis() < 1) {
      stopWaiting(live);
    } else {
      after(stop.forAnswers(), () -> stopWaiting(live));
    }
    after(stop.deadline(), () -> onStopDeadline(deployed, stop));
  }

  /**
   * Ends the drains of a paced stop. It waits for the calls that had arrived by {@code limit}, but
   * not for later ones, because a chain of calls may have no end.
   */
  private void limitDrain(Ranks ranks, long limit) {
    Ranks working =
        listener
            .withAsksFrom(this, ranks, limit)
            .union(drain.withRequestsFrom(ranks, limit))
            .union(withStoppingParts(ranks));
    stopWaiting(ranks.minus(working));
    if (!working.isEmpty()) {
      after(DRAIN_CHECKS, () -> limitDrain(live(working), limit));
    }
  }

  /** Times out those of the undeploying {@code ranks} that are stuck after {@code delay}. */
  private void limitStop(Ranks ranks, Duration delay) {
    if (live(ranks).isEmpty()) {
      return;
    }
    after(
        delay,
        () -> {
          Duration left =
              pacedStop.deadline().minusNanos(System.nanoTime() - agent.lastPacedStop().get());
          if (left.isNegative()) {
            Ranks working = withStoppingParts(ranks);
            onStopDeadline(ranks.minus(working), pacedStop);
            limitStop(working, pacedStop.deadline());
          } else {
            limitStop(ranks, left);
          }
        });
  }

  private Ranks withStoppingParts(Ranks ranks) {
    return Ranks.of(ranks.stream().filter(rank -> gate(rank).hasStoppingParts()).toArray());
  }

  /**
   * Whether a stop must block all work immediately. An unrequested stop means that the lease or the
   * host is lost, so a successor may soon start.
   */
  private static boolean closesGates(Cause stop) {
    return stop.learned() != DetectedBy.REQUEST;
  }

  /** Takes the consumers and servers out of service; the actors run until they are stopped. */
  void withdraw() {
    Duration limit =
        spawn
            .service()
            .flatMap(OptionTable.STOP_TIMEOUT::of)
            .orElseGet(() -> agent.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT));
    endpoints.withdraw();
    drain.withdraw(live(current), limit);
  }

  /** Terminates the running ranks among these immediately, and begins to undeploy them. */
  void kill(Ranks ranks, Cause cause) {
    Ranks live = live(ranks);
    if (!live.isEmpty()) {
      recordStopCause(live, cause);
      markTerminated(
          live, MeshEvent.ended(spawn.subject(live), Status.STOPPED, cause, Instant.now()));
      undeploy(live);
      gates.force(live);
    }
  }

  boolean isAnswering() {
    return !answering.isEmpty();
  }

  Ranks answering() {
    return answering;
  }

  /** Undeploys the stopping actors that are drained and no longer in {@code withOpenAsks}. */
  void onAnswers(Ranks withOpenAsks) {
    Ranks answered = answering.minus(withOpenAsks);
    answering = answering.minus(answered);
    onDrained(answered);
  }

  /** Undeploys those of the stopping {@code ranks} that have no work left. */
  private void onDrained(Ranks ranks) {
    Ranks idle = ranks.minus(busy());
    for (int rank : idle.stream().toArray()) {
      Future<?> finished = gate(rank).finishDrain();
      if (!finished.isComplete()) {
        finishing = finishing.union(Ranks.of(rank));
        finished.onComplete(done -> onAgent(() -> onFinished(rank)));
      }
    }
    undeploy(idle.minus(finishing));
  }

  private void onFinished(int rank) {
    if (finishing.contains(rank)) {
      finishing = finishing.minus(Ranks.of(rank));
      onDrained(Ranks.of(rank));
    }
  }

  /** An instance that has been replaced on this proc leaves its calls to its successor. */
  @Override
  public Optional<DrainingInbox> drainingInbox(int rank) {
    boolean draining =
        states.status(rank) == Status.STOPPING
            && (answering.contains(rank)
                || finishing.contains(rank)
                || drain.ranks().contains(rank));
    if (!draining || !current.contains(rank) || !gate(rank).isOpen()) {
      return Optional.empty();
    }
    answering = answering.union(Ranks.of(rank));
    return Optional.of(listener.onSelfCall(rank));
  }

  /** The stopping ranks that have not finished their requests. */
  private Ranks busy() {
    return answering.union(finishing).union(drain.ranks());
  }

  private void stopWaiting(Ranks ranks) {
    ranks.stream().forEach(rank -> gate(rank).lifecycle().closeInbox());
    Ranks overdue = busy().intersect(ranks);
    int interrupted = drain.inFlight(overdue);
    if (interrupted > 0) {
      String text = Vocabulary.interrupted(interrupted);
      warnOfDeadline("interrupted", overdue, ": " + text + " by the deadline of its stop");
      recordStopCause(
          overdue, stopRequests[overdue.first() - first].cause.interrupting(interrupted));
    }
    if (interrupted == 0 && failsOver() && answering.intersects(overdue)) {
      warnOfDeadline(
          "interrupted",
          answering.intersect(overdue),
          ": its open calls were interrupted by the deadline of its stop");
    }
    drain.cancel(overdue);
    answering = answering.minus(overdue);
    finishing = finishing.minus(overdue);
    undeploy(overdue);
  }

  private void warnOfDeadline(String kind, Ranks ranks, String text) {
    String remedy = "; raise %s to give it more time".formatted(MeshSettings.ACTOR_STOP_TIMEOUT);
    agent.log().warn(kind, spawn, ranks, failsOver() ? text + remedy : text);
  }

  private boolean failsOver() {
    return spawn.request().tenure().isPresent();
  }

  private void after(Duration delay, Runnable task) {
    timers.add(agent.vertx().setTimer(Math.max(1, delay.toMillis()), fired -> task.run()));
  }

  /** Records the cause of the stop of {@code ranks}. */
  private void recordStopCause(Ranks ranks, Cause cause) {
    if (stopRequests.length == 0) {
      stopRequests = new StopRequest[deployments.length];
    }
    StopRequest order = new StopRequest(spawn.subject(ranks), cause);
    ranks.stream().forEach(rank -> stopRequests[rank - first] = order);
  }

  /**
   * Times out the ranks that have not stopped. If another actor blocks a rank's event loop, the
   * cause names that actor.
   */
  private void onStopDeadline(Ranks stoppingRanks, Stop stop) {
    String timeoutMessage =
        "did not stop within %s ms (%s)"
            .formatted(stop.deadline().toMillis(), stop.cause().message());
    loops
        .blockers(live(stoppingRanks))
        .forEach(
            (blocker, ranks) -> {
              String message = blocker.isEmpty() ? timeoutMessage : timeoutMessage + ": " + blocker;
              Cause cause = Cause.of(stop.cause().learned(), message);
              warnOfDeadline("stop timeout", ranks, " " + message);
              markTerminated(
                  ranks,
                  MeshEvent.ended(spawn.subject(ranks), Status.TIMEOUT, cause, Instant.now()));
            });
    gates.expire(stoppingRanks);
    if (stop.kind() == Stop.Kind.LAST) {
      gates.abandonCancelledWork();
    }
  }

  private void undeploy(Ranks ranks) {
    if (spawn.hasKeys()) {
      spawn.keys().cancel(ranks);
    }
    if (ranks.intersects(paced)) {
      limitStop(ranks.intersect(paced), pacedStop.deadline());
    }
    endpoints.beforeUndeploy(ranks);
    disconnect(ranks.intersect(gates.unreleased()));
    Ranks.Builder deployed = Ranks.builder();
    ranks.stream()
        .filter(rank -> deployments[rank - first] != null)
        .forEach(
            rank -> {
              undeployRequested[rank - first] = true;
              deployed.add(rank);
            });
    Batch.<Void>run(agent, deployed.build(), this::undeployOne, this::onUndeployed);
  }

  private Future<Void> undeployOne(int rank) {
    String id = deployments[rank - first];
    return spawn.staysAvailable()
        ? onAgent(shared().undeploy(rank, id).<Void>mapEmpty())
        : agent.vertx().undeploy(id);
  }

  /** Takes terminated actors out of service, which Vert.x would do only after their stop(). */
  private void disconnect(Ranks terminated) {
    drain.withdrawConsumers(terminated);
    for (int rank : terminated.stream().toArray()) {
      Gate gate = gate(rank);
      gate.closeServers();
      if (deployments[rank - first] == null && !gate.lifecycle().awaitsStart()) {
        gate.stopWaiting();
      }
    }
  }

  private void onUndeployed(List<Batch.Outcome<Void>> outcomes) {
    Map<StopRequest, Ranks.Builder> stopped = new HashMap<>();
    Ranks.Builder undeployed = Ranks.builder();
    for (Batch.Outcome<Void> outcome : outcomes) {
      int rank = outcome.rank();
      if (paced.contains(rank) && states.status(rank) == Status.STOPPING) {
        agent.lastPacedStop().set(System.nanoTime());
      }
      if (outcome.failure() == null) {
        undeployed.add(rank);
      } else {
        awaitUndeployment(rank);
      }
      if (states.status(rank).isTerminated()) {
        LOG.debug("{}[{}] is undeployed", spawn.request().mesh(), rank, outcome.failure());
      } else if (outcome.failure() == null || isUndeployedAlready(outcome.failure())) {
        stopped.computeIfAbsent(stopRequests[rank - first], order -> Ranks.builder()).add(rank);
      } else {
        failStop(rank, outcome.failure());
      }
    }
    gates.onUndeployed(undeployed.build());
    stopped.forEach((order, ranks) -> markTerminated(ranks.build(), order.stopped()));
  }

  /** Waits for an undeployment that has failed, or that the agent did not begin. */
  private void awaitUndeployment(int rank) {
    gate(rank)
        .contextClosed()
        .onComplete(closed -> onAgent(() -> gates.onUndeployed(Ranks.of(rank))));
  }

  /** Recognizes the errors that Vert.x reports if the verticle has already undeployed itself. */
  private static boolean isUndeployedAlready(Throwable failure) {
    return failure instanceof IllegalStateException
        && UNDEPLOYED_ALREADY.contains(String.valueOf(failure.getMessage()));
  }

  @Override
  public void onStop(int rank) {
    loops.stopping(rank);
  }

  /**
   * Detects an actor that undeploys itself. The agent's own undeployments complete through their
   * batch.
   */
  @Override
  public void onStopCalled(int rank, Future<?> stopped) {
    if (!undeployRequested[rank - first]) {
      onAgent(() -> undeployedItself(rank, stopped));
    }
  }

  private void undeployedItself(int rank, Future<?> stopped) {
    Ranks self = states.move(Ranks.of(rank), Status.STOPPING);
    if (!self.isEmpty()) {
      String reason = spawn.staysAvailable() ? "it was undeployed" : "it undeployed itself";
      recordStopCause(self, Cause.of(DetectedBy.SELF, reason));
      notifyChange(self);
      stopped.onSuccess(
          done -> onAgent(() -> markTerminated(self, stopRequests[rank - first].stopped())));
    }
    stopped.onFailure(failure -> onAgent(() -> failStop(rank, failure)));
    awaitUndeployment(rank);
  }

  private void failStop(int rank, Throwable failure) {
    Cause cause = thrown(rank, DetectedBy.REQUEST, failure);
    fail(rank, cause.says("its stop failed: " + cause.message()), failure);
  }

  private void onAgent(Runnable task) {
    agent.queue().add(task);
  }

  private <T> Future<T> onAgent(Future<T> outcome) {
    return Contexts.future(agent.context(), outcome::onComplete);
  }

  // Actors that stay available

  private SharedDeployment shared() {
    return spawn.type().deployment().orElseThrow();
  }

  /** Whether Vert.x is undeploying these actors, so that the agent leaves them alone. */
  boolean isClosing() {
    return spawn.staysAvailable() && shared().isClosing();
  }

  /**
   * Whether an actor keeps serving after a failure, which is neither that of a successor's start
   * nor that of a stop.
   */
  private boolean survives(int rank, Cause failure) {
    boolean starting =
        states.status(rank) == Status.INITIALIZING || failure.learned() == DetectedBy.START;
    return spawn.staysAvailable()
        && (startedAhead || !starting)
        && failure.learned() != DetectedBy.REQUEST;
  }

  /** Has the controller replace an actor that keeps serving. Its further failures are warnings. */
  private void onBroken(int rank, MeshEvent event, Throwable failure) {
    if (states.status(rank) == Status.STOPPING || broken().contains(rank)) {
      agent.log().threw(spawn, rank, event.cause(), failure);
      escapes().add(rank, event.cause());
    } else {
      shared().requireController();
      notifyChange(states.writeOff(Ranks.of(rank), event));
      agent.log().failed(spawn, rank, event.cause(), failure);
    }
  }

  /** The ranks that are reported as terminated, but serve until their successors run. */
  Ranks broken() {
    return states.writtenOffAndServing();
  }

  // Reporting

  private MeshEvent stopped(Ranks ranks, Cause cause) {
    return MeshEvent.ended(spawn.subject(ranks), Status.STOPPED, cause, Instant.now());
  }

  private void markTerminated(Ranks ranks, MeshEvent event) {
    Ranks ended = states.terminate(ranks, event);
    gates.close(ended);
    endpoints.onTerminated(ended, current);
    Future<?> portsSettled = rooms.onTerminated(spawn.request(), ended);
    if (!portsSettled.isComplete()) {
      gates.holdUntil(ended, portsSettled);
    }
    loops.release(ended);
    drain.cancel(ended);
    endpoints.stopProbes(ended);
    answering = answering.minus(ended);
    finishing = finishing.minus(ended);
    cancelTimersIfDone();
    if (!ended.isEmpty()) {
      notifyChange(ended);
      listener.onEnd(this, ended, event);
      if (!event.isFailure()) {
        agent.log().stopped(spawn, ended, event.cause());
      }
      if (!allRunning.future().isComplete()) {
        allRunning.fail(
            ErrorCode.FAILED.because(
                spawn.name(ended) + " did not start: " + event.cause().message()));
      }
    }
  }

  private void onReleased(Ranks released) {
    cancelTimersIfDone();
    listener.onReleased(this, spawn.startsFirst() ? Ranks.none() : released.intersect(current));
  }

  private void cancelTimersIfDone() {
    if (isAllReleased()) {
      timers.forEach(agent.vertx()::cancelTimer);
      timers.clear();
    }
  }

  private void notifyChange(Ranks changed) {
    if (!changed.isEmpty()) {
      listener.onChange(changed.intersect(current));
    }
  }
}
