package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Ranks;

/** A request that changes something. {@link Audit} logs what it has, but none of its settings. */
interface Order {

  /** The mesh that it concerns, or what else. */
  default String mesh() {
    return "";
  }

  /** The ranks that it concerns. */
  default Ranks ranks() {
    return Ranks.none();
  }

  /** Why it was given. */
  default String reason() {
    return "";
  }

  /** All of it, for people. */
  default String describe() {
    return (mesh().isEmpty() ? "" : " of " + mesh())
        + (ranks().isEmpty() ? "" : ", " + ranks().named())
        + (reason().isEmpty() ? "" : " (" + reason() + ")");
  }
}
