package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Checks;

/**
 * A controller's answer to {@link Action#GET_SHARE}: how one JVM copes with its ranks of a mesh.
 *
 * @param started whether the JVM runs its share, which may be empty
 * @param failing whether it has failed ranks that now run in another JVM
 * @param cause the latest failure for which it was blamed, or ""
 */
public record Share(boolean started, boolean failing, String cause) {

  public static final Share STARTED = new Share(true, false, "");
  public static final Share PENDING = new Share(false, false, "");

  /** Asks about the JVM on {@code node}. */
  public record Query(String mesh, String node) {}

  public Share {
    cause = Checks.orElse(cause, "");
  }
}
