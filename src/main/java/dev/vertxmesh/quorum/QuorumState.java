package dev.vertxmesh.quorum;

import dev.vertxmesh.quorum.Roster.Liveness;
import dev.vertxmesh.quorum.VoterStore.Stored;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The quorum rules of one host, without I/O.
 *
 * <ol>
 *   <li>A host in the newest voter list has quorum for its timeout after it <em>sent</em>
 *       heartbeats that a majority answered with its own roster.
 *   <li>A list that removes a host is settled only by a majority whose votes for that host have
 *       expired. So a host that is in no list has no quorum, and has fenced itself.
 *   <li>A list is settled only once a majority of it has caught up from a majority of the earlier
 *       ones. So every majority has a host with each confirmed revision of a mesh.
 *   <li>The first reachable voter adds new hosts and removes lost ones. Safety does not depend on
 *       there being only one such host.
 *   <li>A host that changes to another cluster gets no quorum there until a majority of its old one
 *       has followed, which is then absorbed, or until it has fenced itself.
 * </ol>
 */
final class QuorumState {

  private static final Duration PEER_RETENTION = Duration.ofDays(1);

  /** A host that is lost after so many timeouts in the list does not count as flapping. */
  private static final int STABLE_TIMEOUTS = 20;

  /** The wait of a flapping host doubles up to 2^this timeouts. */
  private static final int MOST_DOUBLINGS = 3;

  private final Voter self;
  private final Duration timeout;
  private final int initialHosts;
  private final Duration exitGrace;
  private final Map<String, Peer> peers = new LinkedHashMap<>();
  private final Set<String> unsynced = new LinkedHashSet<>();
  private final List<String> toAbsorb = new ArrayList<>();

  /** The clusters that this host has left, and that may still have a majority without it. */
  private final List<Roster> abandoned = new ArrayList<>();

  private Optional<Roster> roster = Optional.empty();
  private String digest = "";
  private Set<String> members = Set.of();
  private Duration now;
  private Duration deadline;
  private boolean leaving;
  private boolean hasReplica;
  private boolean diskFails;

  /** The digest under which the replica of this host has last caught up. */
  private String caughtUp = "";

  /**
   * Creates a host without quorum.
   *
   * @param initialHosts how many hosts without a roster it takes to found one
   * @param exitGrace how long procs may outlive a host that has crashed
   */
  QuorumState(Voter self, int initialHosts, Duration exitGrace, Duration now) {
    this.self = self;
    this.timeout = self.timeout();
    this.initialHosts = initialHosts;
    this.exitGrace = exitGrace;
    this.now = now;
    this.deadline = now;
  }

  // Inputs

  /** Sets the time, and the hosts that share a registry with this one. */
  QuorumState at(Duration time, Collection<String> hosts) {
    now = time;
    if (hosts.size() != members.size() || !members.containsAll(hosts)) {
      hosts.stream().filter(node -> !isMember(node)).map(this::peer).forEach(this::onJoined);
      members = Set.copyOf(hosts);
    }
    return this;
  }

  private void onJoined(Peer peer) {
    peer.seenAt = now;
    peer.steadySince = now;
  }

  /** Having the file of an earlier run proves that run dead. */
  void restore(Stored stored) {
    adopt(stored.roster().with(stored.host().node(), Liveness.STOPPED));
  }

  void onRequest(Heartbeat request) {
    peer(request.from().node()).digest = request.digest();
    request.roster().ifPresent(theirs -> learn(theirs, request.quorum()));
  }

  void onReply(Heartbeat reply, Duration askedAt) {
    onRequest(reply);
    Peer peer = peer(reply.from().node());
    if (askedAt.compareTo(peer.askedAt) >= 0) {
      peer.reply = Optional.of(reply);
      peer.askedAt = askedAt;
      if (peer.isUnseenFor(timeout.dividedBy(3), now)) {
        peer.steadySince = now;
      }
      peer.seenAt = now;
      peer.abstains = false;
      peer.hasVoted |= roster.isPresent() && reply.digest().equals(digest);
      if (hasVote(reply.from().node())) {
        unsynced.retainAll(reply.unsynced());
      }
    }
  }

  /** Merges what a host on this machine has stored: it may have changed the list unnoticed. */
  void onNeighbour(Roster theirs) {
    roster
        .filter(ours -> ours.founder().equals(theirs.founder()))
        .ifPresent(ours -> adopt(ours.merge(theirs)));
  }

  void onNobodyThere(String node) {
    peer(node).abstains = true;
  }

  void declare(String node, Liveness liveness) {
    roster.ifPresent(known -> adopt(known.with(node, liveness)));
  }

  /** Declares these clusters ended, now or as soon as this host has a roster. */
  void absorb(List<String> clusterIds) {
    toAbsorb.addAll(clusterIds);
    roster.ifPresent(this::adopt);
  }

  /** Sets whether changes of the voter list wait for {@link #onCaughtUp}. */
  void useReplica(boolean present) {
    hasReplica = present;
  }

  void onCaughtUp(String under) {
    caughtUp = under;
  }

  void onDiskState(boolean failing) {
    diskFails = failing;
  }

  void leave() {
    leaving = true;
    declare(self.node(), Liveness.STOPPED);
  }

  private void learn(Roster theirs, boolean theyHaveQuorum) {
    if (roster.filter(ours -> ours.founder().equals(theirs.founder())).isPresent()) {
      adopt(roster.get().merge(theirs));
    } else if (roster.isEmpty() || yields(roster.get(), theirs, theyHaveQuorum)) {
      // A host that is cut off from its majority cannot know who the other voters are by now.
      roster.filter(ours -> holds() || isAlone(ours)).ifPresent(abandoned::add);
      peers.clear();
      roster = Optional.empty();
      deadline = latest(deadline, now);
      members.stream().sorted().forEach(this::peer);
      adopt(theirs);
    }
  }

  /**
   * Of two clusters that were founded separately, the older one prevails. The exception keeps an
   * obsolete disk from taking the quorum of a working cluster away.
   */
  private boolean yields(Roster ours, Roster theirs, boolean theyHaveQuorum) {
    if (theirs.isOlderThan(ours)) {
      return isAlone(ours) || (holds() ? theyHaveQuorum : isFenced());
    }
    return theyHaveQuorum && theirs.newest().voters().size() > 1 && isFenced();
  }

  private boolean isFenced() {
    return hasPassed(deadline.plus(timeout));
  }

  private boolean isAlone(Roster ours) {
    return ours.listed().stream().map(Voter::seat).allMatch(self.seat()::equals);
  }

  private void adopt(Roster learned) {
    Roster next = withAbsorbed(leaving ? learned : learned.with(self.node(), Liveness.ALIVE));
    if (roster.filter(next::equals).isPresent()) {
      return;
    }
    roster.ifPresent(previous -> noteChanges(previous, next));
    next.listed().forEach(voter -> peer(voter.node()).wasListed = true);
    next.facts().forEach(fact -> noteLiveness(peer(fact.node()), fact.liveness()));
    peers
        .keySet()
        .removeIf(
            node ->
                !isMember(node)
                    && !next.isListed(node)
                    && hasPassed(peers.get(node).fencedAt.plus(PEER_RETENTION)));
    roster = Optional.of(next);
    digest = next.digest();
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
    previous.listed().forEach(voter -> peer(voter.node()).fencedAt = now);
    next.newest().voters().stream()
        .filter(voter -> !previous.newest().contains(voter.node()))
        .map(voter -> peer(voter.node()))
        .forEach(
            added -> {
              added.seenAt = now;
              added.listedAt = now;
            });
    previous.newest().voters().stream()
        .filter(voter -> !next.newest().contains(voter.node()))
        .map(voter -> peer(voter.node()))
        .forEach(
            removed -> {
              boolean wasStable =
                  hasPassed(removed.listedAt.plus(timeout.multipliedBy(STABLE_TIMEOUTS)));
              removed.removals = wasStable ? 1 : removed.removals + 1;
            });
    if (!next.settled().equals(previous.settled())) {
      // Until now a majority of the dropped lists could vote, and it need not overlap a new one.
      next.listed().forEach(voter -> peer(voter.node()).votedAt = now);
    }
  }

  private void noteLiveness(Peer peer, Liveness liveness) {
    Duration exit = liveness == Liveness.CRASHED ? now.plus(exitGrace) : now;
    peer.deadAt =
        liveness == Liveness.ALIVE ? Optional.empty() : Optional.of(peer.deadAt.orElse(exit));
  }

  // Steps; the roster must be on disk before each of them

  Heartbeat request(String node) {
    Optional<Roster> news = roster.filter(any -> !peer(node).digest.equals(digest));
    return new Heartbeat(
        self,
        digest,
        news,
        news.isPresent() && holds(),
        roster.filter(this::settles).isPresent(),
        isVoter(self.node()) ? List.of() : unanswering(),
        unsynced(),
        Optional.of(isBehind()),
        Optional.of(diskFails));
  }

  boolean isBehind() {
    return hasReplica
        && isVoter(self.node())
        && roster.orElseThrow().lists().size() > 1
        && !caughtUp.equals(digest);
  }

  private List<String> unanswering() {
    return listed(node -> isVoter(node) && !answers(node)).stream().map(Voter::node).toList();
  }

  private boolean answers(String node) {
    return isSelf(node) || peer(node).answeredSince(recently()).isPresent();
  }

  Heartbeat reply(String node) {
    if (isVoter(node)) {
      peer(node).votedAt = now;
    }
    return request(node);
  }

  /** Counts the votes, and changes the roster if that is due. */
  void advance() {
    roster.ifPresentOrElse(this::advance, this::found);
  }

  private void found() {
    List<Peer> others = otherMembers().stream().map(this::peer).filter(p -> !p.abstains).toList();
    List<Voter> founders = new ArrayList<>(List.of(self));
    others.stream()
        .filter(peer -> peer.digest.isEmpty())
        .forEach(peer -> peer.answeredSince(recently()).ifPresent(founders::add));
    founders.sort(Comparator.comparing(Voter::startedAt).thenComparing(Voter::node));
    if (founders.size() > others.size()
        && founders.size() >= initialHosts
        && founders.get(0).equals(self)) {
      adopt(Roster.foundedBy(self, founders));
    }
  }

  /** Only counts the votes; returns since when a majority has voted. */
  Optional<Duration> confirm() {
    Optional<Duration> confirmed = roster.flatMap(this::confirmedAt);
    if (isFenced()) {
      abandoned.clear();
    }
    if (isVoter(self.node()) && abandoned.isEmpty()) {
      confirmed.ifPresent(this::extend);
    }
    return confirmed;
  }

  private void advance(Roster current) {
    Optional<Duration> confirmed = confirm();
    if (current.lists().size() > 1
        && current.isMajority(settlers(current))
        && current.newest().isMajority(upToDate(), current::isExcused)) {
      adopt(current.settle());
    } else if (!leaving && confirmed.filter(time -> time.compareTo(recently()) >= 0).isPresent()) {
      nextVoters(current).ifPresent(voters -> adopt(current.propose(self.node(), voters)));
    }
  }

  /** The latest time since which a majority has voted for this host. */
  private Optional<Duration> confirmedAt(Roster current) {
    List<Voter> votes = new ArrayList<>(List.of(self));
    if (current.isMajority(votes)) {
      return Optional.of(now);
    }
    Comparator<Peer> oldestFirst = Comparator.comparing(peer -> peer.askedAt);
    for (Peer peer : agreeing().sorted(oldestFirst.reversed()).toList()) {
      votes.add(peer.reply.orElseThrow().from());
      if (current.isMajority(votes)) {
        return Optional.of(peer.askedAt);
      }
    }
    return Optional.empty();
  }

  private void extend(Duration confirmed) {
    if (hasPassed(deadline)) {
      noteOutage();
      // Removed hosts may have returned, and been lost again, while this host could not know.
      peers.values().forEach(peer -> peer.fencedAt = latest(peer.fencedAt, now));
    }
    deadline = latest(deadline, confirmed.plus(timeout));
    Peer own = peer(self.node());
    own.votedAt = latest(own.votedAt, confirmed);
  }

  /** Without quorum, this host misses what the unreachable ones decide. */
  void noteOutage() {
    unreachableVoters().forEach(voter -> unsynced.add(voter.node()));
  }

  /** The voters that this host has missed, unless it shares a registry with one that has not. */
  List<String> unsynced() {
    unsynced.removeIf(node -> isReachable(node) || isDead(node) || !peers.containsKey(node));
    return List.copyOf(unsynced);
  }

  private Stream<Peer> agreeing() {
    return peers.values().stream()
        .filter(peer -> peer.reply.isPresent() && peer.reply.get().digest().equals(digest));
  }

  private List<Voter> settlers(Roster current) {
    return Stream.concat(
            Stream.of(self).filter(own -> settles(current)),
            agreeing()
                .flatMap(peer -> peer.reply.stream())
                .filter(Heartbeat::settles)
                .map(Heartbeat::from))
        .toList();
  }

  private List<Voter> upToDate() {
    return Stream.concat(
            Stream.of(self).filter(own -> isVoter(own.node()) && !isBehind()),
            agreeing()
                .flatMap(peer -> peer.reply.stream())
                .filter(reply -> isVoter(reply.from().node()) && !reply.behind().orElse(false))
                .map(Heartbeat::from))
        .toList();
  }

  private boolean settles(Roster current) {
    return current.lists().size() == 1
        || current.listed().stream()
            .filter(voter -> !isVoter(voter.node()) && !current.isDead(voter.node()))
            .allMatch(
                voter ->
                    hasPassed(peer(voter.node()).votedAt.plus(Voter.fencedAfter(voter.timeout()))));
  }

  /** The list that this host should propose, if any. */
  private Optional<List<Voter>> nextVoters(Roster current) {
    Map<String, Voter> reachable = new LinkedHashMap<>();
    reachablePeers(current).stream()
        .filter(this::isEligible)
        .forEach(voter -> reachable.put(voter.seat(), voter));
    reachable.put(self.seat(), self);
    List<Voter> voters = current.newest().voters();
    List<String> seats = voters.stream().map(Voter::seat).filter(reachable::containsKey).toList();
    if (!seats.isEmpty() && !seats.get(0).equals(self.seat())) {
      return Optional.empty();
    }
    // Hosts that were lost together are removed together: each change restarts the wait.
    boolean removes = voters.stream().anyMatch(this::isLost);
    Stream<Voter> awaited =
        voters.stream()
            .filter(voter -> !seats.contains(voter.seat()) && !current.isDead(voter.node()))
            .filter(voter -> !(removes && peer(voter.node()).isUnseenFor(voter.timeout(), now)));
    Stream<Voter> present =
        Stream.concat(seats.stream().map(reachable::get), reachable.values().stream())
            .sorted(Comparator.comparing(this::hasFailingDisk));
    List<Voter> next = Stream.concat(present, awaited).distinct().toList();
    boolean isSame = next.size() == voters.size() && next.stream().allMatch(v -> isVoter(v.node()));
    return isSame ? Optional.empty() : Optional.of(next);
  }

  private boolean hasFailingDisk(Voter host) {
    return isSelf(host.node())
        ? diskFails
        : peer(host.node()).reply.flatMap(Heartbeat::diskFails).orElse(false);
  }

  /** A removed host stays out during a partial partition, so that its ranks can be replaced. */
  private boolean isEligible(Voter host) {
    Peer peer = peer(host.node());
    return isVoter(host.node())
        || !peer.wasListed
        || (hasVote(host.node())
            && isSteady(peer)
            && peer.reply.orElseThrow().unreachable().stream().noneMatch(this::answers));
  }

  /** A host that is lost again and again waits longer each time. It gets no ranks meanwhile. */
  private boolean isSteady(Peer peer) {
    return peer.removals < 2
        || hasPassed(
            peer.steadySince.plus(
                timeout.multipliedBy(1L << Math.min(peer.removals - 2, MOST_DOUBLINGS))));
  }

  private List<Voter> reachablePeers(Roster current) {
    return peers.values().stream()
        .filter(peer -> peer.hasVoted)
        .flatMap(peer -> peer.answeredSince(recently()).stream())
        .filter(voter -> isMember(voter.node()) && !current.isDead(voter.node()))
        .toList();
  }

  /** For a member, Hazelcast gets the time to resolve a partial partition first. */
  private boolean isLost(Voter voter) {
    Duration wait = Voter.fencedAfter(voter.timeout()).multipliedBy(isMember(voter.node()) ? 2 : 1);
    return !isSelf(voter.node()) && peer(voter.node()).isUnseenFor(wait, now);
  }

  // Answers

  Optional<Roster> roster() {
    return roster;
  }

  String digest() {
    return digest;
  }

  /** When the quorum of this host expires, or has expired. */
  Duration deadline() {
    return deadline;
  }

  /** False before the deadline too, as soon as the majority is known to have another registry. */
  boolean holds() {
    if (hasPassed(deadline) || !(leaving || isVoter(self.node()))) {
      return false;
    }
    List<Voter> present = new ArrayList<>(List.of(self));
    roster.orElseThrow().lists().forEach(list -> present.addAll(list.voters()));
    peers.values().forEach(peer -> peer.reply.map(Heartbeat::from).ifPresent(present::add));
    present.removeIf(voter -> !isMember(voter.node()));
    return roster.get().isMajority(present);
  }

  /** Whether the hosts on these nodes are a majority. One that has restarted keeps its seat. */
  boolean isMajority(Collection<String> nodes) {
    List<Voter> hosts = new ArrayList<>(listed(nodes::contains));
    for (String node : nodes) {
      if (isSelf(node)) {
        hosts.add(self);
      } else {
        peer(node).reply.map(Heartbeat::from).ifPresent(hosts::add);
      }
    }
    return roster.filter(current -> current.isMajority(hosts)).isPresent();
  }

  /** The reachable hosts of this cluster, including those that are joining or leaving the list. */
  List<String> replicas() {
    return otherMembers().stream()
        .filter(node -> peer(node).hasVoted || roster.filter(r -> r.isListed(node)).isPresent())
        .filter(this::isReachable)
        .toList();
  }

  /** Whether the other hosts no longer need the vote of this one. */
  boolean hasLeft() {
    List<Voter> remaining = roster.map(this::reachablePeers).orElse(List.of());
    return remaining.isEmpty()
        || (!roster.get().isListed(self.node())
            && remaining.stream().allMatch(voter -> peer(voter.node()).digest.equals(digest)));
  }

  List<String> otherMembers() {
    return members.stream().filter(node -> !isSelf(node)).sorted().toList();
  }

  List<Voter> reachableVoters() {
    return listed(node -> isVoter(node) && isReachable(node) && !roster.get().isDead(node));
  }

  /** The listed hosts whose vote is missing. */
  List<Voter> unreachableVoters() {
    List<Voter> missing = listed(node -> !isReachable(node) && !roster.get().isExcused(node));
    if (missing.isEmpty()) {
      return missing;
    }
    List<String> restarted = reachablePeers(roster.get()).stream().map(Voter::seat).toList();
    return missing.stream()
        .filter(voter -> !voter.seat().equals(self.seat()) && !restarted.contains(voter.seat()))
        .toList();
  }

  private List<Voter> listed(Predicate<String> filter) {
    return roster.map(Roster::listed).orElse(List.of()).stream()
        .filter(voter -> filter.test(voter.node()))
        .toList();
  }

  boolean isMember(String node) {
    return isSelf(node) || members.contains(node);
  }

  boolean isReachable(String node) {
    return isSelf(node) || (isMember(node) && !peer(node).isUnseenFor(timeout, now));
  }

  /** The voters, and former ones, that have missed their last heartbeats. */
  List<String> suspects() {
    return peers.keySet().stream().filter(this::isSuspected).toList();
  }

  private boolean isSuspected(String node) {
    Duration missed = Voter.heartbeatInterval(timeout).multipliedBy(2);
    return !isSelf(node)
        && wasListed(node)
        && (!isMember(node) || (!hasExited(node) && peer(node).isUnseenFor(missed, now)));
  }

  /** Whether {@code reply} only repeats a recent vote, so that it can only extend the quorum. */
  boolean isRoutine(Heartbeat reply) {
    Peer peer = peer(reply.from().node());
    return !leaving
        && !hasPassed(deadline)
        && reply.digest().equals(digest)
        && peer.answeredSince(recently()).isPresent()
        && peer.reply.orElseThrow().equals(reply);
  }

  /** Whether {@code node} has answered with the current roster. */
  boolean hasVote(String node) {
    return peer(node).reply.filter(reply -> reply.digest().equals(digest)).isPresent();
  }

  boolean wasListed(String node) {
    return peers.containsKey(node) && peer(node).wasListed;
  }

  /** Whether the host on {@code node} has exited; its procs may still be exiting. */
  boolean hasExited(String node) {
    return peer(node).deadAt.isPresent();
  }

  boolean isDead(String node) {
    return !isMember(node) && peer(node).deadAt.filter(this::hasPassed).isPresent();
  }

  /** Counts until the last confirmation: the majority may have added the host again since. */
  Optional<Duration> fencedFor(String node) {
    if (hasExited(node)) {
      return peer(node).deadAt.filter(any -> isDead(node)).map(now::minus);
    }
    boolean isPresent = wasListed(node) ? isReachable(node) : isMember(node);
    if (isPresent || roster.filter(known -> known.isListed(node)).isPresent() || !holds()) {
      return Optional.empty();
    }
    return Optional.of(deadline.minus(timeout).minus(peer(node).fencedAt))
        .filter(time -> !time.isNegative());
  }

  /** The nodes that are dead or fenced. */
  List<String> fencedNodes() {
    return List.copyOf(peers.keySet()).stream().filter(n -> fencedFor(n).isPresent()).toList();
  }

  private boolean isVoter(String node) {
    return roster.isPresent() && roster.get().newest().contains(node);
  }

  private boolean isSelf(String node) {
    return self.node().equals(node);
  }

  private Peer peer(String node) {
    return peers.computeIfAbsent(node, unknown -> new Peer(now, Voter.fencedAfter(timeout)));
  }

  private Duration recently() {
    return now.minus(timeout.dividedBy(3));
  }

  private boolean hasPassed(Duration time) {
    return now.compareTo(time) >= 0;
  }

  private static Duration latest(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
