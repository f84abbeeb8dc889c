package dev.vertxmesh.proc.restart;

/** What an instance leaves to a successor in the same JVM. */
public enum Succession {
  /** Nothing, because the other replicas of its service take its traffic. */
  NONE,
  /** Its addresses. The kernel passes connections to the other procs that share its ports. */
  ADDRESSES,
  /** Its addresses and ports, which wait while no instance runs. */
  STOP_FIRST,
  /** Its addresses and ports, which it serves until the successor runs. */
  START_FIRST;

  boolean waits() {
    return this == ADDRESSES || this == STOP_FIRST;
  }

  boolean includesPorts() {
    return this == STOP_FIRST || this == START_FIRST;
  }
}
