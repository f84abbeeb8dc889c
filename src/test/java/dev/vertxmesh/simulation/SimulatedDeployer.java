package dev.vertxmesh.simulation;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.service.Deployer;
import dev.vertxmesh.service.ServiceCluster;
import dev.vertxmesh.service.VersionResolver.Resolved;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A simulated host as the shipped {@link Deployer} uses it. Every jar has a clustered verticle. */
record SimulatedDeployer(Host host) implements ServiceCluster, Deployer.Host {

  @Override
  public Scheduler scheduler() {
    return host.jvm;
  }

  @Override
  public Transport transport() {
    return host.transport(0);
  }

  @Override
  public Records<HostRecord> hosts() {
    return host.storage().hosts();
  }

  @Override
  public Records<MeshRecord> meshes() {
    return host.storage().meshes();
  }

  @Override
  public <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask) {
    return host.storage().askController(mesh, patience, ask);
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
