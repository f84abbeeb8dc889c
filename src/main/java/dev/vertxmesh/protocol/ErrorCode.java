package dev.vertxmesh.protocol;

import dev.vertxmesh.model.MeshEvent;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Why a message was refused: the failure code of the reply. */
public enum ErrorCode {
  /** The message itself is wrong: unknown action, missing field, wrong type. */
  BAD_REQUEST(400),
  /** The message is well-formed and not allowed here. */
  FORBIDDEN(403),
  /** The target of the request does not exist. */
  NOT_FOUND(404),
  /** The target already exists, or is stopping. */
  CONFLICT(409),
  /** A newer controller holds the mesh. */
  STALE_EPOCH(412),
  /** The work was started and failed. */
  FAILED(500),
  /** Nothing in the cluster can do it at present. */
  UNAVAILABLE(503);

  private final int code;

  ErrorCode(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  public RequestRejectedException because(String message) {
    return because(message, List.of());
  }

  public RequestRejectedException because(String message, List<MeshEvent> failures) {
    return new RequestRejectedException(this, message, failures, Optional.empty());
  }

  public RequestRejectedException because(String message, Optional<RequestOutcome> outcome) {
    return new RequestRejectedException(this, message, List.of(), outcome);
  }

  /** Whether {@code failure}, which may be null, is a refusal with this code. */
  public boolean matches(Throwable failure) {
    return of(failure).orElse(null) == this;
  }

  /**
   * Returns the error code of {@code failure}; empty unless it is a rejection with a known code.
   */
  public static Optional<ErrorCode> of(Throwable failure) {
    if (failure instanceof RequestRejectedException refused) {
      return Optional.of(refused.refusal());
    }
    if (failure instanceof ReplyException reply
        && reply.failureType() == ReplyFailure.RECIPIENT_FAILURE) {
      return of(reply.failureCode());
    }
    return Optional.empty();
  }

  /** The outcome that {@code failure} or one of its causes carries. */
  public static Optional<RequestOutcome> outcomeOf(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof RequestRejectedException refused && refused.outcome().isPresent()) {
        return refused.outcome();
      }
    }
    return Optional.empty();
  }

  /** Rejects a request for lack of quorum. */
  public static RequestRejectedException noQuorum(String message) {
    return UNAVAILABLE.because(message, Optional.of(RequestOutcome.NO_QUORUM));
  }

  static Optional<ErrorCode> of(int code) {
    return Arrays.stream(values()).filter(one -> one.code == code).findFirst();
  }

  /**
   * A message that was refused, with the reason. Has no stack trace, because the message is enough.
   */
  public static sealed class RequestRejectedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final ErrorCode refusal;
    private final transient List<MeshEvent> failures;
    private final RequestOutcome outcome;

    RequestRejectedException(
        ErrorCode refusal,
        String message,
        List<MeshEvent> failures,
        Optional<RequestOutcome> outcome) {
      super(message, null, false, false);
      this.refusal = refusal;
      this.failures = List.copyOf(failures);
      this.outcome = outcome.orElse(null);
    }

    public Optional<RequestOutcome> outcome() {
      return Optional.ofNullable(outcome);
    }

    /** The rank failures that caused the refusal, if any. */
    public List<MeshEvent> failures() {
      return failures == null ? List.of() : failures;
    }

    public ErrorCode refusal() {
      return refusal;
    }
  }

  /** The receiver has left the cluster without an answer, and may have carried the request out. */
  public static final class NodeLeftException extends RequestRejectedException {

    private static final long serialVersionUID = 1L;

    public NodeLeftException(String mesh) {
      super(
          UNAVAILABLE,
          "the node that controls mesh '" + mesh + "' has just left the cluster",
          List.of(),
          Optional.empty());
    }
  }
}
