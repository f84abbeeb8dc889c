package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Stacks;
import dev.vertxmesh.settings.EscapeAction;

/**
 * Decides whether an uncaught exception fails its actor, or only its {@link Units unit of work}.
 */
public final class Isolation {

  private Isolation() {}

  /**
   * Fails the current unit where {@code action} calls for that. It must be called on the thread
   * that has thrown.
   *
   * @return whether the actor continues
   */
  public static boolean confine(EscapeAction action, Throwable failure) {
    if (action != EscapeAction.ISOLATE && !(Stacks.isFromServer(failure) && Units.isInput())) {
      return action == EscapeAction.REPORT;
    }
    boolean broken = !Units.isInUnit() || hasStreamDied();
    Units.fail(failure);
    return !broken || action == EscapeAction.REPORT;
  }

  /**
   * A library reports an exception to its thread when it has terminated a stream or a coroutine.
   * Later units miss that, unless it only computed the result of this one.
   */
  private static boolean hasStreamDied() {
    return UncaughtExceptions.isReporting()
        && !Stacks.isInRxSingle()
        && !(Stacks.isInCoroutine() && Units.isInOpenRequest());
  }
}
