package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import dev.vertxmesh.platform.MemberDiscovery;
import dev.vertxmesh.platform.machine.Interfaces;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The default of {@link MeshSettings#QUORUM_INITIAL_HOSTS} for a host: a majority of the listed
 * machines, so that hosts with empty disks cannot form two clusters.
 */
final class InitialHosts {

  /** The user-context entry with the number of machines, whose count may need DNS. */
  private static final String MACHINES = "mesh.cluster.machines";

  private InitialHosts() {}

  /**
   * Counts the listed machines. A name is one machine, unless it stands for all of them. Blocks.
   */
  static void count(Config config) {
    List<String> listed = listed(config);
    boolean isOneName = listed.size() == 1 && MemberNames.isName(listed.get(0));
    config.getUserContext().put(MACHINES, isOneName ? behind(listed.get(0)) : listed.size());
  }

  private static List<String> listed(Config config) {
    return MemberDiscovery.listed(config).orElse(List.of()).stream()
        .map(MemberDiscovery.Endpoint::host)
        .filter(host -> !HazelcastConfigs.isLoopback(host))
        .distinct()
        .toList();
  }

  /** A machine may have an address of each family. */
  private static int behind(String name) {
    return Interfaces.all(name).stream()
        .filter(address -> !address.isLoopbackAddress())
        .collect(Collectors.<InetAddress>partitioningBy(Inet4Address.class::isInstance))
        .values()
        .stream()
        .mapToInt(List::size)
        .max()
        .orElseThrow();
  }

  /** The value that is set, or else the default for a member with this configuration. */
  static int of(Settings settings, Config config) {
    if (!settings.source(MeshSettings.QUORUM_INITIAL_HOSTS).equals(Settings.DEFAULT)) {
      return settings.get(MeshSettings.QUORUM_INITIAL_HOSTS);
    }
    int machines = (int) config.getUserContext().getOrDefault(MACHINES, listed(config).size());
    return machines / 2 + 1;
  }
}
