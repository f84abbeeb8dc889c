package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * The state that one host, the observer, keeps about another node, the peer. All times are on the
 * observer's clock.
 */
final class Peer {

  /** The peer's latest reply. */
  Optional<Heartbeat> reply = Optional.empty();

  /** When the request of that reply was sent. */
  Duration askedAt;

  /** When that reply arrived. */
  Duration repliedAt = FailureDetector.NEVER;

  /** When its first reply arrived. */
  Duration metAt = FailureDetector.NEVER;

  /** When it last became a member. */
  Duration joinedAt = FailureDetector.NEVER;

  /** When it last replied, joined the cluster, or was added to the voter list. */
  Duration seenAt;

  /** The latest time at which it may have received a vote of the observer. */
  Duration ownVoteAt;

  /** Like {@link #ownVoteAt}, but also covers the majorities of lists that have been dropped. */
  Duration votedAt;

  /** The time from which the peer counts as fenced, provided that it is in no voter list. */
  Duration fencedAt;

  /** When its procs will have exited, once it is known to be dead. */
  Optional<Duration> deadAt = Optional.empty();

  /** When its latest request arrived. */
  Duration requestedAt = FailureDetector.NEVER;

  /** The digest in its latest request or reply. */
  String digest = "";

  /** The start of its current uninterrupted period as a responsive member. */
  Duration steadySince;

  /** When it was last added to the voter list. */
  Duration listedAt;

  /** How often in a row it was removed from the voter list soon after it had been added. */
  int removals;

  /** Whether it has ever been in a voter list. */
  boolean wasListed;

  /** Whether it has ever replied with the observer's roster. */
  boolean hasVoted;

  /** Whether the last heartbeat to the peer found no handler. */
  boolean abstains;

  Peer(Duration now, Duration fencedAfter, boolean mayHaveVote) {
    askedAt = now;
    seenAt = now;
    steadySince = now;
    listedAt = now;
    ownVoteAt = mayHaveVote ? now : FailureDetector.NEVER;
    votedAt = now;
    fencedAt = now.plus(fencedAfter);
  }

  void onVoteGiven(Duration now) {
    ownVoteAt = now;
    votedAt = now;
  }

  /** Notes that no dropped list has confirmed the peer after {@code time}. */
  void boundInheritedVotes(Duration time) {
    if (time.compareTo(votedAt) < 0) {
      votedAt = FailureDetector.latest(ownVoteAt, time);
    }
    // An observer that has joined after the loss of the peer continues the wait of the others.
    if (joinedAt.equals(FailureDetector.NEVER) && votedAt.compareTo(seenAt) < 0) {
      seenAt = votedAt;
    }
  }

  Map<String, Long> voteAgesMs() {
    return reply.flatMap(Heartbeat::voteAgesMs).orElse(Map.of());
  }

  boolean isUnseenFor(Duration time, Duration now) {
    return now.minus(seenAt).compareTo(time) >= 0;
  }

  /** The host, if it has answered a request that was sent at {@code time} or later. */
  Optional<Voter> answeredSince(Duration time) {
    return reply.isPresent() && askedAt.compareTo(time) >= 0
        ? Optional.of(reply.get().from())
        : Optional.empty();
  }

  boolean hasAnsweredWith(String roster) {
    return reply.isPresent() && reply.get().digest().equals(roster);
  }
}
