package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.registry.Members;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/** Tracks the members that one host sees, and when each last answered, by that host's clock. */
public final class FailureDetector {

  public static final Duration NEVER = Duration.ofSeconds(Long.MIN_VALUE);

  private static final Duration PEER_RETENTION = Duration.ofDays(1);

  private final Voter self;
  private final SeatRules rules;
  private final Duration timeout;

  /** For how long an answer counts as recent. */
  private final Duration recent;

  private final Duration fencedAfter;
  private final Map<String, Peer> peers = new LinkedHashMap<>();
  private List<String> view = List.of();
  private Set<String> members = Set.of();
  private List<String> otherMembers = List.of();
  private Duration now;

  /** Whether this seat may have given votes that {@link #peers} does not record. */
  private boolean hasUnknownVotes;

  FailureDetector(Voter self, SeatRules rules, Duration now) {
    this.self = self;
    this.rules = rules;
    this.timeout = self.timeout();
    this.recent = timeout.dividedBy(3);
    this.fencedAfter = Voter.fencedAfter(timeout);
    this.now = now;
    this.hasUnknownVotes = rules.mayHaveVotedBefore();
  }

  /** Sets the time, and the hosts that share a registry with this one. */
  void update(Duration time, List<String> hosts) {
    now = time;
    if (!view.equals(hosts)) {
      hosts.stream().filter(node -> !isMember(node)).map(this::peer).forEach(this::onJoined);
      view = List.copyOf(hosts);
      members = new HashSet<>(hosts);
      otherMembers = hosts.stream().filter(node -> !isSelf(node)).sorted().toList();
    }
  }

  private void onJoined(Peer peer) {
    peer.joinedAt = now;
    peer.seenAt = now;
    peer.steadySince = now;
  }

  /**
   * Records a reply, unless a later request was answered already. Returns whether the reply was
   * recorded.
   */
  boolean onReply(Heartbeat reply, Duration askedAt) {
    Peer peer = peer(reply.from().node());
    if (askedAt.compareTo(peer.askedAt) < 0) {
      return false;
    }
    if (peer.reply.isEmpty()) {
      peer.metAt = now;
    }
    peer.reply = Optional.of(reply);
    peer.repliedAt = now;
    peer.askedAt = askedAt;
    if (peer.isUnseenFor(recent, now)) {
      peer.steadySince = now;
    }
    peer.seenAt = now;
    peer.abstains = false;
    return true;
  }

  /** Discards all observations, because this host changes to another cluster. */
  void reset() {
    hasUnknownVotes = true;
    peers.clear();
    members.stream().sorted().map(this::peer).forEach(this::onJoined);
  }

  /** Discards the nodes that have long been neither members nor in {@code roster}. */
  void prune(Roster roster) {
    peers
        .keySet()
        .removeIf(
            node ->
                !isMember(node)
                    && !roster.isListed(node)
                    && hasPassed(peers.get(node).fencedAt.plus(PEER_RETENTION)));
  }

  Peer peer(String node) {
    return peers.computeIfAbsent(node, unknown -> new Peer(now, fencedAfter, hasUnknownVotes));
  }

  public boolean isKnown(String node) {
    return peers.containsKey(node);
  }

  void forEach(BiConsumer<String, Peer> action) {
    peers.forEach(action);
  }

  List<String> knownNodes() {
    return new ArrayList<>(peers.keySet());
  }

  boolean isSelf(String node) {
    return self.node().equals(node);
  }

  public boolean isMember(String node) {
    return isSelf(node) || members.contains(node);
  }

  /** Whether the host on {@code node} has gone. */
  boolean hasDeparted(String node) {
    return !isMember(node) || rules.hasDeparted(() -> peer(node));
  }

  /** Whether {@code node} has shown that it is no host of the same kind. */
  public boolean abstains(String node) {
    return peer(node).abstains;
  }

  /** Whether a voter that may be alive has left the cluster, and was seen within {@code time}. */
  public boolean missesVoter(Duration time) {
    return suspects().stream()
        .filter(node -> !isMember(node))
        .map(this::peer)
        .anyMatch(peer -> peer.deadAt.isEmpty() && !peer.isUnseenFor(time, now));
  }

  /** The other members that are hosts of the same kind, or may be. */
  List<Peer> candidates() {
    return otherMembers.stream().map(this::peer).filter(peer -> !peer.abstains).toList();
  }

  public List<String> otherMembers() {
    return otherMembers;
  }

  boolean isLarge() {
    return members.size() > Members.SMALL_CLUSTER;
  }

  public boolean isReachable(String node) {
    return isSelf(node) || (isMember(node) && !peer(node).isUnseenFor(timeout, now));
  }

  public boolean answers(String node) {
    return isSelf(node) || peer(node).answeredSince(recently()).isPresent();
  }

  /**
   * Whether to propose the removal of {@code voter}. The removal is settled only once the votes for
   * that host have expired. The wait is doubled for a host that is still a cluster member, so that
   * Hazelcast can resolve a partial partition first.
   */
  boolean isLost(Voter voter) {
    Duration wait = Voter.fencedAfter(voter.timeout());
    // Shorten the wait by half a tick. A reply arrives just after a tick, so the full wait would
    // always last one more tick.
    Duration early = wait.minus(Voter.heartbeatInterval(voter.timeout()).dividedBy(2));
    return !isSelf(voter.node())
        && peer(voter.node()).isUnseenFor(isMember(voter.node()) ? wait.plus(wait) : early, now);
  }

  /** The voters, and former ones, that have missed their last heartbeats. */
  List<String> suspects() {
    Duration missed = Voter.heartbeatInterval(timeout).multipliedBy(2);
    List<String> suspects = new ArrayList<>();
    peers.forEach(
        (node, peer) -> {
          boolean isUnresponsive = peer.deadAt.isEmpty() && peer.isUnseenFor(missed, now);
          if (!isSelf(node) && peer.wasListed && (!isMember(node) || isUnresponsive)) {
            suspects.add(node);
          }
        });
    return suspects;
  }

  /** The peers whose reply to a request sent after {@code time} carried {@code digest}. */
  List<Peer> agreeingAfter(Duration time, String digest) {
    List<Peer> agreeing = new ArrayList<>();
    for (Peer peer : peers.values()) {
      if (peer.askedAt.compareTo(time) > 0 && peer.hasAnsweredWith(digest)) {
        agreeing.add(peer);
      }
    }
    return agreeing;
  }

  /** Returns this host, followed by the hosts of {@code agreeing}. */
  List<Voter> hostsOf(List<Peer> agreeing) {
    List<Voter> hosts = new ArrayList<>(List.of(self));
    agreeing.forEach(peer -> hosts.add(peer.reply.orElseThrow().from()));
    return hosts;
  }

  public Duration now() {
    return now;
  }

  Duration recently() {
    return now.minus(recent);
  }

  public boolean hasPassed(Duration time) {
    return now.compareTo(time) >= 0;
  }

  public static Duration latest(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
