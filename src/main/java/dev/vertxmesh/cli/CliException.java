package dev.vertxmesh.cli;

import dev.vertxmesh.node.ClusterStartException;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.RequestOutcome;
import java.util.Optional;
import java.util.function.Supplier;

/** Ends a command with an exit code, and a message that says what was wrong and what to do. */
final class CliException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ExitCode exitCode;
  private boolean rolledBack;

  CliException(ExitCode exitCode, String message) {
    this(exitCode, message, null);
  }

  CliException(ExitCode exitCode, String message, Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  static CliException usage(String message) {
    return new CliException(ExitCode.USAGE, message);
  }

  static CliException usage(String message, Throwable cause) {
    return new CliException(ExitCode.USAGE, message, cause);
  }

  /**
   * Parses user input. If it is invalid, the error message is {@code prefix} followed by the
   * reason.
   */
  static <T> T reading(String prefix, Supplier<T> input) {
    try {
      return input.get();
    } catch (IllegalArgumentException invalid) {
      throw usage(prefix + invalid.getMessage() + ".", invalid);
    }
  }

  /** Converts any failure. The first recognized cause determines the exit code. */
  static CliException of(Throwable failure) {
    ExitCode code = ExitCode.FAILED;
    for (Throwable each = failure; each != null; each = each.getCause()) {
      if (each instanceof CliException known) {
        return known;
      }
      code = code == ExitCode.FAILED ? code(each) : code;
    }
    String message = failure.getMessage();
    String name = failure.getClass().getSimpleName();
    return new CliException(code, message == null ? name + "; see --debug" : message, failure);
  }

  private static ExitCode code(Throwable failure) {
    if (failure instanceof IllegalArgumentException) {
      return ExitCode.USAGE;
    }
    if (failure instanceof ClusterStartException start) {
      return switch (start.reason()) {
        case NO_HOST -> ExitCode.UNAVAILABLE;
        case PORT_IN_USE -> ExitCode.CONFLICT;
        case OTHER -> ExitCode.FAILED;
      };
    }
    return switch (ErrorCode.of(failure).orElse(ErrorCode.FAILED)) {
      case BAD_REQUEST, FORBIDDEN -> ExitCode.USAGE;
      case NOT_FOUND -> ExitCode.NOT_FOUND;
      case CONFLICT -> ExitCode.CONFLICT;
      case UNAVAILABLE -> ExitCode.UNAVAILABLE;
      case FAILED, STALE_EPOCH -> ExitCode.FAILED;
    };
  }

  CliException with(Optional<RequestOutcome> outcome) {
    rolledBack = outcome.equals(Optional.of(RequestOutcome.ROLLED_BACK));
    return this;
  }

  /** Whether the host has answered that an update was rolled back. */
  boolean isRolledBack() {
    return rolledBack;
  }

  ExitCode exitCode() {
    return exitCode;
  }
}
