package dev.vertxmesh.runtime.orphan;

import dev.vertxmesh.runtime.HeldLeases;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Decides whether a mesh whose controller does not answer is an orphan. It measures the time
 * without an answer on this node's monotonic clock, so neither a lost lease entry nor a jump of the
 * wall clock alone makes a mesh an orphan.
 */
public final class OrphanPolicy {

  static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
  static final Duration MAX_PAUSE = Duration.ofSeconds(5);

  private static final Duration MIN_PAUSE = Duration.ofMillis(100);
  private static final int PROBES_PER_LEASE = 12;

  /**
   * The state of ranks according to their agents. If their answers differ, the constant that is
   * declared later wins.
   */
  public enum Agents {
    STOPPED,
    UNREACHABLE,
    RUNNING;

    /** Whether ranks that could run for {@code limit} have stopped, or must have by now. */
    public boolean haveStopped(Duration limit, Duration elapsed) {
      return this == STOPPED || (this == UNREACHABLE && elapsed.compareTo(limit) >= 0);
    }
  }

  enum Verdict {
    ORPHAN,
    NO_ORPHAN,
    UNDECIDED
  }

  private Duration unansweredFor = Duration.ZERO;
  private Duration probedAt;

  OrphanPolicy(Duration now) {
    this.probedAt = now;
  }

  /** Counts a probe that the controller has not answered. */
  void onUnansweredProbe(Duration lease, Duration now) {
    // A round has three probes. Any time beyond their timeouts does not count, because this node
    // was then stalled itself.
    Duration round = pause(lease).plus(PROBE_TIMEOUT.multipliedBy(3));
    unansweredFor = unansweredFor.plus(Collections.min(List.of(now.minus(probedAt), round)));
    probedAt = now;
  }

  Duration unansweredFor() {
    return unansweredFor;
  }

  /**
   * Judges the mesh by the state of its ranks. It is cleaned up only once they have stopped.
   *
   * @param isMember whether the node of the controller is still in the cluster
   */
  Verdict judge(Duration lease, boolean isMember, Agents ranks) {
    if (ranks == Agents.STOPPED && unansweredFor.compareTo(lease.dividedBy(3)) >= 0) {
      return Verdict.ORPHAN;
    }
    // If the node is still a member, and the entry or the ranks have outlasted the lease, the
    // controller must be renewing them.
    return isMember && ranks == Agents.RUNNING && timeLeft(lease).isZero()
        ? Verdict.NO_ORPHAN
        : Verdict.UNDECIDED;
  }

  /** Returns the time until every agent has noticed the expiry of its lease. */
  Duration timeLeft(Duration lease) {
    Duration left = lease.plus(HeldLeases.interval(lease)).minus(unansweredFor);
    return left.isNegative() ? Duration.ZERO : left;
  }

  /**
   * Returns the pause before the next probe. The first pauses are short, because the controller may
   * just be starting.
   */
  Duration pause(Duration lease) {
    Duration usual = lease.dividedBy(PROBES_PER_LEASE);
    Duration pause = Collections.min(List.of(unansweredFor, usual, MAX_PAUSE));
    return Collections.max(List.of(pause, MIN_PAUSE));
  }
}
