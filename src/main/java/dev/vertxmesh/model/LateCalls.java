package dev.vertxmesh.model;

/**
 * Internal: decides which calls a flooded verticle refuses. In a lasting overload, the oldest call
 * is always about to time out, so none would succeed if each were begun. A call is late once half
 * of its timeout has passed. All times have the same unit.
 */
public final class LateCalls {

  /** Once a late call was begun in vain, the others need at least this part of their timeout. */
  private static final int MIN_LEFT_DIVISOR = 10;

  private LateCalls() {}

  /** The time that a call has left if it is late, and otherwise 0. */
  public static long leftIfLate(long left, long timeout) {
    return left < timeout / 2 ? left : 0;
  }

  /**
   * Whether a call has too little time left to be begun.
   *
   * @param inVain the most time that a late call had left when it was begun, and still timed out; 0
   *     if none did since the queue was last empty
   */
  public static boolean isTooLate(long left, long timeout, long inVain) {
    return inVain > 0
        && leftIfLate(left, timeout) > 0
        && left <= Math.max(2 * inVain, timeout / MIN_LEFT_DIVISOR);
  }
}
