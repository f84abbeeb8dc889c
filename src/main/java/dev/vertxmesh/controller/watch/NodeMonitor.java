package dev.vertxmesh.controller.watch;

import dev.vertxmesh.controller.member.MemberObserver;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects that nodes of the cluster have terminated. */
final class NodeMonitor {

  private static final Logger LOG = LoggerFactory.getLogger(NodeMonitor.class);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MemberObserver observer;
  private final LocalHealthMonitor health;
  private final Poller poller;
  private final LostNodes lost;
  private final Listener listener;
  private final ControllerContext scope;

  private final Members membership;
  private final Departures departures;
  private final Registration watch;
  private final Registration quorumWatch;
  private boolean hadQuorum = true;

  /** Since when an owner has missed each node, while it may be cut off itself. */
  private final Map<String, Duration> missedSince = new HashMap<>();

  interface Listener {

    void onNodeLeft(String node);

    /** The members of the cluster, or its quorum, have changed. */
    void onClusterChanged();
  }

  /**
   * Decides whether a node that left the cluster has terminated. If this node was frozen or
   * partitioned, or more than half of the others leave at once, a node counts as terminated only if
   * it then fails to answer a probe.
   */
  static final class Departures {

    private final Set<String> suspects = new LinkedHashSet<>();
    private Set<String> members;

    public Departures(Set<String> members) {
      this.members = Set.copyOf(members);
    }

    /**
     * Applies a membership change.
     *
     * @return the nodes that have terminated
     */
    public Set<String> update(Set<String> present, boolean trusted) {
      Set<String> gone = new TreeSet<>(members);
      gone.removeAll(present);
      int others = members.size() - 1;
      members = Set.copyOf(present);
      suspects.removeAll(present);
      if (trusted && (gone.size() == 1 || 2 * gone.size() <= others)) {
        return gone;
      }
      suspects.addAll(gone);
      return Set.of();
    }

    public boolean areAnyMissingFrom(Set<String> present) {
      return !present.containsAll(members);
    }

    /** Whether at least as many nodes are suspect as are present. */
    public boolean isMinority() {
      return suspects.size() >= members.size();
    }

    /** Marks a node as suspect: it is missing, but was not seen to leave. */
    public void markSuspect(String node) {
      suspects.add(node);
    }

    /** The suspect nodes to probe now; none until this node is healthy again. */
    public Set<String> toAsk(boolean trusted) {
      return trusted ? new LinkedHashSet<>(suspects) : Set.of();
    }

    /**
     * Records that a node did not answer its probe.
     *
     * @return whether the node counts as terminated; false if it has rejoined, or if this node is
     *     not healthy
     */
    public boolean unanswered(String node, boolean trusted) {
      return trusted && suspects.remove(node);
    }
  }

  NodeMonitor(
      MeshView mesh,
      PlanLoop loop,
      MemberObserver observer,
      LocalHealthMonitor health,
      Poller poller,
      LostNodes lost,
      Listener listener) {
    this.mesh = mesh;
    this.loop = loop;
    this.observer = observer;
    this.health = health;
    this.poller = poller;
    this.lost = lost;
    this.listener = listener;
    this.scope = mesh.scope();
    this.membership = scope.registry().membership();
    this.departures = new Departures(Set.copyOf(membership.nodes()));
    this.watch = membership.watch(this::onChange);
    this.quorumWatch = scope.resident() ? scope.node().quorum().watch(this::review) : () -> {};
  }

  /**
   * Reacts to a change of the cluster: hosts may have returned or been fenced, or this host may
   * have regained its quorum.
   */
  private void review() {
    if (mesh.phase() == Phase.ENDED) {
      return;
    }
    boolean hasQuorum = mesh.noQuorum().isEmpty();
    lost.review();
    if (hasQuorum && !hadQuorum) {
      poller.pollNow(address -> true);
    }
    hadQuorum = hasQuorum;
    listener.onClusterChanged();
    loop.run();
  }

  /**
   * Reviews the nodes in each polling round. This also finds nodes that left before the mesh
   * learned that it uses them.
   */
  void onRound() {
    lost.review();
    lost.used()
        .filter(node -> !lost.nodes().contains(node) && !membership.isPresent(node))
        .forEach(departures::markSuspect);
    probeSuspects();
  }

  private void onChange(MembershipChange change) {
    if (change.kind() != MembershipChange.Kind.LEFT) {
      // The leases on a node that is back must be renewed soon.
      poller.retryAll();
    }
    if (change.kind() == MembershipChange.Kind.MERGED) {
      health.merged();
    }
    Set<String> present;
    try {
      present = Set.copyOf(membership.nodes());
    } catch (IllegalStateException left) {
      LOG.debug("{}: this node has left the cluster", scope.mesh(), left);
      return;
    }
    if (change.kind() == MembershipChange.Kind.LEFT
        && Members.isAttached(change.node())
        && health.maySeeDepartures()) {
      listener.onNodeLeft(change.node());
    }
    // An owner has no quorum that would tell it that it is the one that is cut off.
    boolean doubts =
        isOwnedWithLease() && departures.areAnyMissingFrom(present) && poller.hasSilentAgent();
    departures.update(present, health.maySeeDepartures() && !doubts).forEach(listener::onNodeLeft);
    if (missedSince.keySet().removeAll(present)) {
      poller.pollNow(address -> true);
    }
    probeSuspects();
    if (!Members.isAttached(change.node())) {
      observer.onMembership();
      review();
    }
  }

  /** Asks the agents of nodes that left while this node was not healthy, once it has recovered. */
  private void probeSuspects() {
    for (String node : departures.toAsk(health.maySeeDepartures())) {
      membersOn(node)
          .findFirst()
          .map(one -> one.host().isEmpty() ? scope.addressOf(one) : Addresses.host(one.host()))
          .ifPresentOrElse(
              agent ->
                  scope
                      .probe(agent, scope.stateTimeout())
                      .onComplete(answer -> checkWhoAnswered(node), failure -> onUnanswered(node)),
              () -> onUnanswered(node));
    }
  }

  private Stream<Member> membersOn(String node) {
    return mesh.members(observer.targets()).filter(member -> member.node().equals(node));
  }

  /**
   * Checks that the answer came from the suspect node. A host or an external proc on another node
   * may have taken over its name and address.
   */
  private void checkWhoAnswered(String node) {
    membersOn(node)
        .findAny()
        .map(this::registeredNode)
        .orElseGet(() -> Future.succeededFuture(Optional.empty()))
        .onSuccess(
            found ->
                found
                    .filter(other -> !Members.memberOf(other).equals(Members.memberOf(node)))
                    .ifPresent(successor -> onUnanswered(node)));
  }

  private Future<Optional<String>> registeredNode(Member member) {
    return member.host().isEmpty()
        ? scope.registry().procs().get(member.name()).map(found -> found.map(ProcRecord::node))
        : scope.registry().hosts().get(member.host()).map(found -> found.map(HostRecord::node));
  }

  private boolean isOwnedWithLease() {
    return !scope.resident() && !scope.lease().isZero();
  }

  private void onUnanswered(String node) {
    if (!isOwnedWithLease()) {
      conclude(node);
      return;
    }
    missedSince.putIfAbsent(node, scope.now());
    // Members are removed one by one. This call returns once all that remain have answered.
    scope
        .registry()
        .nodes()
        .onComplete(
            settled -> {
              if (mesh.phase() != Phase.ENDED && !isCutOff(node)) {
                conclude(node);
              }
            });
  }

  /**
   * Whether this owner has lost at least half of the cluster, and may return before the leases on
   * {@code node} expire. Its ranks then count as unreachable, because a failure would be final.
   */
  private boolean isCutOff(String node) {
    Duration missed = scope.now().minus(missedSince.getOrDefault(node, scope.now()));
    return departures.isMinority() && missed.compareTo(scope.lease()) < 0;
  }

  private void conclude(String node) {
    if (departures.unanswered(node, health.maySeeDepartures())) {
      Duration since = missedSince.remove(node);
      if (since != null && lost.used().anyMatch(node::equals)) {
        lost.add(node, since);
      }
      listener.onNodeLeft(node);
    }
  }

  void close() {
    watch.close();
    quorumWatch.close();
  }
}
