package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.host.attach.AttachedNodes;
import dev.vertxmesh.proc.ProcMain;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;

/**
 * Clustered Vertx nodes in this JVM, on loopback, under a cluster name and on ports that nobody
 * else has: data members first, lite ones after them. For try-with-resources; every wait has a
 * deadline.
 */
public final class TestCluster implements AutoCloseable {

  private static final Duration DEADLINE = Duration.ofSeconds(60);

  private final String name = "test-" + UUID.randomUUID();
  private final List<Vertx> nodes = new ArrayList<>();
  private final List<HazelcastInstance> strangers = new ArrayList<>();

  private AttachedNodes attached;
  private Optional<Path> keys = Optional.empty();

  private TestCluster() {}

  /** A cluster of data members only. */
  public static TestCluster of(int dataMembers) {
    return of(dataMembers, 0);
  }

  /** A cluster with at least one data member, and lite members. */
  public static TestCluster of(int dataMembers, int liteMembers) {
    TestCluster cluster = new TestCluster();
    try {
      for (int i = 0; i < dataMembers; i++) {
        cluster.addData();
      }
      for (int i = 0; i < liteMembers; i++) {
        cluster.addLite();
      }
      return cluster;
    } catch (RuntimeException | Error e) {
      cluster.close();
      throw e;
    }
  }

  /** A cluster whose nodes have these keys; without a node yet. */
  public static TestCluster with(Path keys) {
    TestCluster cluster = new TestCluster();
    cluster.keys = Optional.of(keys);
    return cluster;
  }

  /** Waits for a Future, and throws its failure, or a TimeoutException after a minute. */
  public static <T> T await(Future<T> future) {
    try {
      return future.await(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new AssertionError("no result within " + DEADLINE, e);
    }
  }

  public String name() {
    return name;
  }

  /** The node with this index, data members first; nodes that a test closed are still counted. */
  public Vertx node(int index) {
    return nodes.get(index);
  }

  public List<Vertx> nodes() {
    return List.copyOf(nodes);
  }

  public Vertx addData() {
    return add(options(false));
  }

  public Vertx addLite() {
    return add(options(true));
  }

  /** Starts the Vertx of a proc that is attached to the first node; the caller closes it. */
  public Vertx attachProc(String id) {
    Map<String, String> settings =
        Map.of(
            "mesh.cluster.name",
            name,
            "mesh.cluster.interface",
            "127.0.0.1",
            "mesh.cluster.keys",
            keys.map(Path::toString).orElse(""));
    ProcMain.Node manager = procNode(Settings.of(SettingsLayer.commandLine(settings)));
    if (attached == null) {
      attached = new AttachedNodes(node(0));
    }
    return await(manager.join(attached.attach(id, manager::onHostMessage)::onRequest));
  }

  /** The node of a proc that has not joined yet. */
  public static ProcMain.Node procNode(Settings settings) {
    return new ProcNode(settings, Optional.empty());
  }

  /** Starts one more node, which this cluster will close. */
  public Vertx add(ClusterOptions options) {
    Vertx vertx = await(ClusteredVertx.start(options));
    nodes.add(vertx);
    awaitMember(vertx);
    return vertx;
  }

  /**
   * Waits until a new node has joined. One that found no other in time, on a busy machine, has
   * begun a cluster of its own, and merges into this one.
   */
  public void awaitMember(Vertx vertx) {
    Awaitility.await()
        .atMost(DEADLINE)
        .until(() -> ClusteredVertx.memberAddresses(vertx).containsAll(addresses()));
  }

  /** A stand-alone member of this cluster, without Vert.x; it ends after the nodes. */
  public HazelcastInstance stranger(boolean lite) {
    HazelcastInstance stranger = Hazelcast.newHazelcastInstance(config(lite));
    strangers.add(stranger);
    return stranger;
  }

  /** Of a further member, as those have it who configure Hazelcast by themselves. */
  public Config config(boolean lite) {
    Config config = new Config().setClusterName(name).setLiteMember(lite);
    config.setProperty("hazelcast.phone.home.enabled", "false");
    config.setProperty("hazelcast.wait.seconds.before.join", "0");
    NetworkConfig network = config.getNetworkConfig().setPort(0);
    network.getInterfaces().setEnabled(true).addInterface("127.0.0.1");
    network.getJoin().getAutoDetectionConfig().setEnabled(false);
    network.getJoin().getMulticastConfig().setEnabled(false);
    // After 5 s, which a busy machine needs, it would begin a cluster of its own.
    network
        .getJoin()
        .getTcpIpConfig()
        .setEnabled(true)
        .setMembers(addresses())
        .setConnectionTimeoutSeconds((int) DEADLINE.toSeconds());
    return config;
  }

  /** What a further node needs to join this cluster. */
  public ClusterOptions options(boolean lite) {
    ClusterOptions options = new ClusterOptions();
    keys.ifPresent(options::keys);
    return options
        .clusterName(name)
        .ephemeralPort()
        .members(addresses())
        .networkInterface("127.0.0.1")
        .eventLoopPoolSize(2)
        .lite(lite)
        .joinDeadline(DEADLINE);
  }

  /** Closes the node and waits until it has left. */
  public void close(Vertx node) {
    await(node.close());
  }

  @Override
  public void close() {
    if (attached != null) {
      await(attached.close());
    }
    for (int i = nodes.size() - 1; i >= 0; i--) {
      await(nodes.get(i).close());
    }
    strangers.forEach(stranger -> stranger.getLifecycleService().terminate());
  }

  private List<String> addresses() {
    for (Vertx node : nodes) {
      try {
        List<String> addresses = ClusteredVertx.memberAddresses(node);
        if (!addresses.isEmpty()) {
          return addresses;
        }
      } catch (IllegalStateException closed) {
        // A node that a test has closed knows nobody: ask the next.
      }
    }
    return List.of();
  }
}
