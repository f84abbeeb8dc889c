package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Carries the wait for a lost voter over changes of the voter list.
 *
 * <p>The majority that removes a voter need not overlap one that confirmed it under an earlier
 * list. A host that drops lists therefore assumes that they have just confirmed every voter. The
 * majority that settles the change does overlap theirs, so its last vote is an earlier bound. That
 * bound is true for all hosts with the same roster, and spreads with their replies.
 */
final class LastVotes {

  private final Voter self;
  private final FailureDetector peers;
  private final LocalRoster roster;

  LastVotes(Voter self, FailureDetector peers, LocalRoster roster) {
    this.self = self;
    this.peers = peers;
    this.roster = roster;
  }

  /**
   * The value of {@link Heartbeat#voteAgesMs}. It is absent at rest, so that replies stay equal.
   */
  Optional<Map<String, Long>> report() {
    Map<String, Long> ages = new TreeMap<>();
    for (String node : reported()) {
      ages.put(node, peers.now().minus(peers.peer(node).votedAt).toMillis());
    }
    return ages.isEmpty() ? Optional.empty() : Optional.of(ages);
  }

  /**
   * The silent voters; during a change of a small list, also those that may just have been lost.
   */
  private List<String> reported() {
    boolean all =
        !peers.isLarge() && roster.get().filter(known -> known.lists().size() > 1).isPresent();
    return roster.nodes(
        node -> !peers.isSelf(node) && (all || !peers.isMember(node) || !peers.answers(node)));
  }

  /** Takes over the bounds in the latest reply of a peer that has the same roster. */
  void learnFrom(Peer sender) {
    for (String node : sender.voteAgesMs().keySet()) {
      if (!peers.isSelf(node)) {
        peers.peer(node).boundInheritedVotes(lastVote(sender, node));
      }
    }
  }

  /** Settles the newest list of the roster, on which a majority must agree. */
  void settle(Roster current) {
    Map<String, Duration> bounds = new TreeMap<>();
    reported().forEach(node -> bounds.put(node, lastVoteOfMajority(current, node)));
    roster.adopt(current.settle());
    bounds.forEach((node, time) -> peers.peer(node).boundInheritedVotes(time));
  }

  /** The earliest time since which some majority of all lists has not voted for {@code node}. */
  private Duration lastVoteOfMajority(Roster current, String node) {
    List<Peer> agreeing = peers.agreeingAfter(FailureDetector.NEVER, roster.digest());
    agreeing.sort(Comparator.comparing(peer -> lastVote(peer, node)));
    List<Voter> hosts = new ArrayList<>(List.of(self));
    Duration last = peers.peer(node).votedAt;
    for (Peer peer : agreeing) {
      if (current.isMajority(hosts)) {
        break;
      }
      hosts.add(peer.reply.orElseThrow().from());
      last = FailureDetector.latest(last, lastVote(peer, node));
    }
    return last;
  }

  /** A reply without an age counts as a vote at its arrival. */
  static Duration lastVote(Peer sender, String node) {
    return sender.repliedAt.minusMillis(sender.voteAgesMs().getOrDefault(node, 0L));
  }
}
