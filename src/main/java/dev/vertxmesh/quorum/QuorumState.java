package dev.vertxmesh.quorum;

import dev.vertxmesh.quorum.Roster.Liveness;
import dev.vertxmesh.quorum.VoterStore.Stored;
import dev.vertxmesh.registry.Members;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
 *
 * <p>In a large cluster, only a {@linkplain #isSpeaker speaker} spreads changes. That delays votes
 * and changes, which no rule depends on.
 */
final class QuorumState {

  private static final Duration PEER_RETENTION = Duration.ofDays(1);
  private static final Duration NEVER = Duration.ofSeconds(Long.MIN_VALUE);

  /** A host that is lost after so many timeouts in the list does not count as flapping. */
  private static final int STABLE_TIMEOUTS = 20;

  /** The wait of a flapping host doubles up to 2^this timeouts. */
  private static final int MOST_DOUBLINGS = 3;

  private final Voter self;
  private final Duration timeout;

  /** For how long an answer counts as recent. */
  private final Duration recent;

  private final Duration fencedAfter;
  private final int initialHosts;
  private final Duration exitGrace;
  private final Map<String, Peer> peers = new LinkedHashMap<>();
  private final Set<String> unsynced = new LinkedHashSet<>();
  private final List<String> toAbsorb = new ArrayList<>();

  /** The clusters that this host has left, and that may still have a majority without it. */
  private final List<Roster> abandoned = new ArrayList<>();

  private Optional<Roster> roster = Optional.empty();
  private String digest = "";
  private List<Voter> listed = List.of();

  /** The nodes in the newest list. */
  private Set<String> voters = Set.of();

  private List<String> view = List.of();
  private Set<String> members = Set.of();
  private List<String> otherMembers = List.of();
  private Duration now;
  private Duration deadline;
  private Duration proposedAt = NEVER;

  /** When the newest list was last found not ready to be settled. */
  private Duration pendingAt = NEVER;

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
    this.recent = timeout.dividedBy(3);
    this.fencedAfter = Voter.fencedAfter(timeout);
    this.initialHosts = initialHosts;
    this.exitGrace = exitGrace;
    this.now = now;
    this.deadline = now;
  }

  // Inputs

  /** Sets the time, and the hosts that share a registry with this one. */
  QuorumState at(Duration time, List<String> hosts) {
    now = time;
    if (!view.equals(hosts)) {
      hosts.stream().filter(node -> !isMember(node)).map(this::peer).forEach(this::onJoined);
      view = List.copyOf(hosts);
      members = new HashSet<>(hosts);
      otherMembers = hosts.stream().filter(node -> !isSelf(node)).sorted().toList();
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
    if (request.roster().isPresent() && !request.digest().equals(digest)) {
      learn(request.roster().get(), request.quorum());
    }
  }

  void onReply(Heartbeat reply, Duration askedAt) {
    onRequest(reply);
    Peer peer = peer(reply.from().node());
    if (askedAt.compareTo(peer.askedAt) >= 0) {
      peer.reply = Optional.of(reply);
      peer.askedAt = askedAt;
      if (peer.isUnseenFor(recent, now)) {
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
    return heartbeat(node, isSpeaker()).asRequest();
  }

  private Heartbeat heartbeat(String node, boolean mayHaveNews) {
    Optional<Roster> news =
        mayHaveNews && roster.isPresent() && !peer(node).digest.equals(digest)
            ? roster
            : Optional.empty();
    return new Heartbeat(
        self,
        digest,
        news,
        news.isPresent() && holds(),
        roster.isPresent() && settles(roster.get()),
        isVoter(self.node()) ? List.of() : nodes(other -> isVoter(other) && !answers(other)),
        unsynced(),
        Optional.of(isBehind()),
        Optional.of(diskFails));
  }

  boolean isLarge() {
    return members.size() > Members.SMALL_CLUSTER;
  }

  /**
   * Whether this host sends its roster unasked, and asks between its regular heartbeats. If all
   * did, each change would cost the cube of their number. The others get a roster in any reply.
   */
  boolean isSpeaker() {
    return !isLarge() || leaving || (roster.isPresent() && isSelf(roster.get().newest().author()));
  }

  boolean isBehind() {
    return hasReplica
        && isVoter(self.node())
        && roster.orElseThrow().lists().size() > 1
        && !caughtUp.equals(digest);
  }

  private boolean answers(String node) {
    return isSelf(node) || peer(node).answeredSince(recently()).isPresent();
  }

  Heartbeat reply(String node) {
    if (isVoter(node)) {
      peer(node).votedAt = now;
    }
    return heartbeat(node, true);
  }

  /** Counts the votes, and changes the roster if that is due. */
  void advance() {
    roster.ifPresentOrElse(this::advance, this::found);
  }

  private void found() {
    List<Peer> others = otherMembers.stream().map(this::peer).filter(p -> !p.abstains).toList();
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

  /** Only counts the votes, after a reply that {@link #isRoutine}. */
  void recount() {
    if (roster.orElseThrow().isMajority(hostsOf(agreeingAfter(deadline.minus(timeout))))) {
      confirm(roster.get());
    }
  }

  /** Returns since when a majority has voted. */
  private Optional<Duration> confirm(Roster current) {
    Optional<Duration> confirmed = confirmedAt(current);
    if (isFenced()) {
      abandoned.clear();
    }
    if (isVoter(self.node()) && abandoned.isEmpty()) {
      confirmed.ifPresent(this::extend);
    }
    return confirmed;
  }

  private void advance(Roster current) {
    Optional<Duration> confirmed = confirm(current);
    if (current.lists().size() > 1
        && current.isMajority(votes(settles(current), Heartbeat::settles))
        && current.newest().isMajority(upToDate(), current::isExcused)) {
      if (isSpeaker() || hasPassed(pendingAt.plus(recent))) {
        adopt(current.settle());
      }
      return;
    }
    pendingAt = now;
    if (!leaving
        && (!isLarge() || hasPassed(proposedAt.plus(Voter.heartbeatInterval(timeout))))
        && !isComplete(current)
        && confirmed.filter(time -> time.compareTo(recently()) >= 0).isPresent()) {
      nextVoters(current)
          .ifPresent(
              next -> {
                proposedAt = now;
                adopt(current.propose(self.node(), next));
              });
    }
  }

  /** The latest time since which a majority has voted for this host. */
  private Optional<Duration> confirmedAt(Roster current) {
    List<Peer> agreeing = agreeingAfter(NEVER);
    agreeing.sort((one, other) -> other.askedAt.compareTo(one.askedAt));
    List<Voter> votes = hostsOf(agreeing);
    // Bisects for the fewest peers that make a majority.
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
        : Optional.of(fewest == 0 ? now : agreeing.get(fewest - 1).askedAt);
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

  /** The peers that have answered, with the current roster, a request sent after {@code time}. */
  private List<Peer> agreeingAfter(Duration time) {
    List<Peer> agreeing = new ArrayList<>();
    for (Peer peer : peers.values()) {
      if (peer.askedAt.compareTo(time) > 0 && peer.hasAnsweredWith(digest)) {
        agreeing.add(peer);
      }
    }
    return agreeing;
  }

  /** This host, and then those of {@code agreeing}. */
  private List<Voter> hostsOf(List<Peer> agreeing) {
    List<Voter> hosts = new ArrayList<>(List.of(self));
    agreeing.forEach(peer -> hosts.add(peer.reply.orElseThrow().from()));
    return hosts;
  }

  /** The hosts whose vote passes {@code test}, with this one if {@code own}. */
  private List<Voter> votes(boolean own, Predicate<Heartbeat> test) {
    List<Peer> agreeing = agreeingAfter(NEVER);
    agreeing.removeIf(peer -> !test.test(peer.reply.orElseThrow()));
    return hostsOf(agreeing).subList(own ? 0 : 1, agreeing.size() + 1);
  }

  private List<Voter> upToDate() {
    return votes(
        isVoter(self.node()) && !isBehind(),
        reply -> isVoter(reply.from().node()) && !reply.behind().orElse(false));
  }

  private boolean settles(Roster current) {
    return current.lists().size() == 1
        || listed(node -> !isVoter(node) && !current.isDead(node)).stream()
            .allMatch(
                voter ->
                    hasPassed(peer(voter.node()).votedAt.plus(Voter.fencedAfter(voter.timeout()))));
  }

  /** Whether there is no host to add to the newest list, and none to remove. */
  private boolean isComplete(Roster current) {
    for (Voter voter : current.newest().voters()) {
      if (current.isDead(voter.node()) || isLost(voter)) {
        return false;
      }
    }
    return isVoter(self.node()) && voters.containsAll(otherMembers);
  }

  /** The list that this host should propose, if any. */
  private Optional<List<Voter>> nextVoters(Roster current) {
    Map<String, Voter> reachable = new LinkedHashMap<>();
    reachablePeers(current).stream()
        .filter(this::isEligible)
        .forEach(voter -> reachable.put(voter.seat(), voter));
    reachable.put(self.seat(), self);
    List<Voter> newest = current.newest().voters();
    List<String> seats = newest.stream().map(Voter::seat).filter(reachable::containsKey).toList();
    if (!seats.isEmpty() && !seats.get(0).equals(self.seat())) {
      return Optional.empty();
    }
    // Hosts that were lost together are removed together: each change restarts the wait.
    boolean removes = newest.stream().anyMatch(this::isLost);
    Stream<Voter> awaited =
        newest.stream()
            .filter(voter -> !reachable.containsKey(voter.seat()) && !current.isDead(voter.node()))
            .filter(voter -> !(removes && peer(voter.node()).isUnseenFor(voter.timeout(), now)));
    Stream<Voter> present =
        Stream.concat(seats.stream().map(reachable::get), reachable.values().stream())
            .sorted(Comparator.comparing(this::hasFailingDisk));
    List<Voter> next = Stream.concat(present, awaited).distinct().toList();
    boolean isSame = next.size() == newest.size() && next.stream().allMatch(v -> isVoter(v.node()));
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
    List<Voter> reachable = new ArrayList<>();
    peers.forEach(
        (node, peer) -> {
          if (peer.hasVoted && isMember(node) && !current.isDead(node)) {
            peer.answeredSince(recently()).ifPresent(reachable::add);
          }
        });
    return reachable;
  }

  /** For a member, Hazelcast gets the time to resolve a partial partition first. */
  private boolean isLost(Voter voter) {
    Duration wait = Voter.fencedAfter(voter.timeout());
    return !isSelf(voter.node())
        && peer(voter.node()).isUnseenFor(isMember(voter.node()) ? wait.plus(wait) : wait, now);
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
    List<Voter> present = listed(this::isMember);
    if (present.size() == listed.size() && roster.isPresent()) {
      return true;
    }
    present.add(self);
    peers.values().forEach(peer -> peer.reply.map(Heartbeat::from).ifPresent(present::add));
    present.removeIf(voter -> !isMember(voter.node()));
    return roster.orElseThrow().isMajority(present);
  }

  /** Whether the hosts on these nodes are a majority. One that has restarted keeps its seat. */
  boolean isMajority(Collection<String> nodes) {
    List<Voter> hosts = listed(new HashSet<>(nodes)::contains);
    for (String node : nodes) {
      if (isSelf(node)) {
        hosts.add(self);
      } else {
        peer(node).reply.map(Heartbeat::from).ifPresent(hosts::add);
      }
    }
    return roster.isPresent() && roster.get().isMajority(hosts);
  }

  /** The reachable hosts of this cluster, including those that are joining or leaving the list. */
  List<String> replicas() {
    List<String> replicas = new ArrayList<>(otherMembers.size());
    for (String node : otherMembers) {
      if ((peer(node).hasVoted || isListed(node)) && isReachable(node)) {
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
            && remaining.stream().allMatch(voter -> peer(voter.node()).digest.equals(digest)));
  }

  List<String> otherMembers() {
    return otherMembers;
  }

  List<String> reachableVoters() {
    return nodes(node -> isVoter(node) && isReachable(node) && !roster.get().isDead(node));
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
    List<Voter> found = new ArrayList<>();
    for (Voter voter : listed) {
      if (filter.test(voter.node())) {
        found.add(voter);
      }
    }
    return found;
  }

  private List<String> nodes(Predicate<String> filter) {
    List<String> nodes = new ArrayList<>();
    listed(filter).forEach(voter -> nodes.add(voter.node()));
    return nodes;
  }

  boolean isMember(String node) {
    return isSelf(node) || members.contains(node);
  }

  boolean isReachable(String node) {
    return isSelf(node) || (isMember(node) && !peer(node).isUnseenFor(timeout, now));
  }

  /** The voters, and former ones, that have missed their last heartbeats. */
  List<String> suspects() {
    Duration missed = Voter.heartbeatInterval(timeout).multipliedBy(2);
    List<String> suspects = new ArrayList<>();
    peers.forEach(
        (node, peer) -> {
          boolean isSilent = peer.deadAt.isEmpty() && peer.isUnseenFor(missed, now);
          if (!isSelf(node) && peer.wasListed && (!isMember(node) || isSilent)) {
            suspects.add(node);
          }
        });
    return suspects;
  }

  /** Whether {@code reply} only extends the quorum. Any other effect has to wait for a tick. */
  boolean isRoutine(Heartbeat reply) {
    Peer peer = peer(reply.from().node());
    return !leaving
        && !hasPassed(deadline)
        && reply.digest().equals(digest)
        && peer.answeredSince(recently()).isPresent()
        && (!isSpeaker() || peer.reply.orElseThrow().equals(reply));
  }

  /** Whether {@code node} has answered with the current roster. */
  boolean hasVote(String node) {
    return peer(node).hasAnsweredWith(digest);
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
    if (isPresent || isListed(node) || !holds()) {
      return Optional.empty();
    }
    return Optional.of(deadline.minus(timeout).minus(peer(node).fencedAt))
        .filter(time -> !time.isNegative());
  }

  /** The nodes that are dead or fenced. */
  List<String> fencedNodes() {
    List<String> fenced = new ArrayList<>(peers.keySet());
    fenced.removeIf(node -> fencedFor(node).isEmpty());
    return fenced;
  }

  private boolean isVoter(String node) {
    return voters.contains(node);
  }

  private boolean isListed(String node) {
    return isVoter(node) || (roster.isPresent() && roster.get().isListed(node));
  }

  private boolean isSelf(String node) {
    return self.node().equals(node);
  }

  private Peer peer(String node) {
    return peers.computeIfAbsent(node, unknown -> new Peer(now, fencedAfter));
  }

  private Duration recently() {
    return now.minus(recent);
  }

  private boolean hasPassed(Duration time) {
    return now.compareTo(time) >= 0;
  }

  private static Duration latest(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
