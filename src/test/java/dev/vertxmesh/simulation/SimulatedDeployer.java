package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.service.Deployer;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.service.VersionResolver.Resolved;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/** A simulated host as the shipped {@link Deployer} uses it. Every jar has a clustered verticle. */
record SimulatedDeployer(Host host) implements Deployer.Host {

  Services services() {
    return new Services(host.jvm, host.transport(0), host.storage());
  }

  @Override
  public String node() {
    return host.member.localNode();
  }

  @Override
  public Future<Optional<SpawnMesh>> stored(String mesh) {
    return host.store().find(mesh).map(found -> found.map(ControllerRecord::order));
  }

  @Override
  public Future<Resolved> resolve(
      DeployService request,
      String jar,
      Optional<String> previous,
      Optional<ServiceDefinition> current) {
    return Future.succeededFuture(new Resolved(request.applyTo(current, "Web"), List.of()));
  }
}
