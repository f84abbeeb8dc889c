package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import java.time.Duration;
import java.util.Map;

/**
 * Decides when it pays to move entries to the second record. A move writes all entries, so it must
 * be earned by the characters that renewals carry. A job that runs every few seconds then stays in
 * the first record, and does not have all others written each time.
 */
final class MoveBudget {

  /** Lets the moves after a start, a rolling update or a burst of runs happen at once. */
  private static final long MAX_CREDIT = 2_000_000;

  /** Less than one job, and more than a standby's request. */
  private static final int MIN_LENGTH = 256;

  private final Timing timing;
  private long credit = MAX_CREDIT;
  private Duration markedAt = Timing.NEVER;
  private long mark;
  private long restingUpTo;

  MoveBudget(Timing timing) {
    this.timing = timing;
  }

  /** Takes note of a record that was read, and returns whether a move is due. */
  boolean review(ArbiterRecord record, Map<String, Entry> all, Duration now) {
    if (Timing.hasPassed(timing.margin(), markedAt, now)) {
      restingUpTo = mark;
      mark = record.ceiling();
      markedAt = now;
    }
    restingUpTo = Math.min(restingUpTo, record.ceiling());
    long resting = length(record.carried(), restingUpTo) + record.split().text().length();
    credit = Math.min(MAX_CREDIT, credit + resting);
    return resting >= MIN_LENGTH
        && restingUpTo > record.split().upTo()
        && credit >= length(all, Long.MAX_VALUE);
  }

  /** The entries up to this version have not changed for a few seconds. */
  long restingUpTo() {
    return restingUpTo;
  }

  void spend(Map<String, Entry> written) {
    credit -= length(written, Long.MAX_VALUE);
  }

  private static long length(Map<String, Entry> entries, long upTo) {
    return entries.entrySet().stream()
        .filter(entry -> entry.getValue().version() <= upTo)
        .mapToLong(entry -> entry.getKey().length() + entry.getValue().text().length())
        .sum();
  }
}
