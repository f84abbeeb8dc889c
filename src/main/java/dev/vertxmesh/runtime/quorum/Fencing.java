package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Determines whether an absent host is certainly dead or fenced. A host is fenced once it has been
 * without quorum for so long that the procs which depend on its quorum have exited.
 */
public final class Fencing {

  private final FailureDetector peers;
  private final LocalRoster roster;
  private final Set<String> unsynced = new LinkedHashSet<>();

  Fencing(FailureDetector peers, LocalRoster roster) {
    this.peers = peers;
    this.roster = roster;
  }

  boolean wasListed(String node) {
    return peers.isKnown(node) && peers.peer(node).wasListed;
  }

  /** Whether the host on {@code node} has exited; its procs may still be exiting. */
  public boolean hasExited(String node) {
    return peers.peer(node).deadAt.isPresent();
  }

  boolean isDead(String node) {
    return peers.hasDeparted(node) && peers.peer(node).deadAt.filter(peers::hasPassed).isPresent();
  }

  /**
   * Returns for how long the node has been dead or fenced; empty if that is not certain. Fenced
   * time counts only up to this host's last confirmation, because the majority may have added the
   * node again since.
   */
  Optional<Duration> fencedFor(String node, Optional<Duration> confirmedAt) {
    if (hasExited(node)) {
      Optional<Duration> deadAt = peers.peer(node).deadAt;
      return deadAt.isPresent() && isDead(node) ? deadAt.map(peers.now()::minus) : Optional.empty();
    }
    boolean isPresent = wasListed(node) ? peers.isReachable(node) : !peers.hasDeparted(node);
    if (isPresent || roster.isListed(node)) {
      return Optional.empty();
    }
    return confirmedAt
        .map(time -> time.minus(peers.peer(node).fencedAt))
        .filter(time -> !time.isNegative());
  }

  /** The nodes that are dead or fenced. */
  List<String> fencedNodes(Optional<Duration> confirmedAt) {
    List<String> fenced = peers.knownNodes();
    fenced.removeIf(node -> fencedFor(node, confirmedAt).isEmpty());
    return fenced;
  }

  /**
   * Marks the unreachable voters as unsynced: while this host has no quorum, it misses their
   * decisions.
   */
  void noteOutage() {
    roster.unreachableVoters().forEach(voter -> unsynced.add(voter.node()));
  }

  /**
   * Clears the unsynced nodes that the sender of a vote is in sync with. The sender shares the
   * roster and the registry of this host, so this host is in sync with them too.
   */
  void onVote(Heartbeat vote) {
    unsynced.retainAll(vote.unsynced());
  }

  /**
   * The voters whose decisions this host may have missed, and has not received through a shared
   * registry.
   */
  List<String> unsynced() {
    unsynced.removeIf(node -> peers.isReachable(node) || isDead(node) || !peers.isKnown(node));
    return List.copyOf(unsynced);
  }
}
