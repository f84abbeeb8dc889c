package dev.vertxmesh.registry;

/** A failed registry call. The message names the operation, its target and the cause. */
public final class RegistryException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  RegistryException(String message, Throwable cause) {
    super(message, cause);
  }

  static RegistryException of(String operation, String reason, Throwable cause) {
    return new RegistryException("Registry: " + operation + " failed: " + reason, cause);
  }
}
