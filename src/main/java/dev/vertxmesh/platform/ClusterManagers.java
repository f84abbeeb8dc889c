package dev.vertxmesh.platform;

import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.spi.cluster.ClusterManager;
import java.util.Objects;
import java.util.stream.Stream;

/** Finds the cluster manager of a Vert.x instance, without loading any class of Hazelcast. */
public final class ClusterManagers {

  private static final String HAZELCAST = "io.vertx.spi.cluster.hazelcast.HazelcastClusterManager";

  private ClusterManagers() {}

  /** Returns null if {@code vertx} is not clustered. */
  public static ClusterManager of(Vertx vertx) {
    return ((VertxInternal) vertx).clusterManager();
  }

  /** Whether {@code vertx} is clustered by Hazelcast, which need not be on the class path. */
  public static boolean isHazelcast(Vertx vertx) {
    ClusterManager manager = of(vertx);
    return manager != null
        && Stream.<Class<?>>iterate(manager.getClass(), Objects::nonNull, Class::getSuperclass)
            .anyMatch(type -> type.getName().equals(HAZELCAST));
  }
}
