package dev.vertxmesh.platform;

import com.hazelcast.cluster.Member;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.impl.ClusterServiceImpl;
import com.hazelcast.spi.properties.ClusterProperty;
import com.hazelcast.spi.properties.HazelcastProperty;
import io.vertx.core.Vertx;
import java.lang.reflect.Constructor;
import java.time.Duration;
import java.util.Optional;

/**
 * Runs Hazelcast's failure detection and its search for split clusters ahead of their timers, which
 * cannot be changed on a running member. No method blocks.
 */
public final class MemberSuspicion {

  private static final String EXECUTOR = "mesh:suspicion";
  private static final Constructor<?> SEARCH =
      PrivateMembers.constructor(
          "com.hazelcast.internal.cluster.impl.SplitBrainHandler", Node.class);

  private final Node node;
  private final String nodeAttribute;

  /** Does nothing unless this member is the master, or while an earlier call still runs. */
  private final Runnable search;

  /** {@code nodeAttribute} is the attribute in which a member has its node id. */
  public MemberSuspicion(Vertx vertx, String nodeAttribute) {
    this.node = MemberChannel.nodeOf(vertx);
    this.nodeAttribute = nodeAttribute;
    this.search = (Runnable) PrivateMembers.create(SEARCH, node);
  }

  /** Hazelcast's heartbeat timeout; empty if it is left at its default. */
  public Optional<Duration> configuredTimeout() {
    HazelcastProperty timeout = ClusterProperty.MAX_NO_HEARTBEAT_SECONDS;
    return isSet(timeout)
        ? Optional.of(Duration.ofMillis(node.getProperties().getMillis(timeout)))
        : Optional.empty();
  }

  private boolean isSet(HazelcastProperty property) {
    return node.getProperties().containsKey(property);
  }

  /**
   * Suspects the member with this node id, if Hazelcast has had no heartbeat from it for {@code
   * silence}. The master removes a member that it suspects, and is replaced once all others suspect
   * it.
   */
  public void suspect(String nodeId, Duration silence) {
    ClusterServiceImpl cluster = node.getClusterService();
    for (Member member : cluster.getMembers()) {
      long last = cluster.getClusterHeartbeatManager().getLastHeartbeatTime(member);
      if (nodeId.equals(member.getAttribute(nodeAttribute))
          && cluster.getClusterTime() - last >= silence.toMillis()) {
        execute(
            EXECUTOR,
            () -> cluster.suspectMember(member, "no heartbeat within mesh.quorum.timeout", true));
      }
    }
  }

  /** Looks for a cluster to merge with, unless the configuration sets its own search interval. */
  public void searchForOtherClusters() {
    if (!isSet(ClusterProperty.MERGE_NEXT_RUN_DELAY_SECONDS)) {
      execute(ClusterServiceImpl.SPLIT_BRAIN_HANDLER_EXECUTOR_NAME, search);
    }
  }

  private void execute(String executor, Runnable task) {
    if (node.isRunning()) {
      node.getNodeEngine().getExecutionService().execute(executor, task);
    }
  }
}
