package dev.vertxmesh.node;

import dev.vertxmesh.platform.VertxStartHook;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.VertxServiceProvider;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.transport.Transport;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.Optional;
import java.util.ServiceLoader;

/**
 * Lets a Vert.x launcher join as {@link ClusteredVertx} does, if its process has settings for the
 * cluster, or its Hazelcast file is limited to loopback. It runs for every Vertx that has this jar
 * on its class path, and leaves any other one as it is.
 */
public final class LauncherHook extends VertxStartHook {

  private static final String HAZELCAST_MANAGER =
      "io/vertx/spi/cluster/hazelcast/HazelcastClusterManager.class";

  /** Called by the service loader. */
  public LauncherHook() {}

  @Override
  protected Optional<ClusterManager> replace(
      Optional<ClusterManager> chosen, VertxOptions options) {
    if ((hasKeys() || buildsCluster())
        && hasHazelcast()
        && chosen.map(LauncherHook::isUnconfigured).orElse(true)
        && LauncherClusterManager.isNeeded()) {
      return Optional.of(LauncherClusterManager.create(options.getEventBusOptions(), chosen));
    }
    return chosen.isEmpty() && hidesOtherProviders() && hasHazelcast()
        ? Optional.of(new HazelcastClusterManager())
        : Optional.empty();
  }

  @Override
  protected Optional<Transport> transport(ClusterManager manager, Transport used) {
    return manager instanceof LauncherClusterManager own && !hasKeys()
        ? Optional.of(own.access().guard(used))
        : Optional.empty();
  }

  /** Keys also apply where a framework builds the Vertx by other means than the builder. */
  private static boolean hasKeys() {
    return isSet("mesh.cluster.keys", "MESH_CLUSTER_KEYS")
        || isSet("mesh.cluster.encoded-keys", "MESH_CLUSTER_ENCODED_KEYS");
  }

  private static boolean isSet(String property, String variable) {
    String value = System.getProperty(property, System.getenv(variable));
    return value != null && !value.isBlank();
  }

  private static boolean hasHazelcast() {
    return LauncherHook.class.getClassLoader().getResource(HAZELCAST_MANAGER) != null;
  }

  private static boolean isUnconfigured(ClusterManager manager) {
    return manager instanceof HazelcastClusterManager stock
        && stock.getClass() == HazelcastClusterManager.class
        && stock.getConfig() == null
        && stock.getHazelcastInstance() == null;
  }

  /**
   * Whether this hook is the only service provider. In a fat jar that does not merge service files,
   * it may have replaced that of vertx-hazelcast.
   */
  private static boolean hidesOtherProviders() {
    return ServiceLoader.load(VertxServiceProvider.class).stream()
        .allMatch(provider -> provider.type() == LauncherHook.class);
  }
}
