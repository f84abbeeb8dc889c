package dev.vertxmesh.availability;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.NetworkConfig;
import dev.vertxmesh.FreePorts;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** Builds a clustered Vertx as an application does, without any class or file of vertx-mesh. */
public final class OwnVertx {

  private static final String LOOPBACK = "127.0.0.1";

  private OwnVertx() {}

  /** Starts the only member of a new cluster. Blocks. */
  public static Vertx clustered() {
    return cluster(1).get(0);
  }

  /** Starts the members of a new cluster, one after the other. Blocks. */
  public static List<Vertx> cluster(int members) {
    String name = "own-" + UUID.randomUUID();
    int first = FreePorts.firstOf(members);
    return IntStream.range(first, first + members)
        .mapToObj(port -> join(config(name, port, first)))
        .toList();
  }

  /** Starts a member with the tracer or the metrics of {@code builder}. Blocks. */
  public static Vertx join(VertxBuilder builder, String cluster, int port, int portOfFirstMember) {
    return join(builder, new VertxOptions(), config(cluster, port, portOfFirstMember));
  }

  /** As {@link #join(VertxBuilder, String, int, int)}, for a builder that has these options. */
  public static Vertx join(
      VertxBuilder builder, VertxOptions options, String cluster, int port, int portOfFirstMember) {
    return join(builder, options, config(cluster, port, portOfFirstMember));
  }

  static Vertx join(Config config) {
    return join(Vertx.builder(), new VertxOptions(), config);
  }

  private static Vertx join(VertxBuilder builder, VertxOptions options, Config config) {
    options.getEventBusOptions().setHost(LOOPBACK);
    return builder
        .with(options)
        .withClusterManager(new HazelcastClusterManager(config))
        .buildClustered()
        .await();
  }

  static Config config(String cluster, int port, int portOfFirstMember) {
    Config config = ConfigUtil.loadConfig().setClusterName(cluster);
    config.setProperty("hazelcast.logging.type", "slf4j");
    config.setProperty("hazelcast.phone.home.enabled", "false");
    config.setProperty("hazelcast.socket.bind.any", "false");
    config.setProperty("hazelcast.wait.seconds.before.join", "0");
    NetworkConfig network = config.getNetworkConfig().setPort(port).setPortAutoIncrement(false);
    network.getInterfaces().clear().setEnabled(true).addInterface(LOOPBACK);
    JoinConfig join = network.getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    join.getTcpIpConfig().setEnabled(true).setMembers(List.of(LOOPBACK + ":" + portOfFirstMember));
    return config;
  }
}
