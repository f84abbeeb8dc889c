package dev.vertxmesh.storage;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link MeshStore} of a host on the real registry and state directory. */
public final class StoreVerticle extends VerticleBase {

  private static final Logger LOG = LoggerFactory.getLogger(StoreVerticle.class);

  private final Registry registry;
  private final Path directory;
  private final MeshStore store;

  /** Creates the store of {@code host}, to be deployed on {@code node}. */
  public StoreVerticle(Vertx node, Settings settings, String host, Quorum quorum, JarCache jars) {
    this.registry = Registry.of(node);
    // This context outlives this verticle, because controllers still write while their host shuts
    // down.
    Context loop = Contexts.detached(node);
    this.directory = StateDirectory.of(settings, registry.membership().clusterName(), host);
    MeshStore.Ports ports =
        new MeshStore.Ports(
            task -> loop.runOnContext(turn -> task.run()),
            Scheduler.of(node),
            new EventBusClient(node),
            quorum,
            registry.membership(),
            registry.meshes(),
            registry.controllerMap(),
            registry::reserveEpoch,
            new LocalDisk(node, directory),
            jars);
    this.store = new MeshStore(ports, settings, host, directory);
  }

  @Override
  public Future<?> start() {
    return store
        .start()
        .onSuccess(started -> registry.useControllerStore(store))
        .compose(started -> warnOfStrayState().otherwiseEmpty());
  }

  private Future<?> warnOfStrayState() {
    return registry
        .hosts()
        .list()
        .map(hosts -> hosts.stream().map(HostRecord::name).toList())
        .compose(
            running ->
                vertx.executeBlocking(
                    () -> StateDirectory.strayState(directory, running::contains), false))
        .onSuccess(stray -> stray.ifPresent(LOG::warn));
  }

  @Override
  public Future<?> stop() {
    return store.stop();
  }
}
