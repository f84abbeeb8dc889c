package dev.vertxmesh.platform;

import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.spi.cluster.ClusterManager;

/** Finds the cluster manager of a Vert.x instance, without loading any class of Hazelcast. */
public final class ClusterManagers {

  private ClusterManagers() {}

  /** Returns null if {@code vertx} is not clustered. */
  public static ClusterManager of(Vertx vertx) {
    return ((VertxInternal) vertx).clusterManager();
  }
}
