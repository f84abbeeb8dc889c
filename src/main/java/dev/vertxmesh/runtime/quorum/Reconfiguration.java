package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Changes the voter list: proposes the next one, and settles it once that is safe. */
final class Reconfiguration {

  /** The maximum number of times that the wait of a flapping host doubles. */
  private static final int MAX_DOUBLINGS = 3;

  private final Voter self;
  private final Duration timeout;
  private final FailureDetector peers;
  private final LocalRoster roster;
  private final LastVotes lastVotes;
  private final Admission admission;
  private Duration proposedAt = FailureDetector.NEVER;

  /** When the newest list was last found not ready to be settled. */
  private Duration pendingAt = FailureDetector.NEVER;

  private boolean hasWaitingHosts;
  private boolean admitsAll;
  private boolean hasReplica;
  private boolean diskFails;

  /** The digest of the roster under which this host's replica of the meshes last caught up. */
  private String caughtUpDigest = "";

  Reconfiguration(
      Voter self, SeatRules rules, FailureDetector peers, LocalRoster roster, LastVotes lastVotes) {
    this.self = self;
    this.timeout = self.timeout();
    this.peers = peers;
    this.roster = roster;
    this.lastVotes = lastVotes;
    this.admission = new Admission(self, rules, peers, roster);
  }

  /** Sets whether changes of the voter list wait for {@link #onCaughtUp}. */
  void useReplica(boolean present) {
    hasReplica = present;
  }

  void onCaughtUp(String rosterDigest) {
    caughtUpDigest = rosterDigest;
  }

  void onDiskState(boolean failing) {
    diskFails = failing;
  }

  /** From now on, new hosts are added without delay. */
  void admitAll() {
    admitsAll = true;
  }

  /** Whether the next reply may admit a new host. */
  boolean awaitsReplies() {
    return hasWaitingHosts && !peers.isLarge();
  }

  boolean isBehind() {
    return hasReplica
        && roster.isVoter(self.node())
        && roster.get().orElseThrow().lists().size() > 1
        && !caughtUpDigest.equals(roster.digest());
  }

  /**
   * Settles the newest list or proposes the next one, if either is due. {@code confirmed} is the
   * send time of the latest heartbeats acknowledged by a majority.
   */
  void advance(Roster current, Optional<Duration> confirmed) {
    hasWaitingHosts = false;
    if (current.lists().size() > 1
        && current.isMajority(votes(settles(current), Heartbeat::settles))
        && current.newest().isMajority(upToDate(), current::isExemptFromVoting)) {
      if (roster.propagatesChanges() || pendingAt.compareTo(peers.recently()) <= 0) {
        lastVotes.settle(current);
      }
      return;
    }
    pendingAt = peers.now();
    if (!roster.isLeaving()
        && (!peers.isLarge() || peers.hasPassed(proposedAt.plus(Voter.heartbeatInterval(timeout))))
        && !isComplete(current)
        && confirmed.filter(time -> time.compareTo(peers.recently()) >= 0).isPresent()) {
      nextVoters(current)
          .ifPresent(
              next -> {
                proposedAt = peers.now();
                roster.adopt(current.propose(self.node(), next));
              });
    }
  }

  /** Returns the peers whose vote passes {@code test}, and this host too if {@code own} is true. */
  private List<Voter> votes(boolean own, Predicate<Heartbeat> test) {
    List<Peer> agreeing = peers.agreeingAfter(FailureDetector.NEVER, roster.digest());
    agreeing.removeIf(peer -> !test.test(peer.reply.orElseThrow()));
    return peers.hostsOf(agreeing).subList(own ? 0 : 1, agreeing.size() + 1);
  }

  private List<Voter> upToDate() {
    return votes(
        roster.isVoter(self.node()) && !isBehind(),
        reply -> roster.isVoter(reply.from().node()) && !reply.behind().orElse(false));
  }

  /** Whether the votes of this host for all hosts that the newest list removes have expired. */
  boolean settles(Roster current) {
    return current.lists().size() == 1
        || roster.listed(node -> !roster.isVoter(node) && !current.isDead(node)).stream()
            .allMatch(
                voter ->
                    peers.hasPassed(
                        peers.peer(voter.node()).votedAt.plus(Voter.fencedAfter(voter.timeout()))));
  }

  /** Whether there is no host to add to the newest list, and none to remove. */
  private boolean isComplete(Roster current) {
    for (Voter voter : current.newest().voters()) {
      if (current.isDead(voter.node()) || peers.isLost(voter)) {
        return false;
      }
    }
    return roster.areAllMembersVoters();
  }

  /** The list that this host should propose, if any. */
  private Optional<List<Voter>> nextVoters(Roster current) {
    Map<String, Voter> reachable = new LinkedHashMap<>();
    roster.reachablePeers(current).stream()
        .filter(this::isEligible)
        .forEach(voter -> reachable.put(voter.seat(), voter));
    reachable.put(self.seat(), self);
    List<Voter> newest = current.newest().voters();
    List<String> seats = newest.stream().map(Voter::seat).filter(reachable::containsKey).toList();
    if (!seats.isEmpty() && !seats.get(0).equals(self.seat())) {
      return Optional.empty();
    }
    // Hosts that were lost together are removed together.
    boolean removes = newest.stream().anyMatch(peers::isLost);
    Stream<Voter> awaited =
        newest.stream()
            .filter(voter -> !reachable.containsKey(voter.seat()) && !current.isDead(voter.node()))
            .filter(
                voter ->
                    !(removes
                        && peers.peer(voter.node()).isUnseenFor(voter.timeout(), peers.now())));
    Stream<Voter> present =
        Stream.concat(seats.stream().map(reachable::get), reachable.values().stream())
            .sorted(Comparator.comparing(this::hasFailingDisk));
    List<Voter> next = new ArrayList<>(Stream.concat(present, awaited).distinct().toList());
    List<Voter> waiting = admission.waiting(current, List.copyOf(reachable.values()));
    boolean handsOver = admitsAll || seats.isEmpty();
    // When a voter leaves, those that stay may need the new hosts for a majority.
    boolean keepsMajority = 2 * (reachable.size() - waiting.size()) >= next.size() - waiting.size();
    if (!handsOver && keepsMajority) {
      hasWaitingHosts = next.removeAll(waiting);
    }
    boolean isSame =
        next.size() == newest.size() && next.stream().allMatch(v -> roster.isVoter(v.node()));
    return isSame ? Optional.empty() : Optional.of(next);
  }

  boolean hasFailingDisk(Voter host) {
    return peers.isSelf(host.node())
        ? diskFails
        : peers.peer(host.node()).reply.flatMap(Heartbeat::diskFails).orElse(false);
  }

  /**
   * Whether the host may be in the next list. A removed host stays out during a partial partition,
   * so that its ranks can be replaced.
   */
  private boolean isEligible(Voter host) {
    Peer peer = peers.peer(host.node());
    return roster.isVoter(host.node())
        || !peer.wasListed
        || (roster.hasVote(host.node())
            && isSteady(peer)
            && peer.reply.orElseThrow().unreachable().stream().noneMatch(peers::answers));
  }

  /**
   * Whether the peer has answered for long enough to be added again. A host that is lost repeatedly
   * waits longer each time, and gets no ranks meanwhile.
   */
  private boolean isSteady(Peer peer) {
    return peer.removals < 2
        || peers.hasPassed(
            peer.steadySince.plus(
                timeout.multipliedBy(1L << Math.min(peer.removals - 2, MAX_DOUBLINGS))));
  }
}
