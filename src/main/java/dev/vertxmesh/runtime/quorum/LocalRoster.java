package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The roster that one host has adopted, and which of its voters that host can reach. */
public final class LocalRoster {

  /**
   * A host that has been a voter for this many timeouts before it is lost does not count as
   * flapping.
   */
  private static final int STABLE_TIMEOUTS = 20;

  private static final int MAX_FORMER = 8;

  private final Voter self;
  private final SeatRules rules;
  private final FailureDetector peers;
  private final Duration exitGrace;
  private final List<String> toAbsorb = new ArrayList<>();

  /** The clusters that this host has left, and that may still have a majority without it. */
  private final List<Roster> abandoned = new ArrayList<>();

  /** The last roster of each cluster that this host has left, oldest first. */
  private final List<Roster> former = new ArrayList<>();

  private Optional<Roster> roster = Optional.empty();
  private String digest = "";
  private List<Voter> listed = List.of();

  /** The nodes in the newest list. */
  private Set<String> voters = Set.of();

  private boolean leaving;
  private boolean expected;
  private Runnable onMajorityLost = () -> {};

  /** {@code exitGrace} is how long procs may outlive a host that has crashed. */
  LocalRoster(Voter self, SeatRules rules, FailureDetector peers, Duration exitGrace) {
    this.self = self;
    this.rules = rules;
    this.peers = peers;
    this.exitGrace = exitGrace;
  }

  /** Sets what happens when a list becomes {@linkplain Roster#deserted deserted}. */
  void onMajorityLost(Runnable action) {
    onMajorityLost = action;
  }

  // Changes

  void adopt(Roster learned) {
    Roster next = withAbsorbed(leaving ? learned : learned.with(self.node(), Liveness.ALIVE));
    if (roster.filter(next::equals).isPresent()) {
      return;
    }
    roster.ifPresent(previous -> noteChanges(previous, next));
    if (roster.map(Roster::settled).filter(next.settled()::equals).isEmpty()) {
      // Until now, the dropped lists could confirm any voter. LastVotes finds an earlier bound.
      next.listed().forEach(voter -> peers.peer(voter.node()).votedAt = peers.now());
    }
    next.listed().forEach(voter -> peers.peer(voter.node()).wasListed = true);
    next.facts().forEach(fact -> noteLiveness(peers.peer(fact.node()), fact.liveness()));
    peers.prune(next);
    roster = Optional.of(next);
    digest = next.digest();
    listed = next.listed();
    voters = next.newest().voters().stream().map(Voter::node).collect(Collectors.toSet());
  }

  private Roster withAbsorbed(Roster next) {
    for (Roster old : List.copyOf(abandoned)) {
      if (old.isMajority(Stream.concat(Stream.of(self), next.listed().stream()).toList())) {
        abandoned.remove(old);
        toAbsorb.addAll(old.clusterIds());
      }
    }
    Roster result = next.absorb(toAbsorb);
    toAbsorb.clear();
    return result;
  }

  private void noteChanges(Roster previous, Roster next) {
    if (!previous.deserted().containsAll(next.deserted())) {
      onMajorityLost.run();
    }
    previous.listed().forEach(voter -> peers.peer(voter.node()).fencedAt = peers.now());
    next.newest().voters().stream()
        .filter(voter -> !previous.newest().contains(voter.node()))
        .map(voter -> peers.peer(voter.node()))
        .forEach(
            added -> {
              added.seenAt = peers.now();
              added.listedAt = peers.now();
            });
    previous.newest().voters().stream()
        .filter(voter -> !next.newest().contains(voter.node()))
        .map(voter -> peers.peer(voter.node()))
        .forEach(
            removed -> {
              boolean wasStable =
                  peers.hasPassed(
                      removed.listedAt.plus(self.timeout().multipliedBy(STABLE_TIMEOUTS)));
              removed.removals = wasStable ? 1 : removed.removals + 1;
            });
  }

  private void noteLiveness(Peer peer, Liveness liveness) {
    Duration exit = liveness == Liveness.CRASHED ? peers.now().plus(exitGrace) : peers.now();
    peer.deadAt =
        liveness == Liveness.ALIVE ? Optional.empty() : Optional.of(peer.deadAt.orElse(exit));
  }

  /** Merges a roster of the same cluster. Returns false if it belongs to another one. */
  boolean merge(Roster theirs) {
    Optional<Roster> same = roster.filter(ours -> ours.founder().equals(theirs.founder()));
    same.ifPresent(ours -> adopt(ours.merge(theirs)));
    return same.isPresent();
  }

  /**
   * Changes to another cluster, which absorbs the old one once a majority of the old one has
   * followed. If this host was in the new cluster before, it merges the roster with which it left,
   * so that it never votes for a list that it has helped to replace.
   */
  void replace(Roster theirs, boolean awaitsOldMajority) {
    Optional<Roster> known =
        former.stream().filter(left -> left.founder().equals(theirs.founder())).findAny();
    known.ifPresent(former::remove);
    roster.ifPresent(this::remember);
    if (awaitsOldMajority) {
      roster.ifPresent(abandoned::add);
    }
    peers.reset();
    roster = Optional.empty();
    adopt(known.map(theirs::merge).orElse(theirs));
  }

  void remember(Roster left) {
    former.add(left);
    if (former.size() > MAX_FORMER) {
      former.remove(0);
    }
  }

  /** Stops waiting for the clusters that this host has left, because it has fenced itself. */
  void releaseAbandoned() {
    abandoned.clear();
  }

  void declare(String node, Liveness liveness) {
    roster.ifPresent(known -> adopt(known.with(node, liveness)));
  }

  /**
   * Records that these clusters no longer exist, and that this one continues their meshes. Takes
   * effect as soon as this host has a roster.
   */
  public void absorb(List<String> clusterIds) {
    toAbsorb.addAll(clusterIds);
    roster.ifPresent(this::adopt);
  }

  /** Sets whether this host waits for the roster of others, instead of founding a cluster. */
  public void setExpected(boolean waits) {
    expected = waits;
  }

  void leave() {
    leaving = true;
    declare(self.node(), Liveness.STOPPED);
  }

  // Queries

  public Optional<Roster> get() {
    return roster;
  }

  List<Roster> former() {
    return List.copyOf(former);
  }

  String digest() {
    return digest;
  }

  boolean isExpected() {
    return expected;
  }

  public boolean isLeaving() {
    return leaving;
  }

  boolean awaitsAbandoned() {
    return !abandoned.isEmpty();
  }

  /**
   * Whether this host propagates roster changes: it pushes its roster, and sends extra heartbeats.
   * If all hosts did, each change would cost O(n³). The others receive the roster in replies.
   */
  boolean propagatesChanges() {
    return !peers.isLarge()
        || leaving
        || rules.speaksAsNewcomer(self.node(), roster)
        || (roster.isPresent() && peers.isSelf(roster.get().newest().author()));
  }

  boolean isVoter(String node) {
    return voters.contains(node);
  }

  boolean areAllMembersVoters() {
    return isVoter(self.node()) && voters.containsAll(peers.otherMembers());
  }

  boolean isListed(String node) {
    return isVoter(node) || (roster.isPresent() && roster.get().isListed(node));
  }

  public List<Voter> listed() {
    return listed;
  }

  List<Voter> listed(Predicate<String> filter) {
    List<Voter> found = new ArrayList<>();
    for (Voter voter : listed) {
      if (filter.test(voter.node())) {
        found.add(voter);
      }
    }
    return found;
  }

  List<String> nodes(Predicate<String> filter) {
    List<String> nodes = new ArrayList<>();
    listed(filter).forEach(voter -> nodes.add(voter.node()));
    return nodes;
  }

  /** Whether {@code node} has answered with the current roster. */
  boolean hasVote(String node) {
    return peers.peer(node).hasAnsweredWith(digest);
  }

  List<Voter> reachablePeers(Roster current) {
    List<Voter> reachable = new ArrayList<>();
    peers.forEach(
        (node, peer) -> {
          if (peer.hasVoted && peers.isMember(node) && !current.isDead(node)) {
            peer.answeredSince(peers.recently()).ifPresent(reachable::add);
          }
        });
    return reachable;
  }

  boolean reachesUnlistedHost() {
    return roster.stream()
        .flatMap(known -> reachablePeers(known).stream())
        .anyMatch(host -> !isListed(host.node()));
  }

  List<String> reachableVoters() {
    return nodes(node -> isVoter(node) && peers.isReachable(node) && !roster.get().isDead(node));
  }

  /** The listed hosts whose vote is missing. */
  public List<Voter> unreachableVoters() {
    List<Voter> missing =
        listed(node -> !peers.isReachable(node) && !roster.get().isExemptFromVoting(node));
    if (missing.isEmpty()) {
      return missing;
    }
    List<String> restarted = reachablePeers(roster.get()).stream().map(Voter::seat).toList();
    return missing.stream()
        .filter(voter -> !voter.seat().equals(self.seat()) && !restarted.contains(voter.seat()))
        .toList();
  }

  /** The reachable hosts of this cluster, including those that are joining or leaving the list. */
  List<String> replicas() {
    List<String> replicas = new ArrayList<>(peers.otherMembers().size());
    for (String node : peers.otherMembers()) {
      if ((peers.peer(node).hasVoted || isListed(node)) && peers.isReachable(node)) {
        replicas.add(node);
      }
    }
    return replicas;
  }

  /** Whether the other hosts no longer need the vote of this one. */
  boolean hasLeft() {
    List<Voter> remaining = roster.map(this::reachablePeers).orElse(List.of());
    return remaining.isEmpty()
        || (!isListed(self.node())
            && remaining.stream()
                .allMatch(voter -> peers.peer(voter.node()).digest.equals(digest)));
  }

  /**
   * Whether the hosts on these nodes are a majority. A host that has restarted with its disk still
   * counts.
   */
  boolean isMajority(Collection<String> nodes) {
    List<Voter> hosts = listed(new HashSet<>(nodes)::contains);
    for (String node : nodes) {
      if (peers.isSelf(node)) {
        hosts.add(self);
      } else {
        peers.peer(node).reply.map(Heartbeat::from).ifPresent(hosts::add);
      }
    }
    return roster.isPresent() && roster.get().isMajority(hosts);
  }
}
