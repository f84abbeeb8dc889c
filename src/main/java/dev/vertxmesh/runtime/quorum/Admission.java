package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Decides when a new host gets its vote. A voter that crashes counts against the majority until it
 * is removed, so a host that crashes at each start must not fill the list with its dead runs.
 * Safety does not depend on these rules.
 */
final class Admission {

  /** Twice the longest pause between two restarts of a container on Kubernetes. */
  private static final Duration CRASH_MEMORY = Duration.ofMinutes(10);

  private final SeatRules rules;
  private final Voter self;
  private final FailureDetector peers;
  private final LocalRoster roster;

  /** How long a JVM must have answered before the majority may depend on it. */
  private final Duration warmUp;

  /** A JVM that has answered by this time is hardly younger than this one. */
  private final Duration startedBy;

  Admission(Voter self, SeatRules rules, FailureDetector peers, LocalRoster roster) {
    this.self = self;
    this.rules = rules;
    this.peers = peers;
    this.roster = roster;
    this.warmUp = self.timeout().multipliedBy(4).dividedBy(5);
    this.startedBy = peers.now().plus(self.timeout().dividedBy(5));
  }

  /** Returns those of the reachable hosts that have to wait for their first vote. */
  List<Voter> waiting(Roster current, List<Voter> reachable) {
    List<Voter> admitted = new ArrayList<>();
    List<Voter> newcomers = new ArrayList<>();
    reachable.forEach(host -> (isNew(host) ? newcomers : admitted).add(host));
    newcomers.sort(Comparator.comparing(host -> peers.peer(host.node()).metAt));
    List<Voter> waiting = new ArrayList<>();
    for (Voter host : newcomers) {
      boolean waits =
          mayReplaceVoter(current, host)
              || rules.delaysAdmission(() -> isFailingOver() || isRisk(host, admitted));
      (waits ? waiting : admitted).add(host);
    }
    return waiting;
  }

  /** A host that has restarted with its disk is not new, because it takes over its own seat. */
  private boolean isNew(Voter host) {
    return !peers.isSelf(host.node())
        && !peers.peer(host.node()).wasListed
        && roster.listed().stream().noneMatch(voter -> voter.seat().equals(host.seat()));
  }

  /** Whether a listed voter may be a dead predecessor of the host. */
  private boolean mayReplaceVoter(Roster current, Voter host) {
    Duration since = FailureDetector.latest(peers.peer(host.node()).joinedAt, peers.recently());
    return roster.listed(node -> !peers.isSelf(node) && !current.isDead(node)).stream()
        .filter(voter -> rules.mayReplace(host, voter))
        .map(Voter::node)
        .anyMatch(node -> !peers.isMember(node) || peers.peer(node).answeredSince(since).isEmpty());
  }

  /** Whether a lost voter has just been removed. Another change would hold up the failover. */
  private boolean isFailingOver() {
    Duration pause = self.timeout().dividedBy(5);
    return peers.knownNodes().stream()
        .filter(node -> !peers.isMember(node) && !roster.isListed(node))
        .map(peers::peer)
        .anyMatch(
            peer ->
                peer.wasListed
                    && peer.deadAt.isEmpty()
                    && !peers.hasPassed(peer.fencedAt.plus(pause)));
  }

  /** Whether the JVM is young, and is either likely to crash or could take the majority with it. */
  private boolean isRisk(Voter host, List<Voter> admitted) {
    return !isEstablished(host)
        && (2 * admitted.stream().filter(this::isEstablished).count() <= admitted.size()
            || peers.knownNodes().stream().anyMatch(node -> isEarlyCrashOf(host, node)));
  }

  private boolean isEstablished(Voter host) {
    return peers.isSelf(host.node()) || wasEstablished(peers.peer(host.node()), peers.now());
  }

  private boolean wasEstablished(Peer peer, Duration time) {
    return peer.metAt.compareTo(FailureDetector.latest(startedBy, time.minus(warmUp))) <= 0;
  }

  /** Whether {@code node} had the name or address of the host, and has recently vanished young. */
  private boolean isEarlyCrashOf(Voter host, String node) {
    Peer peer = peers.peer(node);
    return !peers.isMember(node)
        && peer.deadAt.isEmpty()
        && !wasEstablished(peer, peer.askedAt)
        && peer.answeredSince(peers.now().minus(CRASH_MEMORY))
            .filter(run -> run.name().equals(host.name()) || run.machine().equals(host.machine()))
            .isPresent();
  }
}
