package dev.vertxmesh.settings;

/** What an uncaught exception does to its actor. */
public enum EscapeAction {
  /** The actor fails, and restarts if its mesh has a restart policy. */
  FAIL,
  /** The exception is reported, and the actor continues in whatever state it is. */
  REPORT,
  /**
   * An exception in a request, a frame, a message or a tick of a periodic timer fails only that
   * unit of work, and is reported. Any other exception fails the actor, as does a stream that has
   * died.
   */
  ISOLATE
}
