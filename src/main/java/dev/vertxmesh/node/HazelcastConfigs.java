package dev.vertxmesh.node;

import com.hazelcast.config.AdvancedNetworkConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.InterfacesConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.config.ServerSocketEndpointConfig;
import com.hazelcast.config.TcpIpConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.spi.properties.ClusterProperty;
import com.hazelcast.spi.properties.HazelcastProperties;
import com.hazelcast.spi.properties.HazelcastProperty;
import dev.vertxmesh.platform.MemberDiscovery;
import dev.vertxmesh.platform.machine.Interfaces;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.BusCheck;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Applies options to a Hazelcast configuration, and finds unsafe defaults in a running cluster. */
final class HazelcastConfigs {

  static final String DEFAULT_RESOURCE = "cluster-config/loopback.xml";

  private static final String LAN_RESOURCE = "cluster-config/lan.xml";

  static final String LOGGING_BACKEND = "slf4j";

  private static final Pattern LOOPBACK = Pattern.compile("127\\.[0-9.*-]+|(0:){7}1|::1|localhost");

  /** How long CoreDNS and then Java cache an answer, plus the duration of the next search. */
  private static final Duration DNS_CACHE_TIME = Duration.ofSeconds(40);

  /** Caps the search time, because an application may configure a merge delay of minutes. */
  private static final Duration MAX_SEARCH_TIME = Duration.ofSeconds(50);

  /** The connect timeout, which allows for one lost packet. */
  private static final int CONNECT_TIMEOUT_SECONDS = 2;

  private static final int MIN_MISSED_HEARTBEATS = 5;

  private HazelcastConfigs() {}

  static Config load(ClusterOptions given) {
    ClusterOptions options = withAddress(given);
    return apply(
        options, options.configFile.map(HazelcastFiles::read).orElseGet(() -> bundled(options)));
  }

  /** Returns options whose interface is an address. Blocks while names are resolved. */
  static ClusterOptions withAddress(ClusterOptions options) {
    if (options.networkInterface.isPresent()) {
      return options.copy().networkInterface(address(options.networkInterface.get()));
    }
    if (options.configFile.isPresent()
        || !MemberNames.areRemote(options)
        || !NodeKeys.allowOtherMachines(options)) {
      return options;
    }
    List<String> routes =
        Interfaces.sources(options.members.orElseThrow().stream().map(MemberNames::hostOf).toList())
            .stream()
            .filter(source -> !source.isLoopbackAddress())
            .map(InetAddress::getHostAddress)
            .toList();
    return routes.isEmpty() ? options : towards(routes, options);
  }

  /** Returns options that listen where the servers are reached, unless their file says where. */
  static ClusterOptions towards(List<String> servers, ClusterOptions options) {
    if (options.networkInterface.isPresent()
        || options
            .configFile
            .map(HazelcastFiles::read)
            .filter(HazelcastConfigs::hasInterface)
            .isPresent()) {
      return options;
    }
    try {
      return options.copy().networkInterface(Interfaces.towards(servers));
    } catch (IllegalArgumentException doubt) {
      throw new IllegalArgumentException(
          "This node cannot tell where to listen: %s. Choose with %s or ClusterOptions.networkInterface."
              .formatted(doubt.getMessage(), MeshSettings.CLUSTER_INTERFACE),
          doubt);
    }
  }

  /** Beyond loopback, the rules are those of lan.xml. The name and the members do not change. */
  private static Config bundled(ClusterOptions options) {
    Config config = HazelcastFiles.resource(DEFAULT_RESOURCE);
    if (options.networkInterface.filter(address -> !isLoopback(address)).isPresent()) {
      List<String> members = joinOf(config).getTcpIpConfig().getMembers();
      config = HazelcastFiles.resource(LAN_RESOURCE).setClusterName(config.getClusterName());
      joinOf(config).getTcpIpConfig().setMembers(members);
    }
    if (options.arbiter.isPresent()) {
      config.setClusterName(options.application);
      joinOf(config).getTcpIpConfig().setMembers(List.of());
    }
    return config;
  }

  /** Changes {@code config} as the options say, and returns it. */
  static Config apply(ClusterOptions options, Config config) {
    options.clusterName.ifPresent(config::setClusterName);
    config.setProperty(ClusterProperty.LOGGING_TYPE.getName(), LOGGING_BACKEND);
    // Vert.x closes Hazelcast when it closes.
    config.setProperty(ClusterProperty.SHUTDOWNHOOK_ENABLED.getName(), "false");
    config
        .getMemberAttributeConfig()
        .setAttribute(Membership.NODE_ATTRIBUTE, UUID.randomUUID().toString());
    config.setLiteMember(options.lite || config.isLiteMember());
    NetworkConfig network = config.getNetworkConfig();
    Optional<ServerSocketEndpointConfig> endpoint = membersEndpoint(config);
    endpoint.ifPresent(members -> copyToNetworkConfig(members, config));
    limitConnectTime(config);
    options.shortQuorumTimeout.ifPresent(timeout -> limitHeartbeatTimeout(config, timeout));
    options.members.ifPresent(members -> join(network.getJoin(), members));
    if (options.arbiter.isPresent() && !hasExplicitJoin(network.getJoin())) {
      join(network.getJoin(), List.of());
    }
    if (config.isLiteMember()) {
      extendMemberSearch(network.getJoin().getTcpIpConfig(), options.joinDeadline);
    }
    options.networkInterface.ifPresent(address -> applyInterface(config, address(address)));
    options.publicAddress.ifPresent(
        address -> {
          network.setPublicAddress(address);
          endpoint.ifPresent(members -> members.setPublicAddress(address));
          // Hazelcast would bind its outgoing connections to the public address.
          config.setProperty(ClusterProperty.SOCKET_CLIENT_BIND_ANY.getName(), "true");
        });
    MemberDiscovery.rememberMembers(config);
    applyPort(options.port, config);
    endpoint.ifPresent(
        members ->
            members.setPort(network.getPort()).setPortAutoIncrement(network.isPortAutoIncrement()));
    config.setProperty(
        ClusterProperty.MAX_JOIN_SECONDS.getName(),
        String.valueOf(Math.max(1, options.joinDeadline.toSeconds())));
    return config;
  }

  /**
   * Sets a connect timeout if there is none. Hazelcast forms a cluster only once every listed
   * member has answered or failed to connect, and by default waits for minutes where packets are
   * dropped.
   */
  private static void limitConnectTime(Config config) {
    membersEndpoint(config)
        .filter(members -> members.getSocketConnectTimeoutSeconds() == 0)
        .ifPresent(members -> members.setSocketConnectTimeoutSeconds(CONNECT_TIMEOUT_SECONDS));
    if (new HazelcastProperties(config).getSeconds(ClusterProperty.SOCKET_CONNECT_TIMEOUT_SECONDS)
        == 0) {
      config.setProperty(
          ClusterProperty.SOCKET_CONNECT_TIMEOUT_SECONDS.getName(),
          String.valueOf(CONNECT_TIMEOUT_SECONDS));
    }
  }

  /**
   * Shortens Hazelcast's heartbeat timeout towards the quorum timeout, because a failover waits
   * until Hazelcast has removed the lost host.
   */
  private static void limitHeartbeatTimeout(Config config, Duration quorumTimeout) {
    HazelcastProperties properties = new HazelcastProperties(config);
    long interval = properties.getSeconds(ClusterProperty.HEARTBEAT_INTERVAL_SECONDS);
    long seconds =
        Math.max(quorumTimeout.plusMillis(999).toSeconds(), MIN_MISSED_HEARTBEATS * interval);
    if (seconds < properties.getSeconds(ClusterProperty.MAX_NO_HEARTBEAT_SECONDS)) {
      config.setProperty(
          ClusterProperty.MAX_NO_HEARTBEAT_SECONDS.getName(), String.valueOf(seconds));
    }
  }

  /** The member endpoint of an advanced network configuration; empty for a plain configuration. */
  private static Optional<ServerSocketEndpointConfig> membersEndpoint(Config config) {
    AdvancedNetworkConfig advanced = config.getAdvancedNetworkConfig();
    return advanced.isEnabled()
        ? Optional.of(
            (ServerSocketEndpointConfig)
                advanced.getEndpointConfigs().get(EndpointQualifier.MEMBER))
        : Optional.empty();
  }

  /**
   * Copies the member endpoint to the plain network configuration, which Hazelcast then ignores, so
   * that options and errors handle only one form. The interfaces and the join configuration are
   * shared.
   */
  private static void copyToNetworkConfig(ServerSocketEndpointConfig members, Config config) {
    config
        .getNetworkConfig()
        .setPort(members.getPort())
        .setPortCount(members.getPortCount())
        .setPortAutoIncrement(members.isPortAutoIncrement())
        .setInterfaces(members.getInterfaces())
        .setJoin(config.getAdvancedNetworkConfig().getJoin());
  }

  /** Whether a member with this configuration listens on loopback alone. */
  static boolean isLocal(Config config) {
    return hasInterface(config)
        && interfacesOf(config).getInterfaces().stream().allMatch(HazelcastConfigs::isLoopback)
        && isLoopback(
            Objects.requireNonNullElse(
                config.getProperty("hazelcast.local.localAddress"), "localhost"))
        && !new HazelcastProperties(config).getBoolean(ClusterProperty.SOCKET_SERVER_BIND_ANY);
  }

  static boolean isLoopback(String host) {
    return LOOPBACK.matcher(host).matches();
  }

  /** The address on which a member listens, if its configuration names exactly one. */
  static Optional<String> boundAddress(Config config) {
    List<String> named = List.copyOf(interfacesOf(config).getInterfaces());
    return hasInterface(config) && named.size() == 1 && !named.get(0).matches(".*[*-].*")
        ? Optional.of(named.get(0))
        : Optional.empty();
  }

  private static boolean hasInterface(Config config) {
    return interfacesOf(config).isEnabled();
  }

  private static InterfacesConfig interfacesOf(Config config) {
    return membersEndpoint(config)
        .map(members -> members.getInterfaces())
        .orElseGet(() -> config.getNetworkConfig().getInterfaces());
  }

  /**
   * How long a lone member may need to find others that started at the same time: until its next
   * search, and until cached DNS answers that lack them have expired.
   */
  static Duration search(Config config) {
    if (isLocal(config)) {
      return Duration.ZERO;
    }
    Duration mergeDelay =
        Duration.ofSeconds(
            new HazelcastProperties(config)
                .getSeconds(ClusterProperty.MERGE_FIRST_RUN_DELAY_SECONDS));
    boolean usesKubernetes = joinOf(config).getKubernetesConfig().isEnabled();
    Duration search = usesKubernetes ? mergeDelay.plus(DNS_CACHE_TIME) : mergeDelay;
    return search.compareTo(MAX_SEARCH_TIME) < 0 ? search : MAX_SEARCH_TIME;
  }

  static JoinConfig joinOf(Config config) {
    AdvancedNetworkConfig advanced = config.getAdvancedNetworkConfig();
    return advanced.isEnabled() ? advanced.getJoin() : config.getNetworkConfig().getJoin();
  }

  /**
   * Extends the search for members to at least half the join deadline. A lite member cannot form
   * its own cluster, so it can wait longer for a host.
   */
  private static void extendMemberSearch(TcpIpConfig tcp, Duration deadline) {
    int half = (int) deadline.dividedBy(2).toSeconds();
    tcp.setConnectionTimeoutSeconds(Math.max(half, tcp.getConnectionTimeoutSeconds()));
  }

  private static void join(JoinConfig join, List<String> members) {
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    join.getKubernetesConfig().setEnabled(false);
    join.getDiscoveryConfig().getDiscoveryStrategyConfigs().clear();
    join.getTcpIpConfig().setEnabled(true).setRequiredMember(null).setMembers(members);
  }

  private static String address(String name) {
    try {
      return Interfaces.named(name);
    } catch (IllegalArgumentException unclear) {
      throw new IllegalArgumentException(
          MeshSettings.CLUSTER_INTERFACE + " = " + name + ": " + unclear.getMessage(), unclear);
    }
  }

  private static void applyInterface(Config config, String address) {
    InterfacesConfig interfaces = config.getNetworkConfig().getInterfaces();
    interfaces.clear();
    interfaces.setEnabled(true).addInterface(address);
    if (address.contains(":")) {
      config.setProperty(ClusterProperty.PREFER_IPv4_STACK.getName(), "false");
    }
    config.setProperty(ClusterProperty.SOCKET_BIND_ANY.getName(), "false");
  }

  private static void applyPort(int port, Config config) {
    if (port == 0) {
      return;
    }
    NetworkConfig network = config.getNetworkConfig();
    TcpIpConfig tcp = network.getJoin().getTcpIpConfig();
    tcp.setMembers(tcp.getMembers().stream().flatMap(member -> withPorts(member, config)).toList());
    network.setPortAutoIncrement(false);
    network.setPort(port == ClusterOptions.EPHEMERAL_PORT ? 0 : port);
  }

  /**
   * Expands a member to its possible {@code host:port} addresses. Without a port, Hazelcast would
   * count up from this node's own port, instead of the one in the file.
   */
  static Stream<String> withPorts(String member, Config config) {
    boolean bareIpv6 = member.indexOf(':') != member.lastIndexOf(':') && !member.contains("]");
    if ((member.contains(":") && !bareIpv6 && !member.endsWith("]")) || member.contains(",")) {
      return Stream.of(member);
    }
    int first = config.getNetworkConfig().getPort();
    int count = new HazelcastProperties(config).getInteger(ClusterProperty.TCP_JOIN_PORT_TRY_COUNT);
    String host = bareIpv6 ? "[" + member + "]" : member;
    return IntStream.range(first, first + count).mapToObj(port -> host + ":" + port);
  }

  /** The recommended maximum of a Hazelcast timing, and the consequence of exceeding it. */
  private record Timing(HazelcastProperty property, int longestSeconds, String cost) {}

  private static final List<Timing> TIMINGS =
      List.of(
          new Timing(
              ClusterProperty.WAIT_SECONDS_BEFORE_JOIN, 2, "Every node waits %s s before it joins"),
          new Timing(
              ClusterProperty.CONNECT_ALL_WAIT_SECONDS,
              0,
              "A node that joins two or more others waits for 1 s, and up to %s s"),
          new Timing(
              ClusterProperty.MEMBER_LIST_PUBLISH_INTERVAL_SECONDS,
              10,
              "A node that joins while another joins or leaves may wait for %s s"),
          new Timing(
              ClusterProperty.MAX_NO_HEARTBEAT_SECONDS,
              30,
              "A frozen node is noticed only after %s s"));

  private static final String SAFE_DEFAULTS_ADVICE =
      "For safe defaults start with -Dvertx.hazelcast.config=cluster-config/loopback.xml, or"
          + " another file from there.";

  /**
   * Returns a warning for each unsuitable default of a running cluster, and a remedy. Without keys,
   * such a cluster runs a host only if it was declared insecure.
   */
  public static List<String> warnings(Vertx vertx) {
    HazelcastInstance member = Registry.hazelcast(vertx);
    List<String> warnings = warnings(member.getConfig());
    if (!isLocal(member.getConfig())
        && !member.getUserContext().containsKey(NodeKeys.SETTING)
        && BusCheck.isFirstWarning(vertx)) {
      warnings.add(BusCheck.OPEN);
    }
    return warnings;
  }

  static List<String> warnings(Config config) {
    HazelcastProperties properties = new HazelcastProperties(config);
    List<String> warnings = new ArrayList<>();
    if (Config.DEFAULT_CLUSTER_NAME.equals(config.getClusterName())) {
      warnings.add(
          "The cluster name is Hazelcast's default, \"dev\": any other Hazelcast nearby may join.");
    }
    if (usesMulticast(joinOf(config))) {
      warnings.add("Members are found by multicast: any node on this network may join.");
    }
    if (properties.getBoolean(ClusterProperty.PHONE_HOME_ENABLED)) {
      warnings.add("Hazelcast phones home (hazelcast.phone.home.enabled).");
    }
    if (properties.getBoolean(ClusterProperty.SOCKET_BIND_ANY)) {
      warnings.add("Hazelcast listens on every interface (hazelcast.socket.bind.any).");
    }
    for (Timing timing : TIMINGS) {
      int seconds = properties.getInteger(timing.property());
      if (seconds > timing.longestSeconds()) {
        warnings.add(timing.cost().formatted(seconds) + " (" + timing.property().getName() + ").");
      }
    }
    if (config.getSerializationConfig().getJavaSerializationFilterConfig() == null) {
      warnings.add(
          "Hazelcast reads serialized objects of any class (java-serialization-filter is off).");
    }
    if (!warnings.isEmpty()) {
      warnings.add(SAFE_DEFAULTS_ADVICE);
    }
    return warnings;
  }

  /**
   * Whether the member may use multicast. Auto-detection counts too, because Hazelcast falls back
   * to multicast.
   */
  private static boolean usesMulticast(JoinConfig join) {
    return join.getMulticastConfig().isEnabled()
        || (join.isAutoDetectionEnabled() && !hasExplicitJoin(join));
  }

  private static boolean hasExplicitJoin(JoinConfig join) {
    return join.getTcpIpConfig().isEnabled()
        || join.getKubernetesConfig().isEnabled()
        || !join.getDiscoveryConfig().getDiscoveryStrategyConfigs().isEmpty();
  }
}
