package dev.vertxmesh.reconciler;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import java.util.List;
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
 */
public record RestartHistory(
    List<Long> restarts, long delayed, int consecutive, String firstCause) {

  public static final RestartHistory NONE = new RestartHistory(List.of(), 0, 0, "");

  private static final long SECOND_DELAY = 1_000;
  private static final long MAX_DELAY = 60_000;
  private static final int MAX_DOUBLINGS = 16;
  private static final double SPREAD = 0.2;

  private static final int GROUPS = 16;
  private static final int MIN_GROUP_SIZE = 4;

  /** Coprime to {@link #GROUPS}; gives neighbouring groups very different delays. */
  private static final int STRIDE = 7;

  /** The decision about one failure, with a human-readable reason. */
  public record Verdict(boolean allowed, RestartHistory history, long delay, String reason) {}

  /** Judges a failure. {@code jitter}, from -1 to 1, spreads the restarts of several meshes. */
  public Verdict onFailure(Restart policy, String cause, long now, double jitter) {
    long active = now - delayed;
    List<Long> recent =
        restarts.stream().filter(time -> active - time <= policy.window().toMillis()).toList();
    String first = recent.isEmpty() ? cause : firstCause;
    if (recent.size() >= policy.most()) {
      String reason =
          "after %s restarts within the limit of %s; the cause: %s%s"
              .formatted(
                  recent.size(),
                  policy.limit(),
                  first,
                  first.equals(cause) ? "" : "; the last cause: " + cause);
      return new Verdict(false, NONE, 0, reason);
    }
    int attempt = recent.isEmpty() ? 1 : consecutive + 1;
    long delay = delay(attempt, jitter);
    List<Long> all =
        policy.isForever()
            ? List.of(active)
            : Stream.concat(recent.stream(), Stream.of(active)).toList();
    String count =
        policy.isForever() ? String.valueOf(attempt) : all.size() + " of at most " + policy.limit();
    return new Verdict(
        true, new RestartHistory(all, delayed + delay, attempt, first), delay, "restart " + count);
  }

  /**
   * Groups ranks by the extra back-off that is added to {@code delay}, which at most doubles it. A
   * rank stays in its group, so the groups drift apart with each attempt, and their number does not
   * grow.
   *
   * @param perProc how many ranks each proc runs
   */
  static SortedMap<Long, Ranks> stagger(Ranks ranks, int perProc, long delay) {
    long spread = Math.max(0, Math.min(delay, MAX_DELAY - delay));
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
    return new RestartHistory(restarts, delayed + extra, consecutive, firstCause);
  }

  private static long delay(int attempt, double jitter) {
    if (attempt == 1) {
      return 0;
    }
    long delay = Math.min(MAX_DELAY, SECOND_DELAY << Math.min(attempt - 2, MAX_DOUBLINGS));
    return delay + Math.round(delay * SPREAD * jitter);
  }
}
