package dev.vertxmesh.runtime;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides whether an observer, such as a controller or a subscriber, may treat a missing reply as a
 * failure. If its own timers are late, or more than half of its peers disappear at once, it is
 * <em>degraded</em>, and ignores missing replies for a while. Failures with evidence are always
 * reported. Times are durations on a monotonic clock.
 */
public final class LocalHealth {

  /** With fewer peers than this, losing them says nothing about the observer's own health. */
  private static final int MIN_WATCHED = 2;

  /**
   * When an observer becomes degraded, and for how long.
   *
   * @param late how late its own timer may be; above zero
   * @param hold how long missing replies are then ignored; above zero
   */
  public record Limits(Duration late, Duration hold) {

    public Limits {
      if (!isPositive(late) || !isPositive(hold)) {
        throw new IllegalArgumentException(
            "the stall threshold (%s) and the hold time (%s) of an observer must be positive"
                .formatted(late, hold));
      }
    }

    public static Limits of(Settings settings) {
      return new Limits(
          settings.get(MeshSettings.OBSERVER_LATE_LIMIT), settings.get(MeshSettings.OBSERVER_HOLD));
    }

    /** Returns a copy in which a timer may be late by at most {@code interval}. */
    public Limits lateAtMost(Duration interval) {
      return new Limits(shorter(late, interval), hold);
    }

    /** Returns a copy that delays failure reports by at most {@code longest}. */
    public Limits holdAtMost(Duration longest) {
      return new Limits(late, shorter(hold, longest));
    }

    private static boolean isPositive(Duration duration) {
      return !duration.isZero() && !duration.isNegative();
    }

    private static Duration shorter(Duration one, Duration other) {
      return one.compareTo(other) < 0 ? one : other;
    }
  }

  public enum Change {
    NOTHING,
    DEGRADED,
    RECOVERED
  }

  /** A cluster that a freeze has split merges again within this time. */
  private static final Duration MAX_MERGE_TIME = Duration.ofSeconds(60);

  /** A cluster never removes a node that is unresponsive for less than this. */
  private static final Duration MIN_REMOVAL_TIME = Duration.ofSeconds(5);

  private final Limits limits;
  private final Duration maxUnnoticedStall;
  private Optional<Duration> distrustDeparturesUntil = Optional.empty();
  private Optional<Duration> nextTimerDue = Optional.empty();
  private Optional<Duration> lateUntil = Optional.empty();
  private Optional<Duration> isolatedUntil = Optional.empty();
  private Duration stalled = Duration.ZERO;
  private boolean isolated;
  private boolean degraded;
  private String reason = "nothing is wrong";

  public LocalHealth(Limits limits) {
    this.limits = limits;
    this.maxUnnoticedStall = Limits.shorter(limits.hold(), MIN_REMOVAL_TIME);
  }

  public Limits limits() {
    return limits;
  }

  public Change timer(Duration lateness, Duration now) {
    if (lateness.compareTo(maxUnnoticedStall) > 0) {
      distrustDepartures(now.plus(MAX_MERGE_TIME));
    }
    if (lateness.compareTo(limits.late()) > 0) {
      stalled = stalled.plus(lateness);
      lateUntil = Optional.of(now.plus(limits.hold()));
      return degrade(
          "its own timer was %s ms late, more than the %s ms allowed"
              .formatted(lateness.toMillis(), limits.late().toMillis()));
    }
    return tryRecover(now);
  }

  public void merged(Duration now) {
    distrustDepartures(now.plus(limits.hold()));
  }

  private void distrustDepartures(Duration until) {
    distrustDeparturesUntil =
        distrustDeparturesUntil
            .filter(later -> later.compareTo(until) > 0)
            .or(() -> Optional.of(until));
  }

  /** Whether departures can be trusted: after a freeze of this node, the others appear to leave. */
  public boolean maySeeDepartures(Duration now) {
    return !isOverdue(now, maxUnnoticedStall) && !isBefore(now, distrustDeparturesUntil);
  }

  /** Records when the next timer is due. If that is long past, this node is or was frozen. */
  public void expect(Duration due) {
    nextTimerDue = Optional.of(due);
  }

  /** Records how many of the watched peers were unreachable in a complete check. */
  public Change recordReachability(int lost, int watched, Duration now) {
    boolean wasIsolated = isolated;
    isolated = watched >= MIN_WATCHED && 2L * lost > watched;
    if (isolated && !wasIsolated) {
      isolatedUntil = Optional.of(now.plus(limits.hold()));
      return degrade(
          "it cannot reach %s of the %s peers that it monitors".formatted(lost, watched));
    }
    return tryRecover(now);
  }

  private Change degrade(String why) {
    boolean changed = !degraded;
    reason = why;
    degraded = true;
    return changed ? Change.DEGRADED : Change.NOTHING;
  }

  private Change tryRecover(Duration now) {
    if (!degraded || isolated || !canDetectFailures(now)) {
      return Change.NOTHING;
    }
    degraded = false;
    reason = "its timers are on time, and it reaches more than half of the peers that it monitors";
    return Change.RECOVERED;
  }

  public boolean canDetectFailures(Duration now) {
    return isInTime(now) && !isIsolated(now);
  }

  /** Whether this node has just lost most of its peers. */
  public boolean isIsolated(Duration now) {
    return isBefore(now, isolatedUntil);
  }

  /** The time on a clock that stands still during the stalls of this node. */
  public Duration awakeTime(Duration now) {
    return (isOverdue(now, limits.late()) ? nextTimerDue.orElseThrow() : now).minus(stalled);
  }

  /**
   * Whether this node has had no recent stall. After a stall, a missing reply may merely be unread.
   */
  public boolean isInTime(Duration now) {
    return !isOverdue(now, limits.late()) && !isBefore(now, lateUntil);
  }

  private boolean isOverdue(Duration now, Duration by) {
    return nextTimerDue.filter(due -> now.minus(due).compareTo(by) > 0).isPresent();
  }

  private static boolean isBefore(Duration now, Optional<Duration> end) {
    return end.filter(time -> now.compareTo(time) < 0).isPresent();
  }

  /** A human-readable reason why the observer is healthy or degraded. */
  public String reason() {
    return reason;
  }
}
