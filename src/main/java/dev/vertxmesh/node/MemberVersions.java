package dev.vertxmesh.node;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.spi.properties.ClusterProperty;
import java.net.InetSocketAddress;
import java.util.stream.Collectors;

/** Asks the members of a cluster for their Hazelcast version, to explain a failed join. */
final class MemberVersions {

  private static final int CONNECT_MILLISECONDS = 1000;
  private static final int CLUSTER_CONNECT_MILLISECONDS = 3000;

  private MemberVersions() {}

  /**
   * Describes the members with a different Hazelcast version; empty if there are none. They cannot
   * read this node's join request, so it asks as a Hazelcast client, whose version may differ. That
   * works only for the members of plain applications, because ours accept no clients.
   *
   * @param own the version in this JVM
   */
  static String otherVersions(Config config, String own) {
    JoinConfig join = config.getNetworkConfig().getJoin();
    if (!join.getTcpIpConfig().isEnabled()) {
      return "";
    }
    ClientConfig client = new ClientConfig().setClusterName(config.getClusterName());
    // Most addresses have no member, which is not worth logging.
    client.setProperty(ClusterProperty.LOGGING_TYPE.getName(), "none");
    client
        .getNetworkConfig()
        .setConnectionTimeout(CONNECT_MILLISECONDS)
        .setAddresses(
            join.getTcpIpConfig().getMembers().stream()
                .flatMap(member -> HazelcastConfigs.withPorts(member, config))
                .filter(address -> !address.equals(ownAddress(config)))
                .toList());
    client
        .getConnectionStrategyConfig()
        .getConnectionRetryConfig()
        .setClusterConnectTimeoutMillis(CLUSTER_CONNECT_MILLISECONDS);
    try {
      HazelcastInstance probe = HazelcastClient.newHazelcastClient(client);
      try {
        String others =
            probe.getCluster().getMembers().stream()
                .filter(member -> !member.getVersion().toString().equals(own))
                .map(member -> member.getAddress() + " has " + member.getVersion())
                .collect(Collectors.joining(", "));
        return others.isEmpty()
            ? ""
            : "This node has Hazelcast %s, but %s. All members of a cluster need one version."
                .formatted(own, others);
      } finally {
        probe.shutdown();
      }
    } catch (RuntimeException nobodyAnswers) {
      return "";
    }
  }

  /** The {@code host:port} address of this node, which may not have shut down yet. */
  private static String ownAddress(Config config) {
    return config.getUserContext().get(SecureHazelcast.OWN_ADDRESS) instanceof InetSocketAddress own
        ? own.getHostString() + ":" + own.getPort()
        : "";
  }
}
