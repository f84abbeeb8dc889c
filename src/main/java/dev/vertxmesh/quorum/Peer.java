package dev.vertxmesh.quorum;

import java.time.Duration;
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

  /** When it last replied, joined the cluster, or was added to the voter list. */
  Duration seenAt;

  /** The latest time at which it may have received a vote of the observer. */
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

  Peer(Duration now, Duration fencedAfter) {
    askedAt = now;
    seenAt = now;
    steadySince = now;
    listedAt = now;
    votedAt = now;
    fencedAt = now.plus(fencedAfter);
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
