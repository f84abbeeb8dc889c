package dev.vertxmesh.controller;

import dev.vertxmesh.agent.LocalHealth;
import dev.vertxmesh.agent.LocalHealthMonitor;
import dev.vertxmesh.controller.RankStates.Update;
import dev.vertxmesh.controller.RestartPolicy.Decision;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.registry.Quorum;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.event.Level;

/**
 * A mesh whose name is claimed: what happens to its ranks, what follows from that, and who hears of
 * it. Belongs to the context of its controller.
 */
final class ControlledMesh implements Poller.Listener {

  enum Phase {
    STARTING,
    RUNNING,
    STOPPING,
    ENDED;

    /** As the registry has it, and the log. */
    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  final ControllerContext scope;
  final MeshStrategy strategy;
  final MeshRegistration registration;
  final LocalHealthMonitor health;
  final RankStates states;
  final MeshStrength strength = new MeshStrength();
  final EventPublisher publisher;
  final OwnerNotifier owner;
  final Poller poller;
  final RankStopper stopper;
  final StartupBarrier barrier;
  final Restarter restarter;
  final Roller roller;
  final Resizer resizer;
  final RankFinder finder;
  final Succession succession;

  private final Consumer<String> onSuperseded;
  private final Promise<Void> ended = Promise.promise();
  private Optional<NodeMonitor> nodes = Optional.empty();
  private Phase phase;
  private boolean up;
  private boolean suspended;

  /**
   * Nothing is watched yet.
   *
   * @param phase RUNNING if another controller has spawned the mesh
   * @param onSuperseded gets the reason if a later controller holds it
   */
  ControlledMesh(
      ControllerContext scope,
      MeshStrategy strategy,
      MeshRegistration registration,
      Phase phase,
      Consumer<String> onSuperseded) {
    this.scope = scope;
    this.strategy = strategy;
    this.registration = registration;
    this.phase = phase;
    this.up = phase == Phase.RUNNING;
    this.onSuperseded = onSuperseded;
    this.health =
        new LocalHealthMonitor(
            scope.scheduler(),
            "controller of " + scope.mesh(),
            scope.healthLimits(),
            this::onHealth);
    this.states = new RankStates(strategy.placement().ranks());
    this.publisher = new EventPublisher(scope, health);
    this.owner =
        new OwnerNotifier(scope, health, () -> stop("owner gone", strategy.stopDeadline()));
    this.poller = new Poller(scope, health, this::polls, this);
    this.stopper = new RankStopper(this);
    this.barrier = new StartupBarrier(this);
    this.restarter = new Restarter(this);
    this.roller = new Roller(this);
    this.resizer = new Resizer(this);
    this.finder = new RankFinder(this);
    this.succession = new Succession(this);
  }

  Phase phase() {
    return phase;
  }

  /** Completes once it has ended, and the registry has that. */
  Future<Void> ended() {
    return ended.future();
  }

  void watch() {
    nodes = Optional.of(new NodeMonitor(this));
    measure();
    health.start();
  }

  void onUp() {
    publisher.logPhase(phase.text(), Phase.RUNNING.text(), "all ranks run");
    phase = Phase.RUNNING;
    up = true;
    owner.start();
  }

  // What happens to ranks

  /** In a turn of its own, so that the caller can prepare for the answer. */
  void takeLater(List<Update> updates) {
    if (!updates.isEmpty()) {
      scope.scheduler().execute(() -> take(updates));
    }
  }

  void take(List<Update> updates) {
    boolean changed = false;
    try {
      for (Update update : updates) {
        changed |= take(update);
      }
    } finally {
      if (changed) {
        onChange();
      }
    }
  }

  private boolean take(Update update) {
    Optional<MeshEvent> event = update.state().event();
    if (event.filter(MeshEvent::isWarning).isPresent()) {
      warn(event.get(), states.alive(update.ranks()));
      return false;
    }
    Ranks changed = states.take(update);
    if (changed.isEmpty()) {
      return false;
    }
    update
        .end(() -> strategy.subject(changed.first()), Instant.now())
        .ifPresent(
            end ->
                onEnd(
                    new MeshEvent(scope.mesh(), changed, end)
                        .ofIncarnation(states.latestIncarnation(changed))));
    return true;
  }

  private void warn(MeshEvent event, Ranks alive) {
    if (up && phase != Phase.ENDED && !alive.isEmpty()) {
      MeshEvent warning = new MeshEvent(scope.mesh(), alive, event);
      Notice notice = publisher.publish(warning);
      if (warning.kind() == Kind.THREW) {
        scope.meters().escaped(alive.size());
        owner.send(notice);
      }
      publisher.logLater(Level.WARN, warning.toString());
    }
  }

  /** What follows is decided first, so that the event of the end says it. */
  private void onEnd(MeshEvent end) {
    Decision decision = phase == Phase.RUNNING ? restarter.decide(end) : Decision.NOTHING;
    Ranks coming = end.ranks().intersect(restarter.pending());
    Ranks over = end.ranks().minus(coming);
    if (!coming.isEmpty() && end.cause().learned() != DetectedBy.REQUEST) {
      tell(end.withRanks(coming).followedBy(Next.RESTARTING));
    }
    if (!over.isEmpty()) {
      tell(end.withRanks(over).followedBy(Next.FINAL));
    }
    if (end.isFailure()) {
      scope.meters().failed(end.cause().learned(), end.ranks().size());
    }
    strength.onEnd(end);
    publisher.logEnd(end, states.before(), isStopped());
    restarter.carryOut(decision);
  }

  /** Whether all of it was asked to stop. */
  private boolean isStopped() {
    return publisher.log().stop().isPresent();
  }

  /**
   * Subscribers get the event, and the owner unless it asked for the end; while the whole mesh
   * stops, only failures are events, and before it is up none.
   */
  private void tell(MeshEvent end) {
    if (phase == Phase.ENDED || (isStopped() && !end.isFailure())) {
      return;
    }
    if (!up) {
      publisher.log().record(end, scope.now());
      return;
    }
    Notice notice = publisher.publish(end);
    if (!isStopped() && !strength.isStoppedByOwner(end.ranks())) {
      owner.send(notice);
    }
  }

  /** The registry has the agents of ranks that run again before anybody looks for them there. */
  void announce(Kind kind, Status status, Ranks ranks, String message) {
    if (kind == Kind.RESTARTED || kind == Kind.MOVED) {
      registration.write(Phase.RUNNING);
    }
    if (kind == Kind.GAVE_UP) {
      strength.onGivenUp(ranks);
    }
    String what = kind.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    publisher.logLater(Level.INFO, ranks.named() + ": " + what + ": " + message);
    long life = kind == Kind.MOVED ? states.latestIncarnation(ranks) : 0;
    owner.send(publisher.announce(kind, status, ranks, life, message));
  }

  /** Ranks have another state, have moved, or will not run any more. */
  void onChange() {
    measure();
    succession.changed();
    restarter.onChange();
    stopper.onChange();
    finder.onChange();
    if (phase == Phase.STARTING) {
      barrier.onChange();
    } else {
      endIfOver();
    }
  }

  void measure() {
    scope.meters().ranks(states::count);
    scope.meters().outOfReach(states.unreachable().size());
    scope
        .meters()
        .strength(
            isStopped() ? 0 : strength.desired(states), isStopped() ? 0 : strength.givenUp(states));
  }

  // Whether agents answer

  /**
   * Whether nothing may be started now. The other side of a cut may go on with this mesh, and start
   * its ranks there: those here end with their lease.
   */
  boolean isSuspended() {
    Quorum majority = scope.node().quorum();
    boolean now = scope.resident() && restarter.isEnabled() && !majority.holds();
    if (now != suspended) {
      suspended = now;
      publisher.logLater(
          Level.WARN,
          now
              ? "suspended: " + majority.reason() + "; others may go on with it, so leases run out"
              : "no longer suspended");
    }
    if (now) {
      strategy.outvoted();
    }
    return now;
  }

  private List<Poller.PollRequest> polls() {
    return isSuspended()
        ? List.of()
        : strategy.polls().stream()
            .filter(
                poll -> !states.ranksThat(poll.ranks(), status -> isPolled(poll, status)).isEmpty())
            .toList();
  }

  private static boolean isPolled(Poller.PollRequest poll, Status status) {
    return poll.states()
        ? !status.isTerminated()
        : status == Status.RUNNING || status == Status.STOPPING;
  }

  @Override
  public void onRound(Duration late) {
    if (!late.isZero()) {
      strategy.frozen(late);
    }
    if (phase != Phase.STARTING) {
      publisher.heartbeat();
    }
    nodes.ifPresent(NodeMonitor::askThoseInDoubt);
    restarter.startThoseDue();
  }

  @Override
  public Ranks ended(Poller.PollRequest request) {
    return request.mesh().equals(scope.mesh())
        ? request.ranks().minus(states.alive(request.ranks()))
        : Ranks.none();
  }

  /** While ranks start, an agent that does not know them may not have received its request yet. */
  @Override
  public void onStates(Poller.PollRequest request, StateReport report) {
    if (report.known() || (phase != Phase.STARTING && !restarter.isStarting(request.ranks()))) {
      take(strategy.read(report));
    }
  }

  @Override
  public void onUnreachable(Poller.PollRequest request, Throwable failure) {
    String message = "cannot reach " + request.agent() + ": " + EventBusClient.describe(failure);
    Ranks lost = request.decides() ? states.lose(request.ranks()) : Ranks.none();
    publisher.logLater(Level.WARN, request.ranks().named() + ": " + message);
    if (!lost.isEmpty() && phase != Phase.ENDED) {
      measure();
      publisher.announce(Kind.OUT_OF_REACH, Status.UNKNOWN, lost, message);
    }
  }

  @Override
  public void onReachable(Poller.PollRequest request) {
    if (phase == Phase.ENDED) {
      return;
    }
    Ranks found = request.decides() ? states.find(request.ranks()) : Ranks.none();
    if (!found.isEmpty()) {
      String message = request.agent() + " answers again";
      measure();
      publisher.logLater(Level.INFO, found.named() + ": " + message);
      publisher.announce(Kind.BACK_IN_REACH, Status.RUNNING, found, message);
    }
  }

  @Override
  public void onSuperseded(String why) {
    onSuperseded.accept(why);
  }

  private void onHealth(LocalHealth.Change change, String reason) {
    if (up && phase != Phase.ENDED) {
      boolean degraded = change == LocalHealth.Change.DEGRADED;
      publisher.announce(
          degraded ? Kind.OBSERVER_DEGRADED : Kind.OBSERVER_RECOVERED,
          degraded ? Status.UNKNOWN : Status.RUNNING,
          Ranks.none(),
          reason);
    }
  }

  void onNodeEnded(String node) {
    publisher.nodeEnded(node);
    take(strategy.nodeEnded(node));
  }

  // Its end

  Future<Void> stop(String reason, Duration deadline) {
    return stop(reason, deadline, true, stopper.stop(reason, deadline));
  }

  /**
   * Completes once it has ended. A second stop completes when the first has ended the mesh, or
   * after its own deadline.
   */
  Future<Void> stop(String reason, Duration deadline, boolean byOwner, RankStopper.Method method) {
    if (phase == Phase.ENDED) {
      return Future.succeededFuture();
    }
    if (phase == Phase.STOPPING) {
      return scope.scheduler().within(deadline, "the stop", ended()).otherwiseEmpty();
    }
    poller.discardPending();
    restarter.close();
    announceStop(reason, byOwner);
    measure();
    stopper.giveUpAfter(deadline, this::giveUp);
    registration.write(Phase.STOPPING);
    succession.write();
    stopper.end(strategy.placement().all(), method);
    barrier.fail(ErrorCode.CONFLICT.because("'" + scope.mesh() + "' was stopped: " + reason));
    endIfOver();
    return ended();
  }

  private void announceStop(String reason, boolean byOwner) {
    publisher.logPhase(phase.text(), Phase.STOPPING.text(), reason);
    phase = Phase.STOPPING;
    Notice notice = publisher.announce(Kind.STOPPED, Status.STOPPED, Ranks.none(), reason);
    if (!byOwner) {
      owner.send(notice);
    }
  }

  private void giveUp() {
    String left = states.alive().named() + " did not end in time";
    publisher.logLater(Level.WARN, left + "; their lease ends them");
    end(left);
  }

  /** A later controller has spawned a mesh of this name. */
  void replaced(String why) {
    publisher.logLater(Level.ERROR, "epoch %s: replaced: %s".formatted(scope.epoch(), why));
    announceStop("epoch " + scope.epoch() + " is over: " + why, false);
    end("a newer controller holds the mesh");
  }

  /** Another host goes on with it: whoever waits is to ask there. */
  void leave() {
    phase = Phase.ENDED;
    Throwable elsewhere =
        ErrorCode.STALE_EPOCH.because("another host goes on with mesh " + scope.mesh());
    stopper.refer(elsewhere);
    finder.refer(elsewhere);
  }

  private void endIfOver() {
    if (states.isAllTerminated() && !restarter.isPending()) {
      end("every rank has ended");
    }
  }

  private void end(String message) {
    if (phase == Phase.ENDED) {
      return;
    }
    publisher.logPhase(phase.text(), Phase.ENDED.text(), message);
    publisher.announce(Kind.ENDED, Status.STOPPED, Ranks.none(), message);
    phase = Phase.ENDED;
    stopParts();
    owner.meshEnded();
    Future.join(registration.write(Phase.ENDED), succession.remove())
        .onComplete(done -> ended.tryComplete());
  }

  private void stopParts() {
    poller.stop();
    health.stop();
    stopper.close();
    restarter.close();
    finder.close();
  }

  /** Its controller ends, whether the mesh has ended or not. */
  void close() {
    ended.tryComplete();
    nodes.ifPresent(NodeMonitor::close);
    barrier.close();
    stopParts();
    owner.close();
    scope.meters().close();
    succession.close();
  }
}
