package dev.vertxmesh.host.state;

import dev.vertxmesh.settings.MeshSettings;
import java.util.HashMap;
import java.util.Map;

/**
 * The cluster name and this node's address, which a host passes to its procs. Each is "" if
 * unknown.
 */
public record JoinInfo(String clusterName, String address) {

  /** The system property by which the launchers of Vert.x name Hazelcast's configuration. */
  private static final String CONFIG_PROPERTY = "vertx.hazelcast.config";

  /** The cluster settings for procs, used as defaults for the host's explicit settings. */
  public Map<String, String> settings() {
    String file = System.getProperty(CONFIG_PROPERTY, "");
    Map<String, String> texts = new HashMap<>();
    texts.put(MeshSettings.CLUSTER_NAME.name(), clusterName);
    texts.put(MeshSettings.CLUSTER_INTERFACE.name(), address);
    texts.put(MeshSettings.CLUSTER_CONFIG.name(), file.startsWith("classpath:") ? "" : file);
    texts.values().removeIf(String::isEmpty);
    return texts;
  }
}
