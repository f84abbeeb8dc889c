package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.util.List;
import java.util.Set;

/**
 * Decides which side of a network partition may start ranks and fail over controllers. The store
 * and the controllers each see a part of it; the methods here serve the JVM of an application.
 */
public interface Quorum extends StoreQuorum, ControllerQuorum {

  /** Reports the meshes that this JVM offers, by which it recognizes its unnamed peers. */
  default void onOffered(Set<String> meshes) {}

  /** Whether {@code id} names another cluster than the one with these {@link #clusterIds}. */
  static boolean isForeign(String id, List<String> clusterIds) {
    return !clusterIds.isEmpty() && !clusterIds.contains(id);
  }

  /**
   * Whether an arbiter has given the application to JVMs that this one cannot reach. Asks then fail
   * at once, with the {@link #reason}. Cheap, and safe from any thread.
   */
  default boolean isStandby() {
    return false;
  }

  /** Admits the JVMs that wait to join, because this one is leaving. Succeeds within seconds. */
  default Future<Void> prepareHandover() {
    return Future.succeededFuture();
  }
}
