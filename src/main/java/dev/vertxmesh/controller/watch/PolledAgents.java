package dev.vertxmesh.controller.watch;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The agents that a controller polls, and what is left of their leases. One that does not answer is
 * asked less often. Times are durations, from a clock that never goes back.
 */
final class PolledAgents {

  private static final int MOST_DOUBLINGS = 16;

  private final Duration interval;
  private final Duration lease;
  private final Duration longestWait;
  private final Map<String, Agent> agents = new HashMap<>();
  private Duration firstLease = Duration.ZERO;

  private static final class Agent {
    private int misses;
    private boolean unreachable;
    private Optional<Duration> notBefore = Optional.empty();
    private Optional<Duration> askedAt = Optional.empty();
    private Duration renewedAt;

    Agent(Duration firstLease) {
      this.renewedAt = firstLease;
    }
  }

  /**
   * No agents yet.
   *
   * @param interval between two polls of an agent that answers
   * @param lease that each poll renews; zero if it never lapses
   */
  PolledAgents(Duration interval, Duration lease) {
    this.interval = interval;
    this.lease = lease;
    Duration third = lease.isZero() ? Duration.ofDays(1) : lease.dividedBy(3);
    this.longestWait = third.compareTo(interval) < 0 ? interval : third;
  }

  /**
   * These agents have ranks now. Others get a first lease later, with the request to start ranks.
   */
  void begin(Set<String> names, Duration now) {
    agents.keySet().retainAll(names);
    firstLease = now;
  }

  /** Whether to ask {@code name} now; if so, it counts as asked until it answers or misses. */
  boolean ask(String name, Duration now) {
    Agent agent = agents.computeIfAbsent(name, fresh -> new Agent(firstLease));
    boolean tooEarly = agent.notBefore.filter(earliest -> now.compareTo(earliest) < 0).isPresent();
    if (agent.askedAt.isPresent() || tooEarly) {
      return false;
    }
    agent.askedAt = Optional.of(now);
    return true;
  }

  /** It answered; true if it was unreachable until now. */
  boolean answered(String name) {
    Agent agent = agents.computeIfAbsent(name, fresh -> new Agent(firstLease));
    boolean wasUnreachable = agent.misses > 0;
    agent.misses = 0;
    agent.unreachable = false;
    agent.askedAt = Optional.empty();
    agent.notBefore = Optional.empty();
    return wasUnreachable;
  }

  /**
   * It did not answer. That says nothing if it has answered since, or is to be asked anew.
   *
   * @param askedAt when the question was asked
   * @param gone whether its address has no handler: its host may be about to say why it ended, so
   *     that counts only the second time
   * @return whether it is unreachable since now
   */
  boolean missed(String name, Duration askedAt, boolean gone, Duration now) {
    Agent agent = agents.get(name);
    if (agent == null || !agent.askedAt.equals(Optional.of(askedAt))) {
      return false;
    }
    agent.misses++;
    agent.askedAt = Optional.empty();
    Duration wait = interval.multipliedBy(1L << Math.min(agent.misses - 1, MOST_DOUBLINGS));
    agent.notBefore = Optional.of(now.plus(wait.compareTo(longestWait) < 0 ? wait : longestWait));
    boolean news = !agent.unreachable && (!gone || agent.misses > 1);
    agent.unreachable |= news;
    return news;
  }

  /** It did not answer, perhaps because this node is late: it is asked again. */
  void excuse(String name) {
    Optional.ofNullable(agents.get(name)).ifPresent(agent -> agent.askedAt = Optional.empty());
  }

  /**
   * The cluster has changed: all are asked again without further delay. What a node was asked while
   * it was away may never be answered.
   */
  void retryAll() {
    for (Agent agent : agents.values()) {
      agent.notBefore = Optional.empty();
      agent.askedAt = Optional.empty();
    }
  }

  /** It is asked again without further delay. */
  void retry(String name) {
    excuse(name);
    Optional.ofNullable(agents.get(name)).ifPresent(agent -> agent.notBefore = Optional.empty());
  }

  /** Whether it has missed a poll, or leaves one unanswered for longer than {@code patience}. */
  boolean isSilent(String name, Duration patience, Duration now) {
    Agent agent = agents.get(name);
    return agent != null
        && (agent.misses > 0
            || agent.askedAt.filter(at -> now.minus(at).compareTo(patience) > 0).isPresent());
  }

  /** It confirmed the renewal that was sent to it at that time. */
  void renewed(String name, Duration sentAt) {
    Agent agent = agents.computeIfAbsent(name, fresh -> new Agent(firstLease));
    if (sentAt.compareTo(agent.renewedAt) > 0) {
      agent.renewedAt = sentAt;
    }
  }

  /** How much of its lease is left at least; zero once it may have lapsed. */
  Duration leaseLeft(String name, Duration now) {
    Duration since =
        Optional.ofNullable(agents.get(name)).map(agent -> agent.renewedAt).orElse(firstLease);
    Duration left = lease.minus(now.minus(since));
    return left.isNegative() ? Duration.ZERO : left;
  }
}
