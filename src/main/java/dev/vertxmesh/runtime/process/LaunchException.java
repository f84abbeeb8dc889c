package dev.vertxmesh.runtime.process;

/**
 * Thrown when a process fails to start, to become ready in time, or to terminate. The message names
 * the process and the cause.
 */
public final class LaunchException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  LaunchException(String message) {
    super(message);
  }

  LaunchException(String message, Throwable cause) {
    super(message, cause);
  }
}
