package dev.vertxmesh.controller.watch;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The agents that a controller polls, and the time left on their leases. Polls of an unresponsive
 * agent back off. Times are durations on a monotonic clock.
 */
final class PolledAgents {

  private static final int MAX_DOUBLINGS = 16;

  private final Duration interval;
  private final Duration lease;
  private final Duration maxWait;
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
   * Creates an empty set of agents.
   *
   * @param interval the time between two polls of an agent that answers
   * @param lease the lease that each poll renews; zero if it never expires
   */
  PolledAgents(Duration interval, Duration lease) {
    this.interval = interval;
    this.lease = lease;
    Duration third = lease.isZero() ? Duration.ofDays(1) : lease.dividedBy(3);
    this.maxWait = third.compareTo(interval) < 0 ? interval : third;
  }

  /**
   * Forgets the agents that no longer have ranks. An agent that is added later gets its first lease
   * with a start request, so its lease counts from now.
   */
  void begin(Set<String> names, Duration now) {
    agents.keySet().retainAll(names);
    firstLease = now;
  }

  /**
   * Whether to poll {@code name} now. If so, the poll is pending until it is answered or missed.
   */
  boolean ask(String name, Duration now) {
    Agent agent = agents.computeIfAbsent(name, fresh -> new Agent(firstLease));
    boolean tooEarly = agent.notBefore.filter(earliest -> now.compareTo(earliest) < 0).isPresent();
    if (agent.askedAt.isPresent() || tooEarly) {
      return false;
    }
    agent.askedAt = Optional.of(now);
    return true;
  }

  /** Records a reply, and returns whether the agent was unreachable until now. */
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
   * Records a missed poll, unless the agent has replied since or the poll was discarded.
   *
   * @param askedAt when the poll was sent
   * @param gone whether the agent's address has no handler; the first such miss does not make the
   *     agent unreachable, because its host may be about to report why it exited
   * @return whether the agent has just become unreachable
   */
  boolean missed(String name, Duration askedAt, boolean gone, Duration now) {
    Agent agent = agents.get(name);
    if (agent == null || !agent.askedAt.equals(Optional.of(askedAt))) {
      return false;
    }
    agent.misses++;
    agent.askedAt = Optional.empty();
    Duration wait = interval.multipliedBy(1L << Math.min(agent.misses - 1, MAX_DOUBLINGS));
    agent.notBefore = Optional.of(now.plus(wait.compareTo(maxWait) < 0 ? wait : maxWait));
    boolean newlyUnreachable = !agent.unreachable && (!gone || agent.misses > 1);
    agent.unreachable |= newlyUnreachable;
    return newlyUnreachable;
  }

  /** Discards a missed poll that a stall of this node may have caused, so that it is repeated. */
  void discardMiss(String name) {
    Optional.ofNullable(agents.get(name)).ifPresent(agent -> agent.askedAt = Optional.empty());
  }

  /**
   * Makes all agents due for a poll after a membership change: a request that was sent to an absent
   * node may never be answered.
   */
  void retryAll() {
    for (Agent agent : agents.values()) {
      agent.notBefore = Optional.empty();
      agent.askedAt = Optional.empty();
    }
  }

  /** Makes the agent due for a poll, without back-off. */
  void retry(String name) {
    discardMiss(name);
    endBackOff(name);
  }

  void endBackOff(String name) {
    Optional.ofNullable(agents.get(name)).ifPresent(agent -> agent.notBefore = Optional.empty());
  }

  /**
   * Whether the agent has missed a poll, or has had one pending for longer than {@code timeout}.
   */
  boolean isUnresponsive(String name, Duration timeout, Duration now) {
    Agent agent = agents.get(name);
    return agent != null
        && (agent.misses > 0
            || agent.askedAt.filter(at -> now.minus(at).compareTo(timeout) > 0).isPresent());
  }

  /** Records that the agent has confirmed the renewal sent at {@code sentAt}. */
  void renewed(String name, Duration sentAt) {
    Agent agent = agents.computeIfAbsent(name, fresh -> new Agent(firstLease));
    if (sentAt.compareTo(agent.renewedAt) > 0) {
      agent.renewedAt = sentAt;
    }
  }

  /** A lower bound of the time left on the agent's lease; zero once it may have expired. */
  Duration leaseLeft(String name, Duration now) {
    Duration since =
        Optional.ofNullable(agents.get(name)).map(agent -> agent.renewedAt).orElse(firstLease);
    Duration left = lease.minus(now.minus(since));
    return left.isNegative() ? Duration.ZERO : left;
  }
}
