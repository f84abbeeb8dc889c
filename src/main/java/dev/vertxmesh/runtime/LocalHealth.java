package dev.vertxmesh.runtime;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.util.Optional;

/**
 * Whether an observer may take silence for a failure. If its own timers are late, or more than half
 * of what it watches disappears at once, it is <em>degraded</em>: for a while it reports nothing as
 * failed because of silence. Failures with evidence are always reported. Times are durations, from
 * a clock that never goes back.
 */
public final class LocalHealth {

  /** An observer of fewer learns nothing about itself from losing them. */
  private static final int FEWEST_WATCHED = 2;

  /**
   * When an observer is degraded, and what it does then.
   *
   * @param late how late its own timer may be; above zero
   * @param hold how long silence is no failure; above zero
   */
  public record Limits(Duration late, Duration hold) {

    public Limits {
      if (!isPositive(late) || !isPositive(hold)) {
        throw new IllegalArgumentException(
            "limits of an observer: late %s, hold %s; give durations above zero"
                .formatted(late, hold));
      }
    }

    public static Limits of(Settings settings) {
      return new Limits(
          settings.get(MeshSettings.OBSERVER_LATE_LIMIT), settings.get(MeshSettings.OBSERVER_HOLD));
    }

    /** For an observer with this interval: it is late by a whole interval. */
    public Limits lateAtMost(Duration interval) {
      return new Limits(shorter(late, interval), hold);
    }

    /** For an observer whose reports may be delayed by no more than that. */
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
  private static final Duration LONGEST_MERGE = Duration.ofSeconds(60);

  /** Clusters remove no node that is silent for less. */
  private static final Duration SHORTEST_REMOVAL = Duration.ofSeconds(5);

  private final Limits limits;
  private final Duration longestUnnoticed;
  private Optional<Duration> cutOffUntil = Optional.empty();
  private Optional<Duration> expected = Optional.empty();
  private Optional<Duration> lateUntil = Optional.empty();
  private Optional<Duration> blindUntil = Optional.empty();
  private boolean blind;
  private boolean degraded;
  private String reason = "nothing is wrong";

  public LocalHealth(Limits limits) {
    this.limits = limits;
    this.longestUnnoticed = Limits.shorter(limits.hold(), SHORTEST_REMOVAL);
  }

  public Limits limits() {
    return limits;
  }

  public Change timer(Duration lateness, Duration now) {
    if (lateness.compareTo(longestUnnoticed) > 0) {
      cutOff(now.plus(LONGEST_MERGE));
    }
    if (lateness.compareTo(limits.late()) > 0) {
      lateUntil = Optional.of(now.plus(limits.hold()));
      return doubt(
          "its own timer was %s ms late, more than the %s ms allowed"
              .formatted(lateness.toMillis(), limits.late().toMillis()));
    }
    return trust(now);
  }

  public void merged(Duration now) {
    cutOff(now.plus(limits.hold()));
  }

  private void cutOff(Duration until) {
    cutOffUntil =
        cutOffUntil.filter(later -> later.compareTo(until) > 0).or(() -> Optional.of(until));
  }

  /**
   * Whether a node has left that seems to: after a freeze of this node the others seem to leave.
   */
  public boolean maySeeDepartures(Duration now) {
    return !isOverdue(now, longestUnnoticed) && !isBefore(now, cutOffUntil);
  }

  /** Its next timer is due at that time; if that is long past, it is or was frozen. */
  public void expect(Duration due) {
    expected = Optional.of(due);
  }

  /** It has checked everything that it watches, and so many are missing. */
  public Change sight(int lost, int watched, Duration now) {
    boolean wasBlind = blind;
    blind = watched >= FEWEST_WATCHED && 2L * lost > watched;
    if (blind && !wasBlind) {
      blindUntil = Optional.of(now.plus(limits.hold()));
      return doubt("it lost sight of %s of the %s that it watches".formatted(lost, watched));
    }
    return trust(now);
  }

  private Change doubt(String why) {
    boolean news = !degraded;
    reason = why;
    degraded = true;
    return news ? Change.DEGRADED : Change.NOTHING;
  }

  private Change trust(Duration now) {
    if (!degraded || blind || !mayJudge(now)) {
      return Change.NOTHING;
    }
    degraded = false;
    reason = "its timers are in time and it sees more than half of what it watches";
    return Change.RECOVERED;
  }

  public boolean mayJudge(Duration now) {
    return isInTime(now) && !isBefore(now, blindUntil);
  }

  /**
   * Whether an answer that did not come is missing, and not only unread because this node is late.
   */
  public boolean isInTime(Duration now) {
    return !isOverdue(now, limits.late()) && !isBefore(now, lateUntil);
  }

  private boolean isOverdue(Duration now, Duration by) {
    return expected.filter(due -> now.minus(due).compareTo(by) > 0).isPresent();
  }

  private static boolean isBefore(Duration now, Optional<Duration> end) {
    return end.filter(time -> now.compareTo(time) < 0).isPresent();
  }

  /** Why it is healthy or degraded: one sentence with the numbers. */
  public String reason() {
    return reason;
  }
}
