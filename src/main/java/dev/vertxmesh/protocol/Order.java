package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Ranks;

/**
 * A command: a request that changes state. {@link Audit} logs its target and reason, but none of
 * its settings.
 */
interface Order {

  /** The name of the mesh or other target. */
  default String mesh() {
    return "";
  }

  /** The ranks that it concerns. */
  default Ranks ranks() {
    return Ranks.none();
  }

  /** The reason that the sender gave. */
  default String reason() {
    return "";
  }

  /** Describes the command for the audit log. */
  default String describe() {
    return (mesh().isEmpty() ? "" : " of " + mesh())
        + (ranks().isEmpty() ? "" : ", " + ranks().named())
        + (reason().isEmpty() ? "" : " (" + reason() + ")");
  }
}
