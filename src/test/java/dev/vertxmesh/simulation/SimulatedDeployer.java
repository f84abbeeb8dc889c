package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceRuntime;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.service.Deployer;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.service.VersionResolver.Resolved;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/**
 * A simulated host as the shipped {@link Deployer} uses it. Every jar has a verticle and a main
 * class.
 */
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
    boolean standalone =
        OptionTable.RUNTIME
            .of(request)
            .map(ServiceRuntime.STANDALONE::equals)
            .orElseGet(() -> current.flatMap(ServiceDefinition::standalone).isPresent());
    String type = standalone ? ServiceDefinition.NO_VERTICLE : "Web";
    return host.provideJars(List.of(jar))
        .map(present -> new Resolved(request.applyTo(current, type), List.of()));
  }
}
