package dev.vertxmesh;

import dev.vertxmesh.application.client.Failures;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.RequestOutcome;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/**
 * A failed call to a mesh. The message names the operation, the reason and, where there is one, the
 * remedy. If ranks failed, {@link #events()} has their causes.
 *
 * <p>Decide on a retry by {@link #kind()} and {@link #mayHaveBeenProcessed()}: the wording of the
 * message may change.
 *
 * <p>If an exception has failed a {@linkplain ActorMesh#proxy(Class) typed call}, {@link
 * #getCause()} returns it. One that the method declares has its own type and its fields. Any other
 * is a substitute with its class name, message, stack trace and causes.
 */
public final class MeshException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final transient List<MeshEvent> events;
  private final FailureKind kind;
  private final int code;
  private final boolean mayHaveBeenProcessed;

  MeshException(String message) {
    this(FailureKind.OTHER, message);
  }

  MeshException(FailureKind kind, String message) {
    this(message, List.of(), kind, Outcome.NO_CODE, true);
  }

  MeshException(String message, Throwable cause) {
    super(message, cause);
    this.events =
        cause instanceof RequestRejectedException rejected ? rejected.failures() : List.of();
    this.kind = events.isEmpty() ? kindOf(cause) : FailureKind.RANK_DOWN;
    this.code = ErrorCode.of(cause).map(ErrorCode::code).orElse(Outcome.NO_CODE);
    this.mayHaveBeenProcessed = true;
  }

  MeshException(
      String message,
      List<MeshEvent> events,
      FailureKind kind,
      int code,
      boolean mayHaveBeenProcessed) {
    super(message);
    this.events = List.copyOf(events);
    this.kind = kind;
    this.code = code;
    this.mayHaveBeenProcessed = mayHaveBeenProcessed;
  }

  private static FailureKind kindOf(Throwable cause) {
    if (cause instanceof MeshException known) {
      return known.kind;
    }
    if (cause instanceof TimeoutException || ReplyFailures.isTimeout(cause)) {
      return FailureKind.TIMEOUT;
    }
    if (ReplyFailures.hasNoConsumer(cause)) {
      return FailureKind.UNREACHABLE;
    }
    if (ErrorCode.outcomeOf(cause).equals(Optional.of(RequestOutcome.NO_QUORUM))) {
      return FailureKind.NO_QUORUM;
    }
    return ErrorCode.of(cause).filter(code -> code != ErrorCode.FAILED).isPresent()
        ? FailureKind.REFUSED
        : FailureKind.OTHER;
  }

  /** Returns the kind of failure. */
  public FailureKind kind() {
    return kind;
  }

  /**
   * Returns the {@linkplain Answer#code code} of a failed message, or the error code of a command,
   * such as 409 for a name that is taken; -1 if there is none.
   */
  public int code() {
    return code;
  }

  /**
   * Returns false only if it is certain that no actor has begun to process the message, and that
   * none will, or that a durable entity has stored nothing of it. A retry is then safe. For a
   * command, it is always true.
   */
  public boolean mayHaveBeenProcessed() {
    return mayHaveBeenProcessed;
  }

  /**
   * Returns the rank failures behind this exception, one for each distinct cause; empty if no rank
   * failed.
   */
  public List<MeshEvent> events() {
    return events == null ? List.of() : events;
  }

  /** Lets the client fail its calls with this class. */
  static final class Factory implements Failures {

    @Override
    public RuntimeException of(FailureKind kind, String message) {
      return new MeshException(kind, message);
    }

    @Override
    public RuntimeException of(String message, Throwable cause) {
      return new MeshException(message, cause);
    }

    @Override
    public Optional<FailureKind> kindOf(Throwable failure) {
      return failure instanceof MeshException known ? Optional.of(known.kind) : Optional.empty();
    }
  }
}
