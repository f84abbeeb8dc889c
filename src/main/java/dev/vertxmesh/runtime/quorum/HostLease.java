package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Tracks the expiry of one host's quorum. The quorum lasts for one timeout from the moment when the
 * host <em>sent</em> heartbeats that a majority answered with the same roster. After each start,
 * the configured number of initial hosts must also agree on the roster.
 */
public final class HostLease {

  private final Voter self;
  private final SeatRules rules;
  private final Duration timeout;
  private final FailureDetector peers;
  private final LocalRoster roster;
  private final Fencing fencing;
  private Duration deadline;
  private boolean suspended;

  /** How many hosts must agree on the roster before the first quorum; 0 once they have. */
  private int initialHosts;

  HostLease(
      Voter self,
      SeatRules rules,
      int initialHosts,
      FailureDetector peers,
      LocalRoster roster,
      Fencing fencing) {
    this.self = self;
    this.rules = rules;
    this.timeout = self.timeout();
    this.initialHosts = initialHosts;
    this.peers = peers;
    this.roster = roster;
    this.fencing = fencing;
    this.deadline = peers.now();
  }

  /**
   * Extends the quorum if a majority has voted again. Used for a reply that changes nothing else.
   */
  void recount() {
    Roster current = roster.get().orElseThrow();
    if (current.isMajority(
        peers.hostsOf(peers.agreeingAfter(deadline.minus(timeout), roster.digest())))) {
      confirm(current);
    }
  }

  /**
   * Counts the votes, and extends the quorum if possible. Returns the send time of the latest
   * heartbeats acknowledged by a majority.
   */
  Optional<Duration> confirm(Roster current) {
    if (awaitsInitialHosts() && agreeingHosts() >= initialHosts) {
      initialHosts = 0;
    }
    Optional<Duration> confirmed =
        suspended || awaitsInitialHosts() ? Optional.empty() : confirmedAt(current);
    if (isFenced()) {
      roster.releaseAbandoned();
    }
    if (roster.isVoter(self.node()) && !roster.awaitsAbandoned()) {
      confirmed.ifPresent(this::extend);
    }
    return confirmed;
  }

  /** Whether too few hosts have agreed since the start, so that the roster may be outdated. */
  boolean awaitsInitialHosts() {
    return initialHosts > 1;
  }

  /** The number of distinct hosts that agree on this host's roster, including this host. */
  long agreeingHosts() {
    List<Peer> agreeing = peers.agreeingAfter(FailureDetector.NEVER, roster.digest());
    return rules.distinguish(peers.hostsOf(agreeing).stream(), peers::isMember).distinct().count();
  }

  /** Send time of the latest heartbeats acknowledged by a majority. */
  private Optional<Duration> confirmedAt(Roster current) {
    List<Peer> agreeing = peers.agreeingAfter(FailureDetector.NEVER, roster.digest());
    agreeing.sort((one, other) -> other.askedAt.compareTo(one.askedAt));
    List<Voter> votes = peers.hostsOf(agreeing);
    // Binary search for the smallest number of peers that completes a majority.
    int fewest = 0;
    for (int enough = votes.size(); fewest < enough; ) {
      int middle = (fewest + enough) / 2;
      if (current.isMajority(votes.subList(0, middle + 1))) {
        enough = middle;
      } else {
        fewest = middle + 1;
      }
    }
    return fewest == votes.size()
        ? Optional.empty()
        : Optional.of(fewest == 0 ? peers.now() : agreeing.get(fewest - 1).askedAt);
  }

  private void extend(Duration confirmed) {
    if (peers.hasPassed(deadline)) {
      fencing.noteOutage();
      // While this host had no quorum, removed hosts may have rejoined and been lost again.
      peers.forEach(
          (node, peer) -> peer.fencedAt = FailureDetector.latest(peer.fencedAt, peers.now()));
    }
    deadline = FailureDetector.latest(deadline, confirmed.plus(timeout));
    Peer own = peers.peer(self.node());
    own.votedAt = FailureDetector.latest(own.votedAt, confirmed);
  }

  /** Lets the quorum expire now. */
  void expire() {
    if (!peers.hasPassed(deadline)) {
      deadline = peers.now();
    }
  }

  /** While suspended, this host has no quorum, regardless of the votes. */
  void setSuspended(boolean suspend) {
    suspended = suspend;
    if (suspend) {
      expire();
    }
  }

  /** Restarts the self-fencing timeout. */
  void onClusterChanged() {
    deadline = FailureDetector.latest(deadline, peers.now());
  }

  /** When the quorum of this host expires, or has expired. */
  public Duration deadline() {
    return deadline;
  }

  /**
   * Whether this host has quorum. It loses quorum before the deadline if the hosts that share its
   * registry are no longer a majority.
   */
  public boolean holds() {
    if (peers.hasPassed(deadline) || !(roster.isLeaving() || roster.isVoter(self.node()))) {
      return false;
    }
    List<Voter> present = roster.listed(peers::isMember);
    if (present.size() == roster.listed().size() && roster.get().isPresent()) {
      return true;
    }
    present.add(self);
    peers.forEach((node, peer) -> peer.reply.map(Heartbeat::from).ifPresent(present::add));
    present.removeIf(voter -> !peers.isMember(voter.node()));
    return roster.get().orElseThrow().isMajority(present);
  }

  /**
   * Whether this host has self-fenced: its quorum expired long enough ago for dependent procs to
   * have exited.
   */
  boolean isFenced() {
    return peers.hasPassed(deadline.plus(timeout));
  }

  /** When a majority has last confirmed this host; empty without quorum. */
  Optional<Duration> lastConfirmation() {
    return holds() ? Optional.of(deadline.minus(timeout)) : Optional.empty();
  }
}
