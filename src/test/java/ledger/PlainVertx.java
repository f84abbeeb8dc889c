package ledger;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.PfxOptions;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** Joins the cluster without vertx-mesh or its cluster files, as an existing application does. */
public final class PlainVertx {

  static final String CLUSTER = System.getProperty("ledger.cluster");
  static final String ADDRESS = System.getProperty("ledger.address");
  static final List<String> MEMBERS = members(System.getProperty("ledger.members"));

  private PlainVertx() {}

  /** Takes the members, or the path of a file that has them. */
  private static List<String> members(String text) {
    try {
      return text.startsWith("/") ? Files.readAllLines(Path.of(text)) : List.of(text.split(","));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Blocks until this JVM has joined. */
  public static Vertx join() {
    return join(Vertx.builder(), new VertxOptions());
  }

  static Vertx join(VertxBuilder builder, VertxOptions options) {
    options.getEventBusOptions().setHost(ADDRESS);
    String keyStore = System.getProperty("ledger.event-bus-keys");
    if (keyStore != null) {
      PfxOptions keys = new PfxOptions().setPath(keyStore).setPassword("changeit");
      options
          .getEventBusOptions()
          .setSsl(true)
          .setClientAuth(ClientAuth.REQUIRED)
          .setTrustAll(false)
          .setKeyCertOptions(keys)
          .setTrustOptions(keys);
    }
    return builder.with(options).withClusterManager(manager()).buildClustered().await();
  }

  private static HazelcastClusterManager manager() {
    Config config = config();
    if (!Boolean.getBoolean("ledger.own-hazelcast")) {
      return new HazelcastClusterManager(config);
    }
    config.getMemberAttributeConfig().setAttribute("__vertx.nodeId", UUID.randomUUID().toString());
    return new HazelcastClusterManager(Hazelcast.newHazelcastInstance(config));
  }

  private static Config config() {
    Config config = ConfigUtil.loadConfig().setClusterName(CLUSTER);
    config.setProperty("hazelcast.logging.type", "slf4j");
    config.setProperty("hazelcast.phone.home.enabled", "false");
    config.setProperty("hazelcast.wait.seconds.before.join", "0");
    if (!Boolean.getBoolean("ledger.default-timeouts")) {
      // The manual's settings for a fast failover.
      config.setProperty("hazelcast.heartbeat.interval.seconds", "1");
      config.setProperty(
          "hazelcast.max.no.heartbeat.seconds", System.getProperty("ledger.silence", "15"));
    }
    config.getNetworkConfig().getInterfaces().clear().setEnabled(true).addInterface(ADDRESS);
    JoinConfig join = config.getNetworkConfig().getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    String discovery = System.getProperty("ledger.discovery", "members");
    join.getMulticastConfig().setEnabled(discovery.equals("multicast"));
    join.getKubernetesConfig().setEnabled(discovery.equals("kubernetes"));
    if (discovery.equals("members")) {
      join.getTcpIpConfig().setEnabled(true).setMembers(MEMBERS).setConnectionTimeoutSeconds(30);
    }
    return config;
  }
}
