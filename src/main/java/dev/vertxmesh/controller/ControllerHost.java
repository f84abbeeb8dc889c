package dev.vertxmesh.controller;

import dev.vertxmesh.controller.port.ControllerNode;
import dev.vertxmesh.controller.port.RankCensus;
import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.runtime.orphan.RemnantProbe;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.util.List;
import java.util.Optional;

/** A node that deploys controllers. */
interface ControllerHost extends ControllerNode {

  LocalControllers controllers();

  @Override
  default RankCensus census() {
    return controllers().census();
  }

  @Override
  default LineLimiter lines() {
    return controllers().lines();
  }

  /** Answers a node that is about to spawn a mesh, or probes an orphan. */
  default Future<RemnantProbe.Answer> remnants(RemnantProbe.Query query, Settings settings) {
    List<String> exited = query.nodes().stream().filter(quorum().ofHosts()::isDead).toList();
    return orphans(settings)
        .remnants(query.mesh())
        .map(found -> new RemnantProbe.Answer(found, exited));
  }

  /**
   * Fails if a standalone service has the name. Such a service reserves its name, although it has
   * no actor mesh of that name.
   */
  default Future<?> requireNoService(SpawnMesh spec) {
    return registry()
        .meshes()
        .get(ServiceMessages.procMesh(spec.mesh()))
        .map(
            procs -> {
              if (procs.filter(one -> one.isStandalone() && !one.hasEnded()).isPresent()) {
                throw ErrorCode.CONFLICT.because(
                    "the mesh name '" + spec.mesh() + "' is taken by a service");
              }
              return null;
            });
  }

  /** Starts {@code controller}, and stops it when it is undeployed or the node shuts down. */
  Future<?> deploy(Controller controller);

  @Override
  default Future<MeshState> spawn(
      SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner) {
    return Controller.spawn(this, spec, settings, owner).map(SpawnedMesh::state);
  }
}
