package dev.vertxmesh.controller;

import dev.vertxmesh.agent.AgentMetrics;
import dev.vertxmesh.agent.LocalHub;
import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Quorum;
import io.vertx.core.Future;
import java.util.Optional;

/**
 * Everything that a controller uses of the node it runs on. {@link VertxNode} is the real node; the
 * simulation runs the same controllers on its own.
 */
interface ControllerNode {

  Scheduler scheduler();

  /** A transport whose requests carry the number of failovers of the sending controller. */
  Transport transport(long takeovers);

  MeshRegistry registry();

  Quorum quorum();

  AgentMetrics metrics();

  /** The hub of the subscribers on this node, if there are any. */
  Optional<LocalHub> hub();

  LocalControllers controllers();

  /** Starts {@code controller}, and stops it when it is undeployed or the node shuts down. */
  Future<?> deploy(Controller controller);
}
