package dev.vertxmesh.platform;

import io.vertx.core.Context;

/** A timer or an event-bus reply for which a verticle is waiting. */
public interface Wait {

  /** The context on which the verticle would continue. */
  Context context();

  /** The future or the handler through which the verticle would continue. */
  Object continuation();

  /** Keeps it from completing. Returns false if it is known to have completed. */
  boolean cancel();

  /** Fails the futures that depend on this cancelled wait. */
  void fail(String reason);

  /** Leaves the futures that depend on this cancelled wait pending for ever. */
  default void abandon() {}
}
