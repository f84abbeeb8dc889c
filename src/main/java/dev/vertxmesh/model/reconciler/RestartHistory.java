package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Restart.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The recent restarts of a rank: whether it gets another one, and after which back-off. Time spent
 * in back-off does not count, so a rank that keeps failing reaches its limit.
 *
 * @param restarts the times of the restarts, minus all earlier back-offs; only the last time if the
 *     policy has no limit
 * @param delayed the sum of the back-offs
 * @param consecutive how many restarts have raised the back-off since it was reset
 * @param input present if messages or requests have caused some of the restarts
 */
public record RestartHistory(
    List<Long> restarts,
    long delayed,
    int consecutive,
    String firstCause,
    Optional<InputFailures> input) {

  public static final RestartHistory NONE = new RestartHistory(List.of(), 0, 0, "");

  static final long MIN_DELAY = 1_000;

  private static final Backoff DEFAULT_BACKOFF =
      new Backoff(Duration.ofMillis(MIN_DELAY), Duration.ofMinutes(1));
  private static final double SPREAD = 0.2;

  private static final int GROUPS = 16;
  private static final int MIN_GROUP_SIZE = 4;

  /** Coprime to {@link #GROUPS}; gives neighbouring groups very different delays. */
  private static final int STRIDE = 7;

  /** The decision about one failure, with a human-readable reason. */
  public record Verdict(boolean allowed, RestartHistory history, long delay, String reason) {}

  /**
   * The restarts that messages or requests have caused.
   *
   * @param unused a field of the stored format
   * @param raisedAt the time, as in {@code restarts}, of the last restart with another cause
   */
  public record InputFailures(long count, long unused, long raisedAt) {}

  /** Creates a history without failures that input has caused. */
  public RestartHistory(List<Long> restarts, long delayed, int consecutive, String firstCause) {
    this(restarts, delayed, consecutive, firstCause, Optional.empty());
  }

  /**
   * Judges a failure of a rank that may be unable to run. {@code jitter}, from -1 to 1, spreads the
   * restarts of several meshes.
   */
  public Verdict onFailure(Restart policy, String cause, long now, double jitter) {
    RestartHistory recent = recent(policy, now);
    int attempt = recent.consecutive + 1;
    Optional<InputFailures> raised =
        recent.input.map(past -> new InputFailures(past.count(), 0, now - delayed));
    long delay = delay(policy, attempt, jitter);
    return recent.with(attempt, raised).judge(policy, cause, now, delay);
  }

  /**
   * Judges a failure that has consumed the message or request that caused it. It counts towards the
   * limit, but has no delay, and leaves the back-off as it is.
   */
  Verdict onInputFailure(Restart policy, String cause, long now) {
    RestartHistory recent = recent(policy, now);
    long count = recent.input.map(InputFailures::count).orElse(0L) + 1;
    return recent
        .with(recent.consecutive, Optional.of(new InputFailures(count, 0, raisedAt())))
        .judge(policy, cause, now, 0);
  }

  /** Whether the rank was restarted within {@code period}, for another cause than its input. */
  boolean hasFailedWithin(long period, long now) {
    return lastFailure() >= now - period;
  }

  /** When the back-off of the latest such restart was over; {@link Long#MIN_VALUE} without one. */
  long lastFailure() {
    return consecutive > 0 ? delayed + raisedAt() : Long.MIN_VALUE;
  }

  private long raisedAt() {
    return input
        .map(InputFailures::raisedAt)
        .orElse(restarts.isEmpty() ? 0 : restarts.get(restarts.size() - 1));
  }

  /** Forgets what precedes the window of the policy. */
  private RestartHistory recent(Restart policy, long now) {
    long window = policy.window().toMillis();
    List<Long> recent = restarts.stream().filter(time -> now - delayed - time <= window).toList();
    return new RestartHistory(
        recent,
        delayed,
        hasFailedWithin(window, now) ? consecutive : 0,
        firstCause,
        recent.isEmpty() ? Optional.empty() : input);
  }

  private RestartHistory with(int attempts, Optional<InputFailures> failures) {
    return new RestartHistory(restarts, delayed, attempts, firstCause, failures);
  }

  /** Applies the limit, and records the restart. */
  private Verdict judge(Restart policy, String cause, long now, long delay) {
    String first = restarts.isEmpty() ? cause : firstCause;
    if (restarts.size() >= policy.most()) {
      String reason =
          "after %s restarts within the limit of %s; the cause: %s%s"
              .formatted(
                  restarts.size(),
                  policy.limit(),
                  first,
                  first.equals(cause) ? "" : "; the last cause: " + cause);
      return new Verdict(false, NONE, 0, reason);
    }
    long active = now - delayed;
    List<Long> all =
        policy.isForever()
            ? List.of(active)
            : Stream.concat(restarts.stream(), Stream.of(active)).toList();
    String count =
        policy.isForever()
            ? String.valueOf(consecutive + input.map(InputFailures::count).orElse(0L))
            : all.size() + " of at most " + policy.limit();
    RestartHistory next = new RestartHistory(all, delayed + delay, consecutive, first, input);
    return new Verdict(true, next, delay, "restart " + count);
  }

  /**
   * Groups ranks by the extra back-off that is added to {@code delay}, which at most doubles it. A
   * rank stays in its group, so the groups drift apart with each attempt, and their number does not
   * grow.
   *
   * @param perProc how many ranks each proc runs
   */
  static SortedMap<Long, Ranks> stagger(Ranks ranks, int perProc, long delay, Restart policy) {
    long max = policy.backoff().orElse(DEFAULT_BACKOFF).max().toMillis();
    long spread = Math.max(0, Math.min(delay, max - delay));
    int size = Math.max(MIN_GROUP_SIZE, (perProc + GROUPS - 1) / GROUPS);
    SortedMap<Long, Ranks> groups = new TreeMap<>();
    for (Ranks left = ranks; !left.isEmpty(); ) {
      int group = left.first() / size;
      Ranks members = left.intersect(Ranks.range(group * size, (group + 1) * size));
      groups.merge(spread * (group * STRIDE % GROUPS) / GROUPS, members, Ranks::union);
      left = left.minus(members);
    }
    return groups;
  }

  /** Returns a copy whose latest back-off is longer by {@code extra}. */
  RestartHistory prolonged(long extra) {
    return new RestartHistory(restarts, delayed + extra, consecutive, firstCause, input);
  }

  private static long delay(Restart policy, int attempt, double jitter) {
    if (attempt == 1) {
      return 0;
    }
    Backoff range = policy.backoff().orElse(DEFAULT_BACKOFF);
    long min = range.min().toMillis();
    long max = range.max().toMillis();
    long doubled = Math.min(max, (long) Math.scalb((double) min, attempt - 2));
    long delay = doubled + Math.round(doubled * SPREAD * jitter);
    // The bounds that an application has chosen are exact.
    return policy.backoff().isPresent() ? Math.max(min, Math.min(max, delay)) : delay;
  }
}
