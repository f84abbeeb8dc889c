package dev.vertxmesh.runtime;

import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Setting;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import java.util.List;

/**
 * The settings that decide which cluster a Vertx joins, and how. They can only apply before it has
 * joined, so a call that depends on the cluster fails if one has come too late, or has not reached
 * the application's own cluster manager.
 */
public final class ClusterSettings {

  private static final List<Setting<?>> ALL =
      List.of(
          MeshSettings.CLUSTER_CONFIG,
          MeshSettings.CLUSTER_NAME,
          MeshSettings.CLUSTER_MEMBERS,
          MeshSettings.CLUSTER_INTERFACE,
          MeshSettings.CLUSTER_PUBLIC_ADDRESS,
          MeshSettings.CLUSTER_PORT,
          MeshSettings.CLUSTER_EVENT_BUS_PORT,
          MeshSettings.CLUSTER_KEYS,
          MeshSettings.CLUSTER_ENCODED_KEYS);

  private ClusterSettings() {}

  /** Those of them that differ from their defaults. */
  public static List<Setting<?>> in(Settings settings) {
    return ALL.stream().filter(one -> !settings.text(one).equals(one.defaultText())).toList();
  }

  /** Notes a value that was known when {@code vertx} joined its cluster. */
  public static void onJoin(Vertx vertx, Setting<?> setting, Object value) {
    known(vertx).put(setting + "=" + value, true);
  }

  /**
   * Throws an IllegalStateException if a clustered Vertx has joined without one of these settings.
   */
  public static void requireApplied(Vertx vertx, Settings settings, List<Setting<?>> needed) {
    if (ClusterManagers.isHazelcast(vertx)) {
      onJoin(vertx, MeshSettings.CLUSTER_NAME, Registry.of(vertx).membership().clusterName());
    }
    List<String> ignored =
        needed.stream()
            .filter(one -> !known(vertx).containsKey(one + "=" + settings.get(one)))
            .map(one -> one + " (" + settings.source(one) + ")")
            .toList();
    if (vertx.isClustered() && !ignored.isEmpty()) {
      throw new IllegalStateException(
          ("this Vertx has joined its cluster without %s. Such a setting applies only as a system"
                  + " property or a variable, and only to ClusteredVertx.start, or to a Vert.x"
                  + " launcher or buildClustered() without a cluster manager of your own. A fat jar"
                  + " must merge the files in META-INF/services. Otherwise remove the setting")
              .formatted(String.join(", ", ignored)));
    }
  }

  private static LocalMap<String, Boolean> known(Vertx vertx) {
    return vertx.sharedData().getLocalMap(ClusterSettings.class.getName());
  }
}
