package dev.vertxmesh.proc.entity;

import dev.vertxmesh.protocol.StoreMessages.Writes;
import dev.vertxmesh.runtime.AgentMetrics.WriteMetrics;
import java.time.Duration;

/** Counts the writes of one durable name in this JVM. Times are in nanoseconds. Thread-safe. */
public final class WriteCounter {

  /** The writes of the present period and of the one before it count as recent. */
  private static final long PERIOD = Duration.ofSeconds(30).toNanos();

  private final WriteMetrics metrics;
  private long stored;
  private long failed;
  private long period;
  private long count;
  private long nanos;
  private long earlierCount;
  private long earlierNanos;

  public WriteCounter(WriteMetrics metrics) {
    this.metrics = metrics;
  }

  synchronized void record(boolean isStored, long began, long now) {
    advance(now);
    if (isStored) {
      stored++;
    } else {
      failed++;
    }
    count++;
    nanos += now - began;
    metrics.record(isStored, now - began);
  }

  synchronized Writes read(long now) {
    advance(now);
    return new Writes(stored, failed, count + earlierCount, nanos + earlierNanos);
  }

  private void advance(long now) {
    long present = Math.floorDiv(now, PERIOD);
    if (present > period || stored + failed == 0) {
      earlierCount = present == period + 1 ? count : 0;
      earlierNanos = present == period + 1 ? nanos : 0;
      count = 0;
      nanos = 0;
      period = present;
    }
  }

  void close() {
    metrics.close();
  }
}
