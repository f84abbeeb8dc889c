package dev.vertxmesh.controller.port;

import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.protocol.Endpoint;
import io.vertx.core.Future;
import java.time.Duration;

/** The lifecycle operations that the parts of a controller can call. */
public interface MeshLifecycle {

  /**
   * Stops the mesh, and completes once it has terminated. A second stop completes with the first
   * one, or at its own deadline.
   */
  Future<Void> stop(Stop stop, boolean byOwner);

  default Future<Void> stop(String reason, Duration deadline) {
    return stop(new Stop(reason, deadline.toMillis(), false, false), true);
  }

  /** Completes once the mesh has terminated, and the registry shows that. */
  Future<Void> ended();

  /** Writes the registry entry if it has changed. */
  Future<Void> register();

  /** An endpoint that serves the users of this mesh under {@code name}; it is not open yet. */
  Endpoint endpointFor(String name);

  /**
   * Updates the cluster id in the registry entry, because this node may have joined another
   * cluster.
   */
  void onClusterChanged();

  /** Called when a later controller has taken over the mesh or its name. */
  void onSuperseded(String why);
}
