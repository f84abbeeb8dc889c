package dev.vertxmesh.platform;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.Config;
import com.hazelcast.config.ConfigAccessor;
import com.hazelcast.config.DiscoveryStrategyConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.TcpIpConfig;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.util.AddressUtil;
import com.hazelcast.internal.util.AddressUtil.AddressHolder;
import com.hazelcast.internal.util.AddressUtil.AddressMatcher;
import com.hazelcast.spi.discovery.DiscoveryNode;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Where a Hazelcast member looks for the others, as far as its configuration enumerates that. */
public final class MemberDiscovery {

  private static final String AS_GIVEN = "mesh.cluster.members-as-given";
  private static final String KUBERNETES = "com.hazelcast.kubernetes.";

  /**
   * A place at which a member is expected.
   *
   * @param host an address or a name
   * @param port {@link #ANY_PORT} if none is given
   */
  public record Endpoint(String host, int port) {

    public static final int ANY_PORT = -1;

    /** Parses {@code host} or {@code host:port}, where an IPv6 address has brackets. */
    public static Endpoint parse(String text) {
      AddressHolder parts = AddressUtil.getAddressHolder(text, ANY_PORT);
      return new Endpoint(parts.getAddress(), parts.getPort());
    }

    public boolean isName() {
      return !AddressUtil.isIpAddress(host);
    }

    @Override
    public String toString() {
      return port == ANY_PORT ? host : (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
  }

  private record Members(List<String> entries) {}

  private final Node node;

  public MemberDiscovery(Vertx vertx) {
    this.node = MemberChannel.nodeOf(vertx);
  }

  /** Notes the listed members, before their names are resolved or their ports filled in. */
  public static void rememberMembers(Config config) {
    config
        .getUserContext()
        .put(AS_GIVEN, new Members(List.copyOf(joinOf(config).getTcpIpConfig().getMembers())));
  }

  /** The listed members, with their ranges expanded; empty without a list, or with a wildcard. */
  public Optional<List<Endpoint>> listed() {
    return listed(node.getConfig());
  }

  public static Optional<List<Endpoint>> listed(Config config) {
    TcpIpConfig tcp = joinOf(config).getTcpIpConfig();
    List<String> members =
        config.getUserContext().get(AS_GIVEN) instanceof Members given
            ? given.entries()
            : tcp.getMembers();
    List<Endpoint> entries =
        Stream.concat(members.stream(), Stream.ofNullable(tcp.getRequiredMember()))
            .map(Endpoint::parse)
            .toList();
    return tcp.isEnabled() && entries.stream().noneMatch(entry -> entry.host().contains("*"))
        ? Optional.of(entries.stream().flatMap(MemberDiscovery::expand).distinct().toList())
        : Optional.empty();
  }

  private static Stream<Endpoint> expand(Endpoint entry) {
    if (entry.isName()) {
      return Stream.of(entry);
    }
    AddressMatcher range = AddressUtil.getAddressMatcher(entry.host());
    return range.isIPv4()
        ? AddressUtil.getMatchingIpv4Addresses(range).stream()
            .sorted()
            .map(address -> new Endpoint(address, entry.port()))
        : Stream.of(entry);
  }

  /**
   * Whether the configuration asks for the discovery of Kubernetes. Auto-detection does not count:
   * it takes all pods of the namespace for members, wherever a JVM happens to run in a pod.
   */
  public boolean usesKubernetes() {
    return node.getJoiner() != null && usesKubernetes(node.getConfig());
  }

  static boolean usesKubernetes(Config config) {
    JoinConfig join = joinOf(config);
    return !join.getTcpIpConfig().isEnabled()
        && !join.getMulticastConfig().isEnabled()
        && (join.getKubernetesConfig().isEnabled()
            || join.getDiscoveryConfig().getDiscoveryStrategyConfigs().stream()
                .anyMatch(strategy -> classOf(strategy).startsWith(KUBERNETES)));
  }

  private static String classOf(DiscoveryStrategyConfig strategy) {
    return strategy.getDiscoveryStrategyFactory() == null
        ? Objects.requireNonNullElse(strategy.getClassName(), "")
        : strategy.getDiscoveryStrategyFactory().getDiscoveryStrategyType().getName();
  }

  /**
   * The name that stands for all pods, if that discovery resolves one instead of asking the API.
   */
  public Optional<Endpoint> serviceName() {
    return kubernetes().setting("service-dns").map(name -> new Endpoint(name, Endpoint.ANY_PORT));
  }

  /**
   * Asks Kubernetes for the pods that could run, without the ports, which Hazelcast only guesses.
   * Blocks.
   */
  public List<Endpoint> pods() {
    Iterable<DiscoveryNode> found = node.getDiscoveryService().discoverNodes();
    // Asking in this order keeps a new pod that has taken the address of a terminated one.
    Set<String> terminated = kubernetes().terminated();
    return StreamSupport.stream(found.spliterator(), false)
        .map(pod -> new Endpoint(pod.getPrivateAddress().getHost(), Endpoint.ANY_PORT))
        .filter(pod -> !terminated.contains(pod.host()))
        .distinct()
        .toList();
  }

  private KubernetesPods kubernetes() {
    JoinConfig join = joinOf(node.getConfig());
    return new KubernetesPods(
        join.getDiscoveryConfig().getDiscoveryStrategyConfigs().stream()
            .filter(strategy -> classOf(strategy).startsWith(KUBERNETES))
            .<Map<String, ?>>map(DiscoveryStrategyConfig::getProperties)
            .findFirst()
            .orElseGet(join.getKubernetesConfig()::getProperties));
  }

  /** Whether this member is configured to tell the others an address of its choice. */
  public boolean hasPublicAddress() {
    Config config = node.getConfig();
    return config.getProperty("hazelcast.local.publicAddress") != null
        || ConfigAccessor.getActiveMemberNetworkConfig(config).getPublicAddress() != null;
  }

  /** The port on which this member listens, which its public address may not have. */
  public int boundPort() {
    int published = node.getThisAddress().getPort();
    return node.getLocalAddressRegistry().getLocalAddresses().stream()
        .map(Address::getPort)
        .filter(port -> port != published)
        .findFirst()
        .orElse(published);
  }

  private static JoinConfig joinOf(Config config) {
    return config.getAdvancedNetworkConfig().isEnabled()
        ? config.getAdvancedNetworkConfig().getJoin()
        : config.getNetworkConfig().getJoin();
  }
}
