package dev.vertxmesh.controller.watch;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.member.MeshMembers;
import dev.vertxmesh.controller.member.MeshParts;
import dev.vertxmesh.controller.member.PollRequest;
import dev.vertxmesh.controller.member.ReportReader;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.MeshState.LeaseStatus;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/**
 * Watches the agents and the nodes of one mesh, and forwards the observations to the controller.
 */
public final class MeshWatch implements Poller.Listener, NodeMonitor.Listener {

  /**
   * With more different slots or restarting ranks than this, a poll checks only a part of the
   * ranks.
   */
  private static final int MAX_POLLED_ENTRIES = 500;

  /** The number of those parts, so each rank is checked in one of so many rounds. */
  private static final int PARTS = 30;

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MeshLifecycle lifecycle;
  private final MeshMembers members;
  private final EventPublisher publisher;
  private final RankEvents events;
  private final ControllerContext scope;
  private final LocalHealthMonitor health;
  private final Poller poller;
  private final LostNodes lost;
  private final Keepalive keepalive;
  private Optional<NodeMonitor> nodes = Optional.empty();
  private boolean suspended;
  private int polledPart;

  public MeshWatch(MeshParts parts, MeshMembers members, LocalHealthMonitor health) {
    this.mesh = parts.mesh();
    this.loop = parts.loop();
    this.lifecycle = parts.lifecycle();
    this.publisher = parts.publisher();
    this.events = parts.events();
    this.members = members;
    this.scope = mesh.scope();
    this.health = health;
    this.poller = new Poller(scope, health, this::polls, this);
    this.lost = new LostNodes(mesh, loop, members.observer(), poller);
    this.keepalive = new Keepalive(scope, publisher.subscribers());
  }

  public Poller poller() {
    return poller;
  }

  public LostNodes lost() {
    return lost;
  }

  /** Returns the time remaining on the agents' leases, and on the keepalive of an owned mesh. */
  public Optional<LeaseStatus> lease() {
    List<LeaseStatus.Left> left = poller.leasesLeft();
    Optional<Duration> expiresIn = keepalive.expiresIn();
    return scope.lease().isZero() || (left.isEmpty() && expiresIn.isEmpty())
        ? Optional.empty()
        : Optional.of(new LeaseStatus(scope.lease(), left, expiresIn));
  }

  public void onSubscribed() {
    keepalive.updateSubscribers();
  }

  // Nodes

  /** Begins to watch the cluster; the polls begin separately. */
  public void start() {
    nodes =
        Optional.of(new NodeMonitor(mesh, loop, members.observer(), health, poller, lost, this));
    health.start();
  }

  /** Begins to renew the keepalive of an owned mesh, which overwrites that of an earlier one. */
  public void keepAlive(Supplier<List<Remnant>> remnants) {
    keepalive.start(remnants);
  }

  /** Called when a plan starts instances. */
  public void onStarts() {
    keepalive.updateRemnants();
  }

  /** Finds the nodes that have left since the predecessor of this controller stored its state. */
  public void catchUp() {
    Stream.concat(lost.used(), publisher.subscribers().all().stream().map(Subscriber::node))
        .filter(id -> !id.isEmpty() && !scope.registry().membership().isPresent(id))
        .distinct()
        .toList()
        .forEach(this::onNodeLeft);
    lost.review();
  }

  @Override
  public void onNodeLeft(String node) {
    publisher.onNodeLeft(node);
    if (lost.used().anyMatch(node::equals)) {
      lost.add(node);
      loop.run();
    }
  }

  @Override
  public void onClusterChanged() {
    lifecycle.onClusterChanged();
  }

  // Agents

  /**
   * Whether polling is suspended. Without quorum, the leases must expire for ranks that the other
   * side of the partition may restart.
   */
  private boolean isSuspended() {
    Policy policy = mesh.policy();
    Optional<String> reason =
        policy.relocates() && !policy.startFirst() ? mesh.noQuorum() : Optional.empty();
    if (reason.isPresent() != suspended) {
      suspended = reason.isPresent();
      publisher.logLater(
          Level.WARN,
          reason
              .map(
                  why ->
                      (scope.lease().isZero()
                              ? "suspended: "
                              : "suspended, and its leases expire: ")
                          + why)
              .orElse("no longer suspended"));
    }
    return suspended;
  }

  private List<PollRequest> polls() {
    return isSuspended() ? List.of() : members.observer().polls();
  }

  @Override
  public void onRound(Duration late) {
    polledPart = (polledPart + 1) % PARTS;
    if (!late.isZero()) {
      lost.frozen(late);
    }
    if (mesh.phase() != Phase.STARTING && !mesh.isExhausted()) {
      publisher.heartbeat();
    }
    nodes.ifPresent(NodeMonitor::onRound);
    members.observer().onRound();
    loop.run();
  }

  @Override
  public Ranks omittedRanks(PollRequest request) {
    if (!request.mesh().equals(scope.mesh())) {
      return Ranks.none();
    }
    return mesh.ranks(
            slot ->
                !slot.current().isAlive()
                    && !slot.isChanging()
                    && scope.addressOf(slot.current().member()).equals(request.address()))
        .minus(request.ranks())
        .union(skippedRanks(request));
  }

  /**
   * The ranks that serve, stop or await their restart, and whose turn it is not. Agents repeat each
   * report until it is acknowledged, so a poll of these ranks is only a safeguard. It would repeat
   * the cause of each failure.
   */
  private Ranks skippedRanks(PollRequest request) {
    if (scope.kind() != Policy.Kind.ACTORS
        || !request.mesh().equals(scope.mesh())
        || Math.max(mesh.slots().entries(), mesh.slots().count(SlotState::isRestarting))
            <= MAX_POLLED_ENTRIES) {
      return Ranks.none();
    }
    int size = mesh.assignments().extent().ranks() / PARTS + 1;
    return mesh.ranks(
            slot ->
                maySkip(slot) && scope.addressOf(slot.current().member()).equals(request.address()))
        .minus(Ranks.range(polledPart * size, (polledPart + 1) * size))
        .minus(mesh.assignments().leftovers().ranks(any -> true))
        .minus(mesh.unverified());
  }

  /** A rank that is starting is always polled, because its agent may not know it. */
  private static boolean maySkip(SlotState slot) {
    Status status = slot.current().status();
    return slot.isChanging()
        ? slot.awaitsStart() && status.isTerminated()
        : status == Status.RUNNING || status == Status.STOPPING;
  }

  @Override
  public Consumer<StateReport> reader(PollRequest request) {
    ReportReader.Poll poll =
        new ReportReader.Poll(mesh.assignments(), mesh.terminations(), skippedRanks(request));
    return report -> members.observer().read(report, Optional.of(poll));
  }

  @Override
  public void onUnreachable(PollRequest request, Throwable failure) {
    events.onUnreachable(request.agent(), request.ranks(), servedBy(request), failure);
  }

  @Override
  public void onReachable(PollRequest request) {
    events.onReachable(request.agent(), servedBy(request));
  }

  /** The ranks that are unreachable if the polled agent is. */
  private Ranks servedBy(PollRequest request) {
    return members.shape().places().stream()
        .filter(
            place -> request.determinesReachability() && place.address().equals(request.address()))
        .map(Place::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  @Override
  public void onSuperseded(String why) {
    lifecycle.onSuperseded(why);
  }

  /**
   * Stops watching, because the mesh has terminated. Subscribers are still dropped when their nodes
   * leave.
   */
  public void stop() {
    poller.stop();
    keepalive.stop();
    health.stop();
    lost.close();
  }

  public void close() {
    nodes.ifPresent(NodeMonitor::close);
  }
}
