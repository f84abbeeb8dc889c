package dev.vertxmesh.platform;

import java.time.Duration;
import java.util.Optional;

/**
 * Delays merges with exponential backoff if a member is excluded again soon after each merge,
 * because every exclusion stalls the registry on the other members. Thread-safe.
 */
final class MergeBackoff {

  private static final Duration STABLE_PERIOD = Duration.ofMinutes(1);
  private static final Duration FIRST_PERIOD = Duration.ofSeconds(15);
  private static final int MAX_DOUBLINGS = 4;

  private Optional<Duration> mergedAt = Optional.empty();
  private Duration backoffEnd = Duration.ZERO;

  /** How many merges in a row were followed by the loss of a member. */
  private int failedMerges;

  synchronized void onMerged(Duration now) {
    if (mergedAt.isPresent()) {
      failedMerges = 0;
    }
    mergedAt = Optional.of(now);
  }

  synchronized void onMemberLost(Duration now) {
    if (mergedAt.isEmpty()) {
      return;
    }
    if (now.minus(mergedAt.get()).compareTo(STABLE_PERIOD) < 0) {
      backoffEnd =
          now.plus(FIRST_PERIOD.multipliedBy(1L << Math.min(failedMerges++, MAX_DOUBLINGS)));
    } else {
      failedMerges = 0;
    }
    mergedAt = Optional.empty();
  }

  /** The remaining backoff; zero if this member may merge. */
  synchronized Duration remaining(Duration now) {
    return failedMerges > 0 && backoffEnd.compareTo(now) > 0
        ? backoffEnd.minus(now)
        : Duration.ZERO;
  }
}
