package dev.vertxmesh.platform;

import com.hazelcast.cluster.Member;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.impl.ClusterServiceImpl;
import com.hazelcast.internal.nio.Connection;
import com.hazelcast.spi.properties.ClusterProperty;
import com.hazelcast.spi.properties.HazelcastProperty;
import io.vertx.core.Vertx;
import java.lang.reflect.Constructor;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * Runs Hazelcast's failure detection and its search for split clusters ahead of their timers, which
 * cannot be changed on a running member. No method blocks.
 */
public final class MemberSuspicion {

  private static final String EXECUTOR = "mesh:suspicion";
  private static final Constructor<?> SEARCH =
      PrivateMembers.constructor(
          "com.hazelcast.internal.cluster.impl.SplitBrainHandler", Node.class);

  private final Vertx vertx;
  private final Node node;
  private final String nodeAttribute;

  /** Does nothing unless this member is the master, or while an earlier call still runs. */
  private final Runnable search;

  private Set<Connection> unanswered = Set.of();

  /** {@code nodeAttribute} is the attribute in which a member has its node id. */
  public MemberSuspicion(Vertx vertx, String nodeAttribute) {
    this.vertx = vertx;
    this.node = MemberChannel.nodeOf(vertx);
    this.nodeAttribute = nodeAttribute;
    this.search = (Runnable) PrivateMembers.create(SEARCH, node);
  }

  /** The silence after which Hazelcast removes a member. */
  public Duration heartbeatTimeout() {
    return Duration.ofMillis(
        node.getProperties().getMillis(ClusterProperty.MAX_NO_HEARTBEAT_SECONDS));
  }

  private boolean isSet(HazelcastProperty property) {
    return node.getProperties().containsKey(property);
  }

  /**
   * Suspects the member with this node id, whose process has terminated. The master removes a
   * member that it suspects, and is replaced once all others suspect it.
   */
  public void suspect(String nodeId) {
    ClusterServiceImpl cluster = node.getClusterService();
    for (Member member : cluster.getMembers()) {
      if (nodeId.equals(member.getAttribute(nodeAttribute))) {
        execute(EXECUTOR, () -> cluster.suspectMember(member, "its process has terminated", true));
      }
    }
  }

  /**
   * Replaces the event bus's connection to a member that has returned. TCP doubles its pauses
   * during a partition, so the old one may stay silent for as long again.
   */
  public void reconnect(String nodeId) {
    if (Capability.MERGES.isAvailable()) {
      BusConnections.renew(vertx, nodeId);
    }
  }

  /** Looks for a cluster to merge with, unless the configuration sets its own search interval. */
  public void searchForOtherClusters() {
    if (!isSet(ClusterProperty.MERGE_NEXT_RUN_DELAY_SECONDS)) {
      execute(ClusterServiceImpl.SPLIT_BRAIN_HANDLER_EXECUTOR_NAME, search);
    }
  }

  /**
   * Closes the connections to non-members that were already unanswered at the previous call. The
   * kernel of a frozen JVM still accepts connections. While Hazelcast waits for the first answer on
   * one, its I/O thread spins, and may stop writing to the members that share this thread.
   */
  public void closeUnansweredConnections() {
    Set<Connection> earlier = unanswered;
    unanswered = new HashSet<>();
    for (Connection connection :
        node.getServer().getConnectionManager(EndpointQualifier.MEMBER).getConnections()) {
      if (node.getClusterService().isJoined()
          && connection.lastReadTimeMillis() < 0
          && connection.getRemoteAddress() != null
          && node.getClusterService().getMember(connection.getRemoteAddress()) == null) {
        unanswered.add(connection);
        if (earlier.contains(connection)) {
          execute(EXECUTOR, () -> connection.close("the other side does not answer", null));
        }
      }
    }
  }

  private void execute(String executor, Runnable task) {
    if (node.isRunning()) {
      node.getNodeEngine().getExecutionService().execute(executor, task);
    }
  }
}
