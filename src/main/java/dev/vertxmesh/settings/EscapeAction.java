package dev.vertxmesh.settings;

/** What an uncaught exception does to its actor. */
public enum EscapeAction {
  /** The actor fails, and restarts if its mesh has a restart policy. */
  FAIL,
  /** The exception is reported, and the actor continues in whatever state it is. */
  REPORT
}
