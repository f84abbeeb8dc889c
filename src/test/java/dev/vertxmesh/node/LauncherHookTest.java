package dev.vertxmesh.node;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.config.Config;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.security.KeyFile;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("the cluster manager of a Vertx that has vertx-mesh on its class path")
@Tag("slow")
class LauncherHookTest {

  private static final String KEYS = "mesh.cluster.keys";

  private static String keys;

  private final Properties properties = (Properties) System.getProperties().clone();
  private final ClassLoader loader = Thread.currentThread().getContextClassLoader();

  @BeforeAll
  static void makeKeys(@TempDir Path directory) throws IOException {
    keys = KeyFile.generate(directory.resolve("keys.p12")).toString();
  }

  @AfterEach
  void restore() {
    System.setProperties(properties);
    Thread.currentThread().setContextClassLoader(loader);
  }

  @Test
  void nothingChangesForAVertxThatIsNotClustered() {
    System.setProperty("mesh.cluster.port", "not even a number");
    VertxBootstrap bootstrap = VertxBootstrap.create().init();

    assertThat(bootstrap.clusterManager()).isExactlyInstanceOf(HazelcastClusterManager.class);
    assertThat(bootstrap.options().toJson()).isEqualTo(new VertxOptions().toJson());
    assertThat(new LauncherHook().replace(Optional.empty(), new VertxOptions())).isEmpty();
  }

  @Test
  void fatJarWithOnlyOurServiceFileStillFindsHazelcast() {
    Thread.currentThread()
        .setContextClassLoader(
            new ClassLoader(loader) {
              @Override
              public Enumeration<URL> getResources(String name) throws IOException {
                Path own = Path.of("src/main/resources", name);
                return Collections.enumeration(
                    Files.exists(own) ? List.of(own.toUri().toURL()) : List.of());
              }
            });

    assertThat(new LauncherHook().replace(Optional.empty(), new VertxOptions()))
        .containsInstanceOf(HazelcastClusterManager.class);
  }

  @Test
  void keysApplyInEitherOrderOfTheClassPath() {
    System.setProperty(KEYS, keys);
    for (ClusterManager earlier : new ClusterManager[] {null, new HazelcastClusterManager()}) {
      VertxBootstrap bootstrap = VertxBootstrap.create().clusterManager(earlier).init();

      assertThat(bootstrap.clusterManager()).isInstanceOf(LauncherClusterManager.class);
      assertThat(bootstrap.options().getEventBusOptions())
          .matches(bus -> bus.isSsl() && !bus.isTrustAll())
          .matches(bus -> bus.getClientAuth() == ClientAuth.REQUIRED);
    }
  }

  @Test
  void applicationClusterManagerIsNotReplaced() {
    System.setProperty(KEYS, keys);
    for (ClusterManager own :
        List.of(new HazelcastClusterManager(new Config()), new HazelcastClusterManager() {})) {
      VertxBootstrap bootstrap = VertxBootstrap.create().clusterManager(own).init();

      assertThat(bootstrap.clusterManager()).isSameAs(own);
      assertThat(bootstrap.options().getEventBusOptions().isSsl()).isFalse();
    }
  }

  @Test
  void settingsApplyWithoutKeysAndAKeptManagerAnswers() {
    String name = "test-" + UUID.randomUUID();
    int port = FreePorts.one();
    System.setProperty("mesh.cluster.name", name);
    System.setProperty("mesh.cluster.port", String.valueOf(port));
    System.setProperty("mesh.cluster.members", "127.0.0.1:" + port);
    HazelcastClusterManager kept = new HazelcastClusterManager();

    Vertx vertx = await(Vertx.builder().withClusterManager(kept).buildClustered());
    try {
      assertThat(ClusteredVertx.clusterName(vertx)).isEqualTo(name);
      assertThat(ClusteredVertx.memberAddresses(vertx)).containsExactly("127.0.0.1:" + port);
      assertThat(kept.getHazelcastInstance()).isSameAs(Registry.hazelcast(vertx));
      assertThat(kept.getNodes()).containsExactly(kept.getNodeId());
      await(Mesh.create(vertx).singleton("billing", () -> new VerticleBase() {}));
    } finally {
      await(vertx.close());
    }
  }

  @Test
  void settingsThatCannotBeObeyedWithoutKeysFailTheJoin() {
    System.setProperty("mesh.cluster.name", "test-" + UUID.randomUUID());
    assertThatThrownBy(() -> await(Vertx.builder().buildClustered()))
        .hasMessageContainingAll("Other machines can reach this node", "mesh.cluster.keys");

    System.setProperty("mesh.cluster.members", "192.0.2.1");
    assertThatThrownBy(() -> await(Vertx.builder().buildClustered()))
        .hasMessageContainingAll("cannot reach the members [192.0.2.1]", "no keys");
  }

  @Test
  void unusableKeysFailOnlyAClusteredVertx() {
    System.setProperty(KEYS, "missing.p12");

    await(Vertx.vertx().close());
    assertJoinFails("missing.p12");
  }

  @Test
  void invalidSettingIsNamed() {
    System.setProperty(KEYS, keys);
    System.setProperty("mesh.cluster.port", "many");

    assertJoinFails("mesh.cluster.port");
  }

  @Test
  void missingClusterFileIsNamed() {
    System.setProperty(KEYS, keys);
    System.setProperty("mesh.cluster.interface", "127.0.0.1");
    System.setProperty("mesh.cluster.members", "127.0.0.1:" + FreePorts.one());
    for (String file : List.of("missing.xml", "classpath:missing.xml")) {
      System.setProperty("vertx.hazelcast.config", file);
      assertJoinFails("vertx.hazelcast.config = " + file);
    }
  }

  private static void assertJoinFails(String message) {
    VertxBootstrap bootstrap = VertxBootstrap.create().init();
    assertThat(bootstrap.clusterManager()).isInstanceOf(LauncherClusterManager.class);
    assertThatThrownBy(() -> await(bootstrap.clusteredVertx())).hasMessageContaining(message);
  }
}
