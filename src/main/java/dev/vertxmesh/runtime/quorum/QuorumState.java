package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The quorum rules of one host, without I/O. This class passes heartbeats to the parts that apply
 * them.
 *
 * <p>A {@link Roster} holds the current voter list and any proposed ones. A proposed list is
 * <em>settled</em> (committed) when it replaces the earlier lists.
 *
 * <ol>
 *   <li>A host in the newest voter list holds quorum for one timeout, measured from when it
 *       <em>sent</em> the last heartbeats that a majority acknowledged with a matching roster
 *       ({@link HostLease}).
 *   <li>A list that removes a host is settled only by a majority whose votes for that host have
 *       expired. A removed host has therefore lost quorum and fenced itself ({@link Fencing}).
 *   <li>A list is settled only after a majority of its voters have synchronized with a majority of
 *       the previous voters. Every majority therefore holds each confirmed revision of a mesh.
 *   <li>The first reachable voter adds new hosts and removes lost ones. Safety does not depend on
 *       there being only one such host ({@link Reconfiguration}).
 *   <li>A host that moves to another cluster gets no quorum there until a majority of its old
 *       cluster has moved too (the clusters then merge), or until it has fenced itself ({@link
 *       ClusterFormation}). If it returns, it restores the roster that it had when it left.
 * </ol>
 *
 * <p>In a large cluster, only a {@linkplain LocalRoster#propagatesChanges speaker} spreads changes.
 * That delays votes and changes, which no rule depends on.
 */
public final class QuorumState {

  private final Voter self;
  private final SeatRules rules;
  private final FailureDetector peers;
  private final LocalRoster roster;
  private final Fencing fencing;
  private final HostLease lease;
  private final LastVotes lastVotes;
  private final Reconfiguration reconfiguration;
  private final ClusterFormation formation;
  private final NodeList nodes;
  private final Departures departures;
  private Runnable onAdvanced = () -> {};

  /**
   * Creates a host without quorum.
   *
   * @param founders the number of new hosts needed to bootstrap a cluster
   * @param initialHosts how many hosts must agree on the roster before the first quorum
   * @param exitGrace how long procs may outlive a host that has crashed
   */
  QuorumState(
      Voter self,
      SeatRules rules,
      int founders,
      int initialHosts,
      Duration exitGrace,
      Duration now) {
    this.self = self;
    this.rules = rules;
    this.peers = new FailureDetector(self, rules, now);
    this.roster = new LocalRoster(self, rules, peers, exitGrace);
    this.fencing = new Fencing(peers, roster);
    this.lease = new HostLease(self, rules, initialHosts, peers, roster, fencing);
    this.lastVotes = new LastVotes(self, peers, roster);
    this.reconfiguration = new Reconfiguration(self, rules, peers, roster, lastVotes);
    this.nodes = new NodeList(self, peers, roster);
    this.departures = new Departures(self, peers, roster, lease, nodes);
    this.formation = new ClusterFormation(self, rules, founders, peers, roster, lease, nodes);
  }

  /** Creates the state of an application's JVM, which has no disk and runs no procs. */
  static QuorumState inMemory(Voter self, int initialHosts, Duration now) {
    QuorumState state =
        new QuorumState(
            self, SeatRules.IN_MEMORY, Math.max(initialHosts, 1), initialHosts, Duration.ZERO, now);
    // The surviving records may not know which ranks run here, so those must stop.
    state.roster.onMajorityLost(state.lease::expire);
    state.formation.onSeparated(state.lease::expire);
    state.onAdvanced = state.departures::advance;
    return state;
  }

  public FailureDetector peers() {
    return peers;
  }

  public LocalRoster roster() {
    return roster;
  }

  public Fencing fencing() {
    return fencing;
  }

  public HostLease lease() {
    return lease;
  }

  Reconfiguration reconfiguration() {
    return reconfiguration;
  }

  public NodeList nodes() {
    return nodes;
  }

  public Departures departures() {
    return departures;
  }

  // Inputs

  /** Sets the time, and the hosts that share a registry with this one. */
  QuorumState at(Duration time, List<String> hosts) {
    peers.update(time, hosts);
    return this;
  }

  /**
   * Restores the state of an earlier run of this host, and marks that run as stopped. It must be
   * dead, because this run owns its file.
   */
  void restore(Stored stored) {
    String earlier = stored.host().node();
    stored
        .former()
        .orElse(List.of())
        .forEach(left -> roster.remember(left.with(earlier, Liveness.STOPPED)));
    roster.adopt(stored.roster().with(earlier, Liveness.STOPPED));
  }

  void onRequest(Heartbeat request) {
    learn(request);
    rules.onRequest(peers.peer(request.from().node()), peers.now());
  }

  private void learn(Heartbeat heartbeat) {
    peers.peer(heartbeat.from().node()).digest = heartbeat.digest();
    if (heartbeat.roster().isPresent() && !heartbeat.digest().equals(roster.digest())) {
      formation.learn(heartbeat.roster().get(), heartbeat.quorum());
    }
  }

  void onReply(Heartbeat reply, Duration askedAt) {
    learn(reply);
    String node = reply.from().node();
    if (peers.peer(node).reply.isEmpty()) {
      nodes.onNewHost();
    }
    if (peers.onReply(reply, askedAt) && roster.hasVote(node)) {
      peers.peer(node).hasVoted |= roster.get().isPresent();
      fencing.onVote(reply);
      lastVotes.learnFrom(peers.peer(node));
    }
  }

  void onNoHandler(String node, Duration askedAt) {
    Peer peer = peers.peer(node);
    peer.abstains = peer.requestedAt.compareTo(askedAt) < 0;
  }

  // Steps; the roster must be on disk before each of them

  Heartbeat request(String node) {
    return heartbeat(node, roster.propagatesChanges(), Optional.empty());
  }

  Heartbeat reply(String node) {
    if (roster.isVoter(node)) {
      peers.peer(node).onVoteGiven(peers.now());
    }
    return heartbeat(node, true, lastVotes.report());
  }

  /** A reply that does not count as a vote. */
  Heartbeat abstention() {
    return new Heartbeat(
        self,
        "none",
        Optional.empty(),
        false,
        false,
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private Heartbeat heartbeat(
      String node, boolean mayIncludeRoster, Optional<Map<String, Long>> voteAges) {
    Optional<Roster> own = roster.get();
    Optional<Roster> rosterUpdate =
        mayIncludeRoster && own.isPresent() && !peers.peer(node).digest.equals(roster.digest())
            ? own
            : Optional.empty();
    return new Heartbeat(
        self,
        roster.digest(),
        rosterUpdate,
        rosterUpdate.isPresent() && lease.holds(),
        own.isPresent() && reconfiguration.settles(own.get()),
        roster.isVoter(self.node())
            ? List.of()
            : roster.nodes(other -> roster.isVoter(other) && !peers.answers(other)),
        fencing.unsynced(),
        Optional.of(reconfiguration.isBehind()),
        Optional.of(reconfiguration.hasFailingDisk(self)),
        voteAges);
  }

  /** Counts the votes, and changes the roster if that is due. */
  void advance() {
    if (peers.hasPassed(lease.deadline())) {
      nodes.reviewMinority();
    }
    lease.setSuspended(nodes.forbidsQuorum());
    roster.get().ifPresentOrElse(this::advance, formation::formCluster);
  }

  private void advance(Roster current) {
    Optional<Duration> confirmed = lease.confirm(current);
    if (formation.mayChange(current)) {
      reconfiguration.advance(current, confirmed);
    }
    onAdvanced.run();
  }

  // Queries

  /** Whether {@code reply} only extends the quorum. Any other effect has to wait for a tick. */
  boolean isRoutine(Heartbeat reply) {
    Peer peer = peers.peer(reply.from().node());
    return !roster.isLeaving()
        && !reconfiguration.awaitsReplies()
        && !departures.awaitsReplies()
        && !peers.hasPassed(lease.deadline())
        && reply.digest().equals(roster.digest())
        && peer.answeredSince(peers.recently()).isPresent()
        && (!roster.propagatesChanges() || peer.reply.orElseThrow().equals(reply));
  }

  /**
   * Whether nothing is changing, and every voter has answered the heartbeats recently sent at
   * {@code askedAt}. Applications then send only every third round, to save processor time.
   */
  boolean maySkipRound(Duration askedAt) {
    if (peers.hasPassed(askedAt.plus(self.timeout().dividedBy(6))) || !lease.holds()) {
      return false;
    }
    Roster current = roster.get().orElseThrow();
    for (Voter voter : roster.listed()) {
      String node = voter.node();
      boolean hasVoted =
          peers.isSelf(node)
              || (roster.hasVote(node) && peers.peer(node).answeredSince(askedAt).isPresent());
      if (!hasVoted || !peers.isMember(node) || current.isDead(node)) {
        return false;
      }
    }
    return current.lists().size() == 1 && peers.candidates().size() + 1 == roster.listed().size();
  }

  /**
   * Whether to ignore a voter that answers again just after the timeout. Its quorum has expired,
   * and Hazelcast may be about to remove it, in which case a new vote would double the wait of its
   * successors. It is heard again once that wait is over, or as soon as a majority needs it.
   */
  boolean ignores(String node) {
    return rules.ignoresLateVoter()
        && roster.isVoter(node)
        && !peers.isReachable(node)
        && !peers.peer(node).isUnseenFor(Voter.fencedAfter(self.timeout()), peers.now())
        && lease
            .lastConfirmation()
            .filter(time -> time.compareTo(peers.recently()) >= 0)
            .isPresent();
  }

  /** Whether this host is new, and a majority answers it but has not given it a vote yet. */
  public boolean awaitsAdmission() {
    return !peers.peer(self.node()).wasListed
        && !roster.isLeaving()
        && roster
            .get()
            .filter(known -> !known.isVacant() && known.isMajority(roster.reachablePeers(known)))
            .isPresent();
  }

  Optional<Duration> fencedFor(String node) {
    return fencing.fencedFor(node, lease.lastConfirmation());
  }

  List<String> fencedNodes() {
    return fencing.fencedNodes(lease.lastConfirmation());
  }
}
