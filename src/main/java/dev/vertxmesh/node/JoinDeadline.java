package dev.vertxmesh.node;

import java.time.Duration;

/**
 * Decides when a join has taken too long. The time in which the JVM loads classes does not count,
 * because with little CPU that alone can exceed the limit. Not thread-safe.
 */
final class JoinDeadline {

  /** Long enough that a throttled JVM, if it loads classes, loads some in each step. */
  private static final Duration STEP = Duration.ofMillis(500);

  /** Bounds the wait in an application that never stops loading classes. */
  private static final int MAX_EXTENSION = 10;

  private Duration left;
  private Duration leftAtMost;
  private long classes;

  JoinDeadline(Duration limit, long loadedClasses) {
    this.left = limit;
    this.leftAtMost = limit.multipliedBy(MAX_EXTENSION);
    this.classes = loadedClasses;
  }

  /** How long to wait before the next call of {@link #hasPassed}. */
  Duration step() {
    return left.compareTo(STEP) < 0 ? left : STEP;
  }

  /** Accounts for one step, after which the JVM has loaded this many classes in all. */
  boolean hasPassed(long loadedClasses) {
    leftAtMost = leftAtMost.minus(step());
    if (loadedClasses == classes) {
      left = left.minus(step());
    }
    classes = loadedClasses;
    return left.toMillis() <= 0 || leftAtMost.toMillis() <= 0;
  }
}
