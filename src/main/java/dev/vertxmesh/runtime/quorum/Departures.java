package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Declares voters without disks dead, so that the others can do without their votes. The death
 * alone does not suffice: the voter may have passed its majority on to hosts that this one does not
 * know. Each rule here excludes that.
 */
public final class Departures {

  private final Voter self;
  private final FailureDetector peers;
  private final LocalRoster roster;
  private final HostLease lease;
  private final NodeList nodes;

  /** When the process of a voter on this machine was first found to have exited, by node. */
  private final Map<String, Duration> exitedAt = new LinkedHashMap<>();

  /** Since when a voter has neither answered nor been in the list of nodes, by node. */
  private final Map<String, Duration> absentSince = new HashMap<>();

  /** Since when the registry has had offered meshes of another cluster, by its id. */
  private final Map<String, Duration> foreignSince = new LinkedHashMap<>();

  /** The nodes on which those meshes had their controllers, by the id of their cluster. */
  private Map<String, List<String>> foreignControllers = Map.of();

  Departures(
      Voter self, FailureDetector peers, LocalRoster roster, HostLease lease, NodeList nodes) {
    this.self = self;
    this.peers = peers;
    this.roster = roster;
    this.lease = lease;
    this.nodes = nodes;
  }

  public void onExited(String node) {
    exitedAt.putIfAbsent(node, peers.now());
  }

  public void onForeignClusters(Map<String, List<String>> controllers) {
    foreignControllers = controllers;
    foreignSince.keySet().retainAll(controllers.keySet());
    controllers.keySet().forEach(id -> foreignSince.putIfAbsent(id, peers.now()));
  }

  boolean awaitsReplies() {
    return !exitedAt.isEmpty();
  }

  void advance() {
    declareExited();
    forgetAbsent();
    absorbForeign();
  }

  /**
   * Declares the voters that have exited within a timeout of their last answer. They cannot have
   * removed this host in that time, so any voter that they have added is a member, and is asked
   * first.
   */
  private void declareExited() {
    Duration earliest = peers.now().minus(self.timeout());
    exitedAt
        .keySet()
        .removeIf(
            node -> isExemptFromVoting(node) || peers.peer(node).answeredSince(earliest).isEmpty());
    exitedAt.keySet().stream()
        .filter(node -> !peers.isMember(node) && allAgreeSince(exitedAt.get(node)))
        .toList()
        .forEach(node -> roster.declare(node, Liveness.CRASHED));
  }

  private boolean allAgreeSince(Duration time) {
    return peers.candidates().stream()
        .allMatch(
            peer -> peer.answeredSince(time).isPresent() && peer.hasAnsweredWith(roster.digest()));
  }

  /**
   * Forgets the voters that the list lacks, but only without quorum: a majority removes them
   * without trusting the list.
   */
  private void forgetAbsent() {
    List<Voter> absent =
        roster.listed(
            node -> !isExemptFromVoting(node) && !(peers.isMember(node) && peers.answers(node)));
    absent.removeIf(voter -> !nodes.isAbsent(voter));
    absentSince.keySet().retainAll(absent.stream().map(Voter::node).toList());
    absent.forEach(voter -> absentSince.putIfAbsent(voter.node(), peers.now()));
    if (!absent.isEmpty() && !lease.holds() && nodes.mayForget()) {
      absent.stream()
          .filter(this::hasFencedItself)
          .forEach(voter -> roster.declare(voter.node(), Liveness.FORGOTTEN));
    }
  }

  /**
   * Whether the voter, should it still run, has had the time to lose its quorum or to read the
   * list.
   */
  private boolean hasFencedItself(Voter voter) {
    Duration wait =
        nodes.mayPredate(voter)
            ? voter.timeout().multipliedBy(NodeList.MAX_LAG_TIMEOUTS)
            : Voter.fencedAfter(voter.timeout());
    Duration since =
        FailureDetector.latest(absentSince.get(voter.node()), peers.peer(voter.node()).votedAt);
    return peers.hasDeparted(voter.node()) && peers.hasPassed(since.plus(wait));
  }

  /**
   * Continues the meshes of clusters that no longer exist. Their records outlive them if the
   * registry has other members.
   */
  private void absorbForeign() {
    Duration wait = Voter.fencedAfter(self.timeout());
    List<String> due = new ArrayList<>(foreignSince.keySet());
    due.removeIf(id -> !peers.hasPassed(foreignSince.get(id).plus(wait)));
    due.removeIf(id -> !hasDissolved(id));
    if (!due.isEmpty() && lease.holds() && allAgreeSince(peers.recently())) {
      roster.absorb(due);
      due.forEach(this::forgetControllers);
    }
  }

  /**
   * Spares the failover a second wait for the nodes of an absorbed cluster. With a list, that wait
   * is needed: the list may have dropped them only now, and they must have the time to read it.
   */
  private void forgetControllers(String id) {
    if (!nodes.isExpected()) {
      foreignControllers.get(id).stream()
          .filter(node -> !peers.isMember(node))
          .forEach(node -> roster.declare(node, Liveness.FORGOTTEN));
    }
  }

  /**
   * Whether the meshes of that cluster may continue here. Without a list, a cluster that this host
   * has left counts too: it has run the same offers beside this one anyway.
   */
  private boolean hasDissolved(String id) {
    return nodes.isExpected()
        ? nodes.areAllPresent()
        : HostLock.isLoopback(self.machine())
            || roster.former().stream().anyMatch(left -> left.clusterIds().contains(id));
  }

  private boolean isExemptFromVoting(String node) {
    return roster.get().orElseThrow().isExemptFromVoting(node);
  }
}
