package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.service.Deployer;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.service.VersionResolver;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;

/** Gives the {@link Deployer} the jars and the stored meshes of this host. */
public record DeployingHost(Vertx vertx, HostAgentOptions options, UploadedJars jars)
    implements Deployer.Host {

  public Future<Deployed> onDeploy(DeployService request) {
    jars.requirePermission();
    return new Deployer(Services.of(vertx), this).deploy(request);
  }

  @Override
  public String node() {
    return Registry.of(vertx).membership().localNode();
  }

  @Override
  public Future<Optional<SpawnMesh>> stored(String mesh) {
    return Registry.of(vertx)
        .controllers()
        .find(mesh)
        .map(found -> found.map(ControllerRecord::order));
  }

  @Override
  public Future<VersionResolver.Resolved> resolve(
      DeployService request,
      String jar,
      Optional<String> previous,
      Optional<ServiceDefinition> current) {
    return jars.provide(previous.stream().toList())
        .transform(optional -> jars.provide(List.of(jar)))
        .compose(
            present ->
                Blocking.run(
                    vertx,
                    () ->
                        VersionResolver.resolve(
                            request,
                            UploadedJars.find(options, jar),
                            previous
                                .map(old -> UploadedJars.find(options, old))
                                .filter(Files::exists),
                            current,
                            options.settings())))
        .recover(failure -> Future.failedFuture(jars.explain(jar, failure)));
  }
}
