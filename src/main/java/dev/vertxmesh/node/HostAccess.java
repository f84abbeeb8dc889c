package dev.vertxmesh.node;

import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.security.PeerUser;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;

/** Keeps a host, which starts programs for any node, from running where strangers can reach it. */
final class HostAccess {

  private HostAccess() {}

  /**
   * A member that vertx-mesh has started has keys, admits only its own user, or was declared
   * insecure.
   *
   * @throws IllegalStateException if this Vertx admits others, and the settings do not allow that
   */
  static void requireClosed(Vertx vertx, Settings settings) {
    HazelcastInstance member = Registry.hazelcast(vertx);
    if (settings.get(MeshSettings.CLUSTER_INSECURE)
        || member.getUserContext().containsKey(NodeKeys.SETTING)) {
      return;
    }
    if (!member.getConfig().getUserContext().containsKey(SecureHazelcast.OWN_ADDRESS)) {
      throw refusal(
          "the Hazelcast of this Vertx admits "
              + (HazelcastConfigs.isLocal(member.getConfig())
                  ? "every user of this machine"
                  : "other machines without keys"),
          "Join with ClusteredVertx.start. Or give a Vert.x launcher"
              + " -Dvertx.hazelcast.config=classpath:cluster-config/loopback.xml for one machine,"
              + " or -Dmesh.cluster.keys for several");
    }
    if (!PeerUser.isKnown() && HazelcastConfigs.isLocal(member.getConfig())) {
      throw refusal(
          "this system does not report which user owns a connection",
          "Create keys with `mesh keys`, and name them in " + MeshSettings.CLUSTER_KEYS);
    }
  }

  private static IllegalStateException refusal(String problem, String remedy) {
    return new IllegalStateException(
        ("A host starts programs for whoever connects to it, and %s. %s. If all who can connect"
                + " are trusted, %s = true turns this check off. See docs/hosts/security.md")
            .formatted(problem, remedy, MeshSettings.CLUSTER_INSECURE));
  }
}
