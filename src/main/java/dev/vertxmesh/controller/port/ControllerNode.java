package dev.vertxmesh.controller.port;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.LocalHub;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.util.Optional;

/**
 * A controller's dependencies on its node. The simulation runs the same controllers on a node of
 * its own.
 */
public interface ControllerNode {

  Scheduler scheduler();

  /** A transport whose requests carry the number of failovers of the sending controller. */
  Transport transport(long takeovers);

  MeshRegistry registry();

  ControllerQuorum quorum();

  AgentMetrics metrics();

  RankCensus census();

  /** Limits the lines that all controllers of this node log together. */
  LineLimiter lines();

  /** Returns the cleaner of this node, which starts with these settings unless it is running. */
  OrphanCleaner orphans(Settings settings);

  /** The hub of the subscribers on this node, if there are any. */
  Optional<LocalHub> hub();

  /** Spawns a mesh whose controller runs here, and completes once every rank runs. */
  Future<MeshState> spawn(SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner);
}
