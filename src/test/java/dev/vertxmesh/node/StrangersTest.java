package dev.vertxmesh.node;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.protocol.LogLines;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.process.Relay;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.runtime.security.PeerUser;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("Access by users and nodes outside the cluster")
@Tag("slow")
class StrangersTest {

  private static final String ADDRESS = "orders";
  private static final Duration SHORT = Duration.ofSeconds(5);
  private static final int SILENT = 400;

  @TempDir private static Path directory;
  private static Path keys;
  private static TestCluster local;
  private static TestCluster secured;
  private static final BlockingQueue<String> ORDERS = new LinkedBlockingQueue<>();

  @BeforeAll
  static void start() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
    keys = KeyFile.generate(directory.resolve("keys.p12"));
    local = TestCluster.of(1);
    secured = TestCluster.with(keys);
    secured.addData();
    for (TestCluster cluster : List.of(local, secured)) {
      await(
          cluster
              .node(0)
              .eventBus()
              .<String>consumer(ADDRESS, message -> ORDERS.add(message.body()))
              .completion());
    }
  }

  @AfterAll
  static void close() {
    local.close();
    secured.close();
  }

  private static int busPort(TestCluster cluster) {
    return ((VertxInternal) cluster.node(0)).clusterManager().getNodeInfo().port();
  }

  private static int memberPort(TestCluster cluster) {
    String address = Registry.of(cluster.node(0)).membership().localAddress();
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  /** Sends an order as any program can, then a ping; gives whether the ping was answered. */
  private static boolean order(String text, int port, SocketFactory sockets) {
    Buffer order = frame(9, ADDRESS).appendInt(text.length()).appendString(text);
    try (Socket socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) SHORT.toMillis());
      for (Buffer frame : List.of(order, frame(1, "ping"))) {
        frame.setInt(0, frame.length() - Integer.BYTES);
        socket.getOutputStream().write(frame.getBytes());
      }
      return socket.getInputStream().read() >= 0;
    } catch (IOException closed) {
      return false;
    }
  }

  /** The start of a message of the event bus: its codec, its address, its sender, no headers. */
  private static Buffer frame(int codec, String address) {
    return Buffer.buffer()
        .appendInt(0)
        .appendByte((byte) 1)
        .appendByte((byte) codec)
        .appendByte((byte) 0)
        .appendInt(address.length())
        .appendString(address)
        .appendInt(0)
        .appendInt(1)
        .appendString("x")
        .appendInt(4);
  }

  /** Starts a plain member of Hazelcast, which joins what is at a port. */
  private static HazelcastInstance plainMember(String cluster, int port) {
    Config config = new Config().setClusterName(cluster);
    config
        .setProperty("hazelcast.phone.home.enabled", "false")
        .setProperty("hazelcast.logging.type", "slf4j")
        .setProperty("hazelcast.wait.seconds.before.join", "0");
    config.getMemberAttributeConfig().setAttribute(Membership.NODE_ATTRIBUTE, "plain");
    config.getNetworkConfig().setPort(0).getInterfaces().setEnabled(true).addInterface("127.0.0.1");
    JoinConfig join = config.getNetworkConfig().getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getTcpIpConfig().setEnabled(true).addMember("127.0.0.1:" + port);
    return Hazelcast.newHazelcastInstance(config);
  }

  /** How many members the cluster has of a plain one that joins through a port. */
  private static int join(String cluster, int port) {
    HazelcastInstance member = plainMember(cluster, port);
    int members = member.getCluster().getMembers().size();
    member.getLifecycleService().terminate();
    return members;
  }

  @Test
  @DisplayName("the event bus accepts commands from this user, but not from other local users")
  void eventBus() throws IOException, InterruptedException {
    assumeTrue(Relay.canBeStranger(), "only root can start processes of others");
    try (Relay stranger = Relay.to(busPort(local), true, directory);
        Relay own = Relay.to(busPort(local), false, directory)) {
      assertThat(order("stranger", stranger.port(), SocketFactory.getDefault())).isFalse();
      assertThat(order("own", own.port(), SocketFactory.getDefault())).isTrue();
      assertThat(ORDERS.poll(30, TimeUnit.SECONDS)).isEqualTo("own");
    }
  }

  @Test
  @SuppressWarnings("LockOnNonEnclosingClassLiteral")
  @DisplayName("a client that exits before it is identified is not reported as another user")
  void endedAtOnce() throws IOException {
    try (LogLines log = LogLines.of(BusAccess.class)) {
      synchronized (PeerUser.class) {
        new Socket(InetAddress.getLoopbackAddress(), busPort(local)).close();
      }
      Awaitility.await().until(() -> !log.lines().isEmpty());
      assertThat(log.lines().get(0)).endsWith(": the peer is not a process of this user");
    }
  }

  @Test
  @DisplayName("a web page in a browser of this user cannot send to the event bus")
  void webPage() throws IOException {
    try (Socket page = new Socket(InetAddress.getLoopbackAddress(), busPort(local))) {
      page.setSoTimeout((int) SHORT.toMillis());
      page.getOutputStream().write("POST / HTTP/1.1\r\n".getBytes(StandardCharsets.US_ASCII));
      assertThat(page.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  @DisplayName("other servers of a node serve all users")
  void otherServers() throws IOException {
    assumeTrue(Relay.canBeStranger(), "only root can start processes of others");
    int port =
        await(
                local
                    .node(0)
                    .createNetServer()
                    .connectHandler(socket -> socket.end(Buffer.buffer("hello")))
                    .listen(0, "127.0.0.1"))
            .actualPort();
    try (Relay stranger = Relay.to(port, true, directory);
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), stranger.port())) {
      assertThat(socket.getInputStream().readAllBytes()).asString().isEqualTo("hello");
    }
  }

  @Test
  @DisplayName("another user's member cannot join, but this user's plain member can")
  void members() throws IOException {
    assumeTrue(Relay.canBeStranger(), "only root can start processes of others");
    assertThat(join(local.name(), memberPort(local))).isEqualTo(2);
    try (Relay stranger = Relay.to(memberPort(local), true, directory)) {
      assertThat(join(local.name(), stranger.port())).isEqualTo(1);
    }
  }

  @Test
  @DisplayName("a node does not join another user's process on a member's port")
  void falseMember() throws IOException {
    assumeTrue(Relay.canBeStranger(), "only root can start processes of others");
    String cluster = "plain-" + UUID.randomUUID();
    HazelcastInstance plain = plainMember(cluster, 1);
    int port = plain.getCluster().getLocalMember().getAddress().getPort();
    try (Relay stranger = Relay.to(port, true, directory)) {
      Vertx alone =
          await(
              ClusteredVertx.start(
                  new ClusterOptions()
                      .clusterName(cluster)
                      .ephemeralPort()
                      .members(List.of("127.0.0.1:" + stranger.port()))));
      assertThat(Registry.of(alone).membership().nodes()).hasSize(1);
      await(alone.close());
    } finally {
      plain.getLifecycleService().terminate();
    }
  }

  @Test
  @DisplayName("nothing is sent to another user who has taken the port of a node")
  void takenPort() throws IOException {
    assumeTrue(Relay.canBeStranger(), "only root can start processes of others");
    ClusterManager manager = ((VertxInternal) local.node(0)).clusterManager();
    NodeInfo own = manager.getNodeInfo();
    try (Relay stranger = Relay.to(own.port(), true, directory)) {
      Promise<Void> entered = Promise.promise();
      manager.setNodeInfo(new NodeInfo(own.host(), stranger.port(), null), entered);
      await(entered.future());
      Promise<NodeInfo> found = Promise.promise();
      manager.getNodeInfo(manager.getNodeId(), found);
      assertThatThrownBy(() -> await(found.future())).hasMessageContaining("of this user");
    } finally {
      Promise<Void> entered = Promise.promise();
      manager.setNodeInfo(own, entered);
      await(entered.future());
    }
  }

  @Test
  @DisplayName("nodes with the keys of the cluster join, and talk")
  void keys() {
    Vertx second = secured.addData();
    String answer = "answers";
    await(
        secured
            .node(0)
            .eventBus()
            .<String>consumer(answer, message -> message.reply(message.body()))
            .completion());
    String large = "x".repeat(1_000_000);
    assertThat(await(second.eventBus().<String>request(answer, large)).body()).isEqualTo(large);
    Registry.hazelcast(second).getMap("large").put(1, large);
    assertThat(Registry.hazelcast(secured.node(0)).getMap("large").get(1)).isEqualTo(large);
    secured.close(second);
  }

  @Test
  @DisplayName("a node with the wrong keys cannot join, and both sides report the mismatch")
  void otherKeys() throws IOException {
    Path others = KeyFile.generate(directory.resolve("others.p12"));
    String text = Files.readString(Path.of("cluster-config/loopback.xml"));
    Path reachable = directory.resolve("reachable.xml");
    Files.writeString(
        reachable, text.replace("<interface>", "<interface>192.0.2.1</interface><interface>"));
    ClusterOptions client = secured.options(true).keys(others);
    ClusterOptions host = secured.options(false).keys(others).configFile(reachable);
    host.networkInterface = Optional.empty();

    try (LogLines log = LogLines.of(SecureHazelcast.class)) {
      for (ClusterOptions options : List.of(client, host)) {
        assertThatThrownBy(() -> await(ClusteredVertx.start(options)))
            .isInstanceOf(ClusterStartException.class)
            .hasMessageContainingAll("has different keys from this node", "mesh.cluster.keys");
      }
      Awaitility.await().until(() -> log.lines().size() == 3);
      assertThat(log.lines()).allMatch(line -> line.contains("has different keys from this node"));
    }
    assertThat(join(secured.name(), memberPort(secured))).isEqualTo(1);
  }

  @Test
  @DisplayName("a node joins while hundreds of connections are idle")
  void silence() throws IOException {
    List<Socket> silent = new ArrayList<>();
    try {
      for (int count = 0; count < SILENT; count++) {
        silent.add(new Socket(InetAddress.getLoopbackAddress(), memberPort(secured)));
      }
      Vertx second = secured.addData();
      assertThat(Registry.of(second).membership().nodes()).hasSize(2);
      secured.close(second);
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  @Test
  @DisplayName("commands are refused without a certificate of the cluster")
  void noCertificate() throws GeneralSecurityException {
    SSLContext anonymous = SSLContext.getInstance("TLS");
    anonymous.init(null, new TrustManager[] {new Trusting()}, null);

    assertThat(order("plain", busPort(secured), SocketFactory.getDefault())).isFalse();
    assertThat(order("anonymous", busPort(secured), anonymous.getSocketFactory())).isFalse();
    assertThat(ORDERS).doesNotContain("plain", "anonymous");
  }

  private static final class Trusting implements X509TrustManager {
    @Override
    public void checkClientTrusted(java.security.cert.X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(java.security.cert.X509Certificate[] chain, String type) {}

    @Override
    public java.security.cert.X509Certificate[] getAcceptedIssuers() {
      return new java.security.cert.X509Certificate[0];
    }
  }

  @Test
  @DisplayName(
      "a node that other machines can reach does not start without keys, and says what to do")
  void noKeys() {
    ClusterOptions open = new ClusterOptions().networkInterface("192.0.2.1");

    assertThatThrownBy(() -> await(ClusteredVertx.start(open)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("mesh keys", "mesh.cluster.keys", "mesh.cluster.insecure");
  }
}
