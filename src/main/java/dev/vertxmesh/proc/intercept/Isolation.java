package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Stacks;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Vertx;

/**
 * Decides whether an uncaught exception fails its actor, or only its {@link Units unit of work}.
 */
public final class Isolation {

  private Isolation() {}

  /**
   * Fails the current unit where {@code action} calls for that. It must be called on the thread
   * that has thrown.
   *
   * @param needsEvidence whether the actor continues unless it is known to be broken
   * @return whether the actor continues
   */
  public static boolean confine(EscapeAction action, boolean needsEvidence, Throwable failure) {
    boolean undecodable = Stacks.isFromServer(failure) && Units.isInput();
    if (action != EscapeAction.ISOLATE && !undecodable) {
      return action == EscapeAction.REPORT;
    }
    boolean broken = needsEvidence ? isKnownToBeBroken(failure) : mayBeBroken();
    Units.fail(failure, broken || undecodable);
    return !broken || action == EscapeAction.REPORT;
  }

  private static boolean mayBeBroken() {
    return !Units.isInUnit()
        || (hasStreamEnded() && !(Stacks.isInCoroutine() && Units.isInOpenRequest()));
  }

  /** A coroutine runs on the context of its verticle, whether a request or start() launched it. */
  private static boolean isKnownToBeBroken(Throwable failure) {
    return (hasStreamEnded() && !Stacks.isInCoroutine())
        || (!Units.isInUnit()
            && !UncaughtExceptions.isReporting()
            && Stacks.isFromTimer(failure)
            && OwnedContext.of(Vertx.currentContext())
                .filter(OwnedContext::hasLostTimerOfStart)
                .isPresent());
  }

  /**
   * A library reports an exception to its thread when it has terminated a stream or a coroutine.
   * Later units miss that, unless it only computed the result of this one.
   */
  private static boolean hasStreamEnded() {
    return UncaughtExceptions.isReporting() && !Stacks.isInRxSingle();
  }

  /**
   * Whether an exception on this thread is attributed to input. A callback leaves its unit through
   * the verticle's own context, or a future of that context. A back-off would then deny service, so
   * an unanswered request is presumed to be the cause, unless the actor serves until it is
   * replaced.
   */
  public static boolean isProbablyInput(Throwable failure) {
    return Units.isInUnit()
        ? Units.isInput()
        : Caller.current()
                .filter(actor -> !actor.staysAvailable() && owesAnswers(actor))
                .isPresent()
            && !Stacks.isFromTimer(failure);
  }

  private static boolean owesAnswers(Caller actor) {
    return actor.gate().lifecycle().hasUnansweredAsks()
        || actor.existingEndpoints().filter(Isolation::hasOpenRequests).isPresent();
  }

  private static boolean hasOpenRequests(Endpoints endpoints) {
    return endpoints.hasOpenMessages()
        || endpoints.servers().stream().flatMap(TrackedServer::openRequests).findAny().isPresent();
  }
}
