package dev.vertxmesh.protocol;

import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;

/** Classifies and describes the failure of a request on the event bus. */
public final class ReplyFailures {

  private ReplyFailures() {}

  /** Whether the address has no handler. */
  public static boolean hasNoConsumer(Throwable failure) {
    return failure instanceof ReplyException reply
        && reply.failureType() == ReplyFailure.NO_HANDLERS;
  }

  public static boolean isTimeout(Throwable failure) {
    return failure instanceof ReplyException reply && reply.failureType() == ReplyFailure.TIMEOUT;
  }

  /** Whether the receiver does not know the action, or one of the fields. */
  public static boolean isUnknownRequest(Throwable failure) {
    return ErrorCode.BAD_REQUEST.matches(failure)
        && String.valueOf(failure.getMessage()).contains("; known here: ");
  }

  /** A readable message for {@code failure}, without reply addresses. */
  public static String describe(Throwable failure) {
    if (hasNoConsumer(failure)) {
      return "nothing is registered at its address";
    }
    if (isTimeout(failure)) {
      return "it did not answer in time";
    }
    return failure.getMessage() == null ? failure.toString() : failure.getMessage();
  }
}
