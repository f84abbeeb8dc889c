package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.registry.StoreQuorum;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link MeshStore} of a host on the real registry and state directory. */
public final class StoreVerticle extends VerticleBase {

  private static final Logger LOG = LoggerFactory.getLogger(StoreVerticle.class);

  private final Registry registry;
  private final Optional<Path> directory;
  private final MeshStore store;

  /** Creates the store of {@code host}, to be deployed on {@code node}. */
  public StoreVerticle(
      Vertx node, Settings settings, String host, StoreQuorum quorum, JarCache jars) {
    this(
        node,
        settings,
        host,
        quorum,
        jars,
        Optional.of(
            StateDirectory.of(settings, Registry.of(node).membership().clusterName(), host)));
  }

  /** Creates the {@linkplain MeshStore#inMemory store of an application host}. */
  public static StoreVerticle inMemory(
      Vertx node, Settings settings, String host, StoreQuorum quorum) {
    return new StoreVerticle(node, settings, host, quorum, NoDisk.INSTANCE, Optional.empty());
  }

  private StoreVerticle(
      Vertx node,
      Settings settings,
      String host,
      StoreQuorum quorum,
      JarCache jars,
      Optional<Path> directory) {
    this.registry = Registry.of(node);
    // This context outlives this verticle, because controllers still write while their host shuts
    // down.
    Context loop = directory.isPresent() ? Contexts.detached(node) : Contexts.eventBus(node);
    this.directory = directory;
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
            directory.<Disk>map(path -> new LocalDisk(node, path)).orElse(NoDisk.INSTANCE),
            jars);
    this.store =
        directory
            .map(path -> new MeshStore(ports, settings, host, path))
            .orElseGet(() -> MeshStore.inMemory(ports, settings, host));
  }

  @Override
  public Future<?> start() {
    return store
        .start()
        .onSuccess(started -> registry.useControllerStore(store))
        .compose(started -> warnOfStrayState().otherwiseEmpty());
  }

  private Future<?> warnOfStrayState() {
    if (directory.isEmpty()) {
      return Future.succeededFuture();
    }
    return registry
        .hosts()
        .list()
        .map(hosts -> hosts.stream().map(HostRecord::name).toList())
        .compose(
            running ->
                Blocking.run(
                    vertx, () -> StateDirectory.strayState(directory.get(), running::contains)))
        .onSuccess(stray -> stray.ifPresent(LOG::warn));
  }

  @Override
  public Future<?> stop() {
    return store.stop();
  }
}
