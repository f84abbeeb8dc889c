package dev.vertxmesh.runtime.quorum;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Decides which cluster a host belongs to: it founds one, joins one, or changes to another. */
final class ClusterFormation {

  private final Voter self;
  private final SeatRules rules;
  private final int initialHosts;
  private final FailureDetector peers;
  private final LocalRoster roster;
  private final HostLease lease;
  private final NodeList nodes;
  private Runnable onSeparated = () -> {};

  /** Founding a cluster requires {@code initialHosts} hosts that have no roster. */
  ClusterFormation(
      Voter self,
      SeatRules rules,
      int initialHosts,
      FailureDetector peers,
      LocalRoster roster,
      HostLease lease,
      NodeList nodes) {
    this.self = self;
    this.rules = rules;
    this.initialHosts = initialHosts;
    this.peers = peers;
    this.roster = roster;
    this.lease = lease;
    this.nodes = nodes;
  }

  /** Sets what happens when this host changes its cluster, or that has continued without it. */
  void onSeparated(Runnable action) {
    onSeparated = action;
  }

  /** Founds a cluster if no member has a roster, and this host has started first. */
  void formCluster() {
    if (!roster.isExpected()) {
      founders().ifPresent(founders -> roster.adopt(Roster.foundedBy(self, founders)));
    }
  }

  /** Whether this host may change the voter list. */
  boolean mayChange(Roster current) {
    return rules.mayChange(current, () -> founders().isPresent());
  }

  /** All hosts, if they know the same as this one, and this one has started first. */
  private Optional<List<Voter>> founders() {
    List<Peer> others = peers.candidates();
    List<Voter> founders = new ArrayList<>(List.of(self));
    others.stream()
        .filter(peer -> peer.digest.equals(roster.digest()))
        .forEach(peer -> peer.answeredSince(peers.recently()).ifPresent(founders::add));
    founders.sort(Comparator.comparing(Voter::startedAt).thenComparing(Voter::node));
    boolean mayFound =
        founders.size() > others.size()
            && founders.size() >= initialHosts
            && founders.get(0).equals(self)
            && (!nodes.isExpected() || nodes.areAllPresent());
    return mayFound ? Optional.of(founders) : Optional.empty();
  }

  /** Handles the roster of another host, which may belong to another cluster. */
  void learn(Roster theirs, boolean theyHaveQuorum) {
    if (!roster.isLeaving() && expels(theirs)) {
      onSeparated.run();
    }
    if (roster.merge(theirs)) {
      return;
    }
    Optional<Roster> ours = roster.get();
    if (ours.isEmpty() || yields(ours.get(), theirs, theyHaveQuorum)) {
      // A host that is cut off from its majority cannot know who the other voters are by now.
      roster.replace(theirs, ours.filter(old -> lease.holds() || isAlone(old)).isPresent());
      lease.onClusterChanged();
      onSeparated.run();
    }
  }

  /** Whether {@code theirs} shows that the cluster has continued without this host. */
  private boolean expels(Roster theirs) {
    return roster
        .get()
        .filter(ours -> ours.founder().equals(theirs.founder()))
        .map(theirs::merge)
        .filter(merged -> merged.isDead(self.node()) || !merged.isListed(self.node()))
        .isPresent();
  }

  /**
   * Whether this host leaves its cluster for one that was founded separately. The older cluster
   * normally wins. However, a working cluster of several hosts wins over one without quorum, so
   * that an obsolete disk cannot take its quorum away.
   */
  private boolean yields(Roster ours, Roster theirs, boolean theyHaveQuorum) {
    if (theirs.isOlderThan(ours)) {
      return isAlone(ours) || (lease.holds() ? theyHaveQuorum : lease.isFenced());
    }
    return theyHaveQuorum && theirs.newest().voters().size() > 1 && lease.isFenced();
  }

  private boolean isAlone(Roster ours) {
    return ours.listed().stream().map(Voter::seat).allMatch(self.seat()::equals);
  }
}
