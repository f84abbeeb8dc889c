package dev.vertxmesh.controller.loop;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.service.ServiceCluster;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.function.Supplier;

/** The node of a controller, as the verbs of a service use it. */
record ServiceNode(ControllerContext scope) implements ServiceCluster {

  @Override
  public Scheduler scheduler() {
    return scope.scheduler();
  }

  @Override
  public Transport transport() {
    return scope.node().transport(0);
  }

  @Override
  public Records<HostRecord> hosts() {
    return scope.registry().hosts();
  }

  @Override
  public Records<MeshRecord> meshes() {
    return scope.registry().meshes();
  }

  @Override
  public <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask) {
    return scope.registry().askController(mesh, patience, ask);
  }
}
