package dev.vertxmesh.controller.port;

import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.reconciler.Stop;
import io.vertx.core.Future;
import java.time.Duration;

/** What the parts of a controller can ask of it beside plans. */
public interface MeshLifecycle {

  /**
   * Stops the mesh, and completes once it has ended. A second stop completes when the first has
   * ended the mesh, or after its own deadline.
   */
  Future<Void> stop(Stop stop, boolean byOwner);

  default Future<Void> stop(String reason, Duration deadline) {
    return stop(new Stop(reason, deadline.toMillis(), false, false), true);
  }

  /** Completes once the mesh has ended, and the registry has that. */
  Future<Void> ended();

  /** Writes the registry entry if it has changed. */
  Future<Void> register();

  /** An endpoint that serves the users of this mesh under {@code name}; it is not open yet. */
  Endpoint endpointFor(String name);

  /** This node may belong to another cluster now, which the registry entry must name. */
  void onClusterChanged();

  /** A later controller holds the mesh. */
  void onSuperseded(String why);
}
