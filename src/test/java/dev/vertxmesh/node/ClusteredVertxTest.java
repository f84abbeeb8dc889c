package dev.vertxmesh.node;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.XmlConfigBuilder;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.spi.properties.ClusterProperty;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ClusteredVertxTest {

  private static ClusterOptions alone() {
    return new ClusterOptions()
        .clusterName("test-" + UUID.randomUUID())
        .ephemeralPort()
        .members(List.of());
  }

  @Test
  @DisplayName(
      "Two hosts and a lite node form a cluster, exchange messages, and list the host addresses")
  void threeMeet() {
    try (TestCluster cluster = TestCluster.of(2, 1)) {
      Vertx lite = cluster.node(2);
      await(
          lite.eventBus()
              .<String>consumer("echo", message -> message.reply(message.body()))
              .completion());

      assertThat(await(cluster.node(0).eventBus().<String>request("echo", "hello")).body())
          .isEqualTo("hello");
      assertThat(Registry.of(lite).membership().nodes()).hasSize(3);
      assertThat(Registry.of(lite).membership().isLite()).isTrue();
      assertThat(ClusteredVertx.memberAddresses(lite))
          .hasSize(2)
          .allMatch(address -> address.matches("127\\.0\\.0\\.1:[1-9]\\d+"))
          .isEqualTo(ClusteredVertx.memberAddresses(cluster.node(0)));
      assertThat(HazelcastConfigs.warnings(lite)).isEmpty();
    }
  }

  @Test
  @DisplayName("Six lite nodes that start at once on ephemeral ports all join")
  void manyAtOnce() {
    try (TestCluster cluster = TestCluster.of(1)) {
      ClusterOptions lite = cluster.options(true);
      List<Future<Vertx>> starts =
          Stream.generate(() -> ClusteredVertx.start(lite)).limit(6).toList();
      List<Vertx> started = starts.stream().map(TestCluster::await).toList();

      assertThat(Registry.of(cluster.node(0)).membership().nodes()).hasSize(7);
      started.stream().map(Vertx::close).toList().forEach(TestCluster::await);
    }
  }

  @Test
  @DisplayName("without an interface in the options the event bus uses Hazelcast's")
  void eventBusUsesTheSameInterface() {
    Vertx vertx = await(ClusteredVertx.start(alone()));
    try {
      NodeInfo info = ((VertxInternal) vertx).clusterManager().getNodeInfo();

      assertThat(info.host()).isEqualTo("127.0.0.1");
    } finally {
      await(vertx.close());
    }
  }

  @Test
  @DisplayName(
      "A lite node without a configured port finds a host that has auto-incremented its port")
  void fileAsItIs() {
    String name = "test-" + UUID.randomUUID();
    Vertx host = await(ClusteredVertx.start(new ClusterOptions().clusterName(name)));
    try {
      Vertx lite =
          await(
              ClusteredVertx.start(
                  new ClusterOptions().clusterName(name).ephemeralPort().lite(true)));
      try {
        assertThat(Registry.of(lite).membership().dataAddresses())
            .containsExactly(Registry.of(host).membership().localAddress());
      } finally {
        await(lite.close());
      }
    } finally {
      await(host.close());
    }
  }

  @Test
  @DisplayName("a lite node that finds no host does not start, says so, and leaves nothing behind")
  void liteAloneFails() {
    ClusterOptions options = alone().lite(true);

    assertThatThrownBy(() -> await(ClusteredVertx.start(options)))
        .isInstanceOf(ClusterStartException.class)
        .hasMessageContainingAll("No host in the cluster", options.clusterName.orElseThrow());
    assertThat(Hazelcast.getAllHazelcastInstances())
        .noneMatch(
            left -> left.getConfig().getClusterName().equals(options.clusterName.orElseThrow()));
  }

  @Test
  @DisplayName("A Hazelcast client cannot connect, even with the cluster's name")
  void noClients() {
    try (TestCluster cluster = TestCluster.of(1)) {
      ClientConfig config = new ClientConfig().setClusterName(cluster.name());
      config.getNetworkConfig().setAddresses(ClusteredVertx.memberAddresses(cluster.node(0)));
      config
          .getConnectionStrategyConfig()
          .getConnectionRetryConfig()
          .setClusterConnectTimeoutMillis(1);
      assertThatThrownBy(() -> HazelcastClient.newHazelcastClient(config))
          .hasMessageContaining("Unable to connect");
    }
  }

  @Test
  @DisplayName("A port in use is an error that names it")
  void portInUse() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ClusterOptions options = alone().port(taken.getLocalPort());

      assertThatThrownBy(() -> await(ClusteredVertx.start(options)))
          .isInstanceOf(ClusterStartException.class)
          .hasMessageContaining("Port " + taken.getLocalPort() + " is already in use");
    }
  }

  @Test
  @DisplayName("An interface that this machine doesn't have is an error that names it")
  void interfaceAbsent() {
    ClusterOptions options = alone().networkInterface("192.0.2.1").insecure(true);

    assertThatThrownBy(() -> await(ClusteredVertx.start(options)))
        .isInstanceOf(ClusterStartException.class)
        .hasMessageContaining("192.0.2.1");
  }

  @Test
  @DisplayName("a join that times out lists the members and suggests what to check")
  void deadline() {
    ClusterOptions options =
        alone().members(List.of("127.0.0.1:1")).joinDeadline(Duration.ofMillis(1));

    assertThatThrownBy(() -> await(ClusteredVertx.start(options)))
        .isInstanceOf(ClusterStartException.class)
        .hasMessageContainingAll("127.0.0.1:1", "within 1 ms", "firewall", "join-timeout");
  }

  @Test
  @DisplayName("a host uses its configured join timeout, which can be long for a slow network")
  void joinTimeout() {
    String seconds = ClusterProperty.MAX_JOIN_SECONDS.getName();
    Settings longer =
        Settings.of(SettingsLayer.commandLine(Map.of("mesh.cluster.join-timeout", "3m")));

    assertThat(HazelcastConfigs.load(ClusterOptions.host(Settings.defaults())).getProperty(seconds))
        .isEqualTo("60");
    assertThat(HazelcastConfigs.load(ClusterOptions.host(longer)).getProperty(seconds))
        .isEqualTo("180");
  }

  @Test
  @DisplayName(
      "a Hazelcast version mismatch is reported with both versions if the member accepts clients")
  void otherVersion() {
    Config plain = new Config().setClusterName("versions-" + UUID.randomUUID());
    plain.setProperty("hazelcast.phone.home.enabled", "false");
    plain.getNetworkConfig().getInterfaces().setEnabled(true).addInterface("127.0.0.1");
    plain.getNetworkConfig().getJoin().getAutoDetectionConfig().setEnabled(false);
    HazelcastInstance member = Hazelcast.newHazelcastInstance(plain);
    try {
      Config joining = new Config().setClusterName(plain.getClusterName());
      int port = member.getCluster().getLocalMember().getAddress().getPort();
      joining.getNetworkConfig().getJoin().getMulticastConfig().setEnabled(false);
      joining
          .getNetworkConfig()
          .getJoin()
          .getTcpIpConfig()
          .setEnabled(true)
          .addMember("127.0.0.1:" + port);
      String own = ClusteredVertx.hazelcastVersion();

      assertThat(MemberVersions.otherVersions(joining, "5.3.8"))
          .contains("This node has Hazelcast 5.3.8, but", "has " + own);
      assertThat(MemberVersions.otherVersions(joining, own)).isEmpty();
    } finally {
      member.shutdown();
    }
  }

  @Test
  @DisplayName("A member without a client endpoint does not count as unresponsive")
  void memberAnswers() {
    try (TestCluster cluster = TestCluster.of(1, 0)) {
      Config config = HazelcastConfigs.load(cluster.options(true));
      assertThat(config.getNetworkConfig().getJoin().getTcpIpConfig().getMembers()).isNotEmpty();
      assertThat(UnresponsivePorts.among(config)).isEmpty();
    }
  }

  @Test
  @DisplayName("a join that waits for another program's port fails, and names the port")
  void stranger() throws IOException {
    try (ServerSocket stranger = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + stranger.getLocalPort();
      ClusterOptions options =
          alone().members(List.of(address)).joinDeadline(Duration.ofSeconds(1));

      assertThatThrownBy(() -> await(ClusteredVertx.start(options)))
          .isInstanceOf(ClusterStartException.class)
          .hasMessageContainingAll("listens at [" + address + "]", "does not answer", "ss -ltnp");
    }
  }

  @Test
  @DisplayName("the search for unresponsive ports excludes the host's own address")
  void ownPort() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + silent.getLocalPort();
      Config config = HazelcastConfigs.load(alone().members(List.of(address)));
      assertThat(UnresponsivePorts.among(config)).containsExactly(address);
      config
          .getUserContext()
          .put(SecureHazelcast.OWN_ADDRESS, (InetSocketAddress) silent.getLocalSocketAddress());
      assertThat(UnresponsivePorts.among(config)).isEmpty();
    }
  }

  @Test
  @DisplayName("a join that times out because of slow DNS says so, and names the slowest lookup")
  void slowNames() {
    Config config =
        HazelcastConfigs.load(alone().members(List.of("127.0.0.1:1", "a:5701", "b", "[::1]:5701")));
    AtomicReference<Duration> clock = new AtomicReference<>(Duration.ZERO);
    List<String> names = new ArrayList<>();
    SlowNames.ask(config, names::add, clock::get);
    assertThat(names).containsExactly("a", "b");
    assertThat(SlowNames.slowest(config)).isEmpty();

    SlowNames.ask(
        config,
        name -> {
          clock.updateAndGet(now -> now.plusSeconds(name.equals("a") ? 4 : 2));
          assertThat(SlowNames.slowest(config)).as("under way").endsWith("the name " + name);
        },
        clock::get);

    assertThat(ClusterStartException.explain(new TimeoutException(), config, Duration.ofSeconds(5)))
        .hasMessageContainingAll("within 5000 ms: the DNS took 4000 ms for the name a", "address");
  }

  @Test
  @DisplayName("a lite member waits longer for a busy host than a data member does")
  void busyHost() {
    for (boolean lite : List.of(true, false)) {
      Config config =
          HazelcastConfigs.load(alone().lite(lite).joinDeadline(Duration.ofSeconds(20)));
      assertThat(config.getNetworkConfig().getJoin().getTcpIpConfig().getConnectionTimeoutSeconds())
          .isEqualTo(lite ? 10 : 2);
    }
  }

  @Test
  @DisplayName("An unreadable configuration fails the Future")
  void unreadableConfiguration() {
    ClusterOptions options = alone().configFile(Path.of("absent.xml"));

    assertThatThrownBy(() -> await(ClusteredVertx.start(options)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("absent.xml");
  }

  @Test
  @DisplayName(
      "Plain -Dvertx.hazelcast.config works: Vert.x's own cluster manager reads loopback.xml")
  void plainVertxReadsTheFile(@TempDir Path folder) throws IOException {
    String shipped = Files.readString(Path.of("cluster-config", "loopback.xml"));
    Path file =
        Files.writeString(
            folder.resolve("loopback.xml"),
            shipped.replace(">vertx-mesh-${user.name}<", ">test-" + UUID.randomUUID() + "<"));
    String before = System.setProperty("vertx.hazelcast.config", file.toString());
    try {
      Vertx vertx =
          await(Vertx.builder().withClusterManager(new HazelcastClusterManager()).buildClustered());
      try {
        assertThat(HazelcastConfigs.warnings(vertx)).isEmpty();
        assertThat(await(Registry.of(vertx).nextEpoch())).isPositive();
      } finally {
        await(vertx.close());
      }
    } finally {
      if (before == null) {
        System.clearProperty("vertx.hazelcast.config");
      } else {
        System.setProperty("vertx.hazelcast.config", before);
      }
    }
  }

  @Test
  @DisplayName(
      "an application without vertx-mesh joins the event bus with event-bus.xml, and holds no data")
  void eventBusAlone() throws IOException {
    Path file = Path.of("cluster-config", "event-bus.xml");
    assertThat(Files.readString(file)).doesNotContain("dev.vertxmesh");
    try (TestCluster cluster = TestCluster.of(1)) {
      Config config = new XmlConfigBuilder(file.toString()).build();
      config.setClusterName(cluster.name());
      config
          .getAdvancedNetworkConfig()
          .getJoin()
          .getTcpIpConfig()
          .setMembers(ClusteredVertx.memberAddresses(cluster.node(0)));
      HazelcastClusterManager manager = new HazelcastClusterManager(config);
      Vertx plain = await(Vertx.builder().withClusterManager(manager).buildClustered());
      try {
        await(
            plain
                .eventBus()
                .<String>consumer("echo", message -> message.reply(message.body()))
                .completion());
        Vertx host = cluster.node(0);
        assertThat(await(host.eventBus().<String>request("echo", "hello")).body())
            .isEqualTo("hello");
        assertThat(ClusteredVertx.memberAddresses(host)).hasSize(1);
      } finally {
        await(plain.close());
      }
    }
  }

  @Test
  @DisplayName("a node that cannot leave gracefully is terminated, and the others see it leave")
  void cutOff() {
    try (TestCluster cluster = TestCluster.of(1)) {
      Vertx stuck = await(ClusteredVertx.start(cluster.options(true)));
      ((VertxInternal) stuck).addCloseHook(neverClosed -> {});

      await(ClusteredVertx.leave(stuck, Duration.ZERO, Duration.ofMillis(100)));

      Membership seen = Registry.of(cluster.node(0)).membership();
      Awaitility.await()
          .untilAsserted(() -> assertThat(seen.nodes()).containsExactly(seen.localNode()));
    }
  }
}
