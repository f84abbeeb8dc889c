package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.config.TcpIpConfig;
import dev.vertxmesh.platform.machine.Interfaces;
import dev.vertxmesh.settings.MeshSettings;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Resolves the DNS names among the members. One name may stand for all of them, as in Compose.
 * Hazelcast would take that name for its own address, and ignore the others' addresses.
 */
final class MemberNames {

  private MemberNames() {}

  /**
   * Replaces the names in {@code config} with their addresses. Blocks.
   *
   * @return what resolves them again, for later searches
   */
  static Supplier<List<String>> resolve(Config config) {
    TcpIpConfig tcp = config.getNetworkConfig().getJoin().getTcpIpConfig();
    List<String> members = tcp.isEnabled() ? List.copyOf(tcp.getMembers()) : List.of();
    List<String> names = members.stream().filter(MemberNames::isName).toList();
    if (!names.isEmpty()) {
      tcp.setMembers(members.stream().flatMap(MemberNames::addressesOrItself).toList());
    }
    return () ->
        names.stream()
            .flatMap(name -> addresses(name).stream())
            .flatMap(address -> HazelcastConfigs.withPorts(address, config))
            .toList();
  }

  private static Stream<String> addressesOrItself(String member) {
    List<String> addresses = isName(member) ? addresses(member) : List.of();
    return addresses.isEmpty() ? Stream.of(member) : addresses.stream();
  }

  private static List<String> addresses(String member) {
    String port = member.substring(hostOf(member).length());
    return Interfaces.all(hostOf(member)).stream()
        .filter(address -> !address.isLoopbackAddress())
        .map(InetAddress::getHostAddress)
        .map(address -> (address.contains(":") ? "[" + address + "]" : address) + port)
        .toList();
  }

  /** Whether the options name a member by another name or address than those of loopback. */
  static boolean areRemote(ClusterOptions options) {
    return !machines(options.members.orElse(List.of())).isEmpty();
  }

  /** The names and addresses of the listed machines, except those of loopback. */
  static List<String> machines(Config config) {
    TcpIpConfig tcp = HazelcastConfigs.joinOf(config).getTcpIpConfig();
    return machines(tcp.isEnabled() ? tcp.getMembers() : List.of());
  }

  private static List<String> machines(List<String> members) {
    return members.stream()
        .flatMap(member -> Stream.of(member.strip().split("[,; ]+")))
        .map(MemberNames::hostOf)
        .filter(host -> !HazelcastConfigs.isLoopback(host))
        .distinct()
        .toList();
  }

  /**
   * Throws an IllegalArgumentException if a node would stay on loopback, apart from its members.
   */
  static void requireReachable(ClusterOptions options, Config config) {
    List<String> machines = machines(config);
    if (machines.isEmpty() || !HazelcastConfigs.isLocal(config)) {
      return;
    }
    String cause;
    if (options.networkInterface.isPresent() || options.configFile.isPresent()) {
      cause = "its interface is loopback. Name another one in " + MeshSettings.CLUSTER_INTERFACE;
    } else if (NodeKeys.allowOtherMachines(options)) {
      cause =
          "none of them has an address that a network of this machine leads to. Check the names, or"
              + " name the interface in "
              + MeshSettings.CLUSTER_INTERFACE;
    } else {
      cause = "it has no keys. " + NodeKeys.remedy();
    }
    throw new IllegalArgumentException(
        "This node cannot reach the members %s, because %s".formatted(machines, cause));
  }

  static boolean isName(String member) {
    return hostOf(member).matches("[^:,]*[A-Za-z][^:,]*");
  }

  /** Removes the port and the brackets from {@code host:port} or {@code [address]:port}. */
  static String hostOf(String member) {
    return member.replaceFirst("^\\[(.*)].*$|^([^:]*):[0-9]+$", "$1$2");
  }
}
