package dev.vertxmesh.platform;

import java.time.Duration;
import java.util.Optional;

/**
 * Keeps a member out of its cluster for growing periods if it is excluded again soon after each
 * merge: every exclusion stalls the registry of the others. Thread-safe.
 */
final class MergeBackoff {

  private static final Duration STABLE = Duration.ofMinutes(1);
  private static final Duration FIRST_PERIOD = Duration.ofSeconds(15);
  private static final int MAX_DOUBLINGS = 4;

  private Optional<Duration> mergedAt = Optional.empty();
  private Duration until = Duration.ZERO;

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
    if (now.minus(mergedAt.get()).compareTo(STABLE) < 0) {
      until = now.plus(FIRST_PERIOD.multipliedBy(1L << Math.min(failedMerges++, MAX_DOUBLINGS)));
    } else {
      failedMerges = 0;
    }
    mergedAt = Optional.empty();
  }

  /** How much longer this member stays out; zero if it may merge. */
  synchronized Duration remaining(Duration now) {
    return failedMerges > 0 && until.compareTo(now) > 0 ? until.minus(now) : Duration.ZERO;
  }
}
