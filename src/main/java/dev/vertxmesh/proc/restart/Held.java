package dev.vertxmesh.proc.restart;

import io.vertx.core.Future;
import java.time.Duration;

/**
 * An address or a port that waits for a successor. Its time runs only while nothing is worked off,
 * and is counted in ticks, so that a stall of this JVM does not count.
 */
abstract class Held {

  static final Duration TICK = Duration.ofMillis(200);

  /** Less than Vert.x's default timeout, so that a sender learns that nobody saw its message. */
  static final Duration LIMIT = Duration.ofSeconds(25);

  /** How long a running successor has to register the address, or to listen on the port. */
  private static final Duration LIMIT_BESIDE_SUCCESSOR = Duration.ofSeconds(2);

  private static final long MAX_TICKS_BESIDE_SUCCESSOR = LIMIT_BESIDE_SUCCESSOR.dividedBy(TICK);

  private int ticks;
  private int ticksBesideSuccessor;

  /** Counts a tick, and returns whether the wait is over. */
  final synchronized boolean isOverdue(boolean successorRuns) {
    ticks++;
    ticksBesideSuccessor += successorRuns && !isClaimed() ? 1 : 0;
    return ticks > limit().toMillis() / TICK.toMillis()
        || ticksBesideSuccessor > MAX_TICKS_BESIDE_SUCCESSOR;
  }

  final synchronized void onProgress() {
    ticks = 0;
    ticksBesideSuccessor = 0;
  }

  Duration limit() {
    return LIMIT;
  }

  /** Whether a successor is taking it over. */
  abstract boolean isClaimed();

  /** Whether it waits for a successor in any JVM, and not only in this one. */
  boolean isMoving() {
    return false;
  }

  /** Does periodic work, on the agent's context. */
  void onTick() {}

  void onServerClosed() {}

  /** Stops waiting, and completes when the resource is free. A second call has no effect. */
  abstract Future<?> release();
}
