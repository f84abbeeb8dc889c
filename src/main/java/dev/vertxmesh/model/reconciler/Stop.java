package dev.vertxmesh.model.reconciler;

/**
 * How an instance is stopped.
 *
 * @param deadline how long it may take
 * @param moving whether another instance follows, so that the actors of a proc start there again
 */
public record Stop(String reason, long deadline, boolean kill, boolean moving) {

  /** Marks an instance that its proc undeploys without a stop request. */
  static final Stop UNRELEASED = graceful("it has terminated", 0);

  static Stop graceful(String reason, long deadline) {
    return new Stop(reason, deadline, false, false);
  }

  static Stop replaced(String reason, long deadline) {
    return new Stop(reason, deadline, false, true);
  }

  static Stop killed(String reason) {
    return new Stop(reason, 0, true, true);
  }
}
