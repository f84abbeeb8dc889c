package dev.vertxmesh.suites;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import dev.vertxmesh.host.attach.AttachedClusterManager;
import dev.vertxmesh.host.attach.AttachedClusterManager.LiteMembers;
import dev.vertxmesh.host.attach.AttachedNodes;
import dev.vertxmesh.host.attach.AttachedNodes.Attachment;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Completable;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.tests.eventbus.WrappedClusterManager;
import java.util.Map;
import org.awaitility.Awaitility;

/**
 * The Hazelcast member to which the nodes of all clustered suites attach. It exits with the JVM.
 */
final class SharedHost {

  private static final TestCluster CLUSTER = TestCluster.of(1);
  private static final AttachedNodes NODES = new AttachedNodes(CLUSTER.node(0));

  private SharedHost() {}

  /** Returns the cluster manager of a new proc, whose exit the host sees when it leaves. */
  static ClusterManager attach() {
    Settings settings =
        Settings.of(SettingsLayer.commandLine(Map.of("mesh.cluster.name", CLUSTER.name())));
    AttachedClusterManager manager =
        new AttachedClusterManager((LiteMembers) TestCluster.procNode(settings));
    Attachment attachment = NODES.attach("suite", manager::onHostMessage);
    manager.connect(attachment::onRequest);
    return new WrappedClusterManager(manager) {
      @Override
      public void leave(Completable<Void> promise) {
        attachment.detach();
        super.leave(promise);
      }
    };
  }

  /** Waits until the procs of the previous test are gone, and removes their maps and counters. */
  static void reset() {
    HazelcastInstance member = Registry.hazelcast(CLUSTER.node(0));
    Awaitility.await().until(() -> member.getMap(Membership.PLACES).size() == 1);
    for (Object object : member.getDistributedObjects()) {
      if (object instanceof IMap<?, ?> map && !map.getName().equals(Membership.PLACES)) {
        map.clear();
      }
    }
  }
}
