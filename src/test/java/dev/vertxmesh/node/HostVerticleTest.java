package dev.vertxmesh.node;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.service.artifact.Build;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@DisplayName("an application that deploys mesh:host")
@Tag("slow")
class HostVerticleTest {

  @Test
  @DisplayName("deploying a host keeps the Mesh that the application has configured")
  void ownSettings(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.of(1)) {
      Vertx vertx = cluster.node(0);
      Mesh mesh = Mesh.create(vertx, new MeshOptions().set("mesh.ask.timeout", "7s"));
      JsonObject config =
          new JsonObject()
              .put("mesh.host.directory", directory.toString())
              .put("mesh.admin.port", 0);
      await(vertx.deployVerticle("mesh:host", new DeploymentOptions().setConfig(config)));
      assertThat(Mesh.create(vertx)).isSameAs(mesh);
    }
  }

  @Test
  @DisplayName("a host reclaims its name after a crash, even if no other host has cleaned up")
  void diedAlone(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.of(2)) {
      Vertx vertx = cluster.node(0);
      Vertx other = cluster.node(1);
      Registry registry = Registry.of(vertx);
      HostRecord before =
          new HostRecord(
              "alpha", "gone", "a", 1, Instant.EPOCH, "m", 1, Build.version(), List.of());
      ProcRecord proc = new ProcRecord("p", "m", 0, 1, "alpha", "gone/1", "a", 1, Instant.EPOCH);
      assertThat(await(registry.hosts().claim(before))).isTrue();
      assertThat(await(registry.procs().put(proc))).isTrue();

      JsonObject config =
          new JsonObject()
              .put("mesh.host.name", "alpha")
              .put("mesh.host.directory", directory.toString())
              .put("mesh.admin.port", 0);
      DeploymentOptions options = new DeploymentOptions().setConfig(config);
      await(vertx.deployVerticle("mesh:host", options));

      assertThat(await(registry.procs().list())).isEmpty();
      assertThatThrownBy(() -> await(other.deployVerticle("mesh:host", options)))
          .hasMessageContaining("The host name 'alpha' is taken");
      assertThat(other.deploymentIDs()).isEmpty();
      assertThat(await(registry.hosts().list()))
          .extracting(HostRecord::node)
          .containsExactly(registry.membership().localNode());
    }
  }

  @Test
  @DisplayName("a host drains one from before 0.11 that joins later, and starts beside none")
  void olderHost(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.of(2)) {
      Vertx vertx = cluster.node(0);
      Vertx other = cluster.node(1);
      JsonObject config =
          JsonObject.of("mesh.host.directory", directory.toString(), "mesh.admin.port", 0);
      DeploymentOptions options = new DeploymentOptions().setConfig(config);
      String host = await(vertx.deployVerticle("mesh:host", options));
      Registry registry = Registry.of(other);
      HostRecord older =
          new HostRecord(
              "old",
              registry.membership().localNode(),
              Addresses.host("old"),
              1,
              Instant.now(),
              "m",
              1,
              "0.10.0+1a2b3c4d",
              List.of());
      String refusal =
          "host old on m runs vertx-mesh 0.10.0+1a2b3c4d, which cannot share a cluster";
      Promise<StopAll> drain = Promise.promise();

      await(registry.hosts().claim(older));
      await(
          ActionConsumer.at(other, older.address())
              .on(
                  Action.STOP_HOST,
                  StopAll.class,
                  stop -> Future.succeededFuture(drain.tryComplete(stop)))
              .open());

      assertThat(await(drain.future()).reason()).startsWith(refusal);
      await(vertx.undeploy(host));
      assertThatThrownBy(() -> await(vertx.deployVerticle("mesh:host", options)))
          .hasMessageContainingAll(refusal, "to 0.11.0 first");
      assertThatThrownBy(
              () -> await(Mesh.create(vertx).singleton("one", () -> new VerticleBase() {})))
          .hasMessageContaining(refusal);
      assertThat(await(registry.hosts().list())).containsExactly(older);
    }
  }

  @Test
  @DisplayName("a host works with Vert.x metrics that have no Prometheus registry")
  void withoutPrometheus() throws ReflectiveOperationException, IOException {
    List<URL> places = new ArrayList<>();
    for (String place : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!place.contains("micrometer-registry-prometheus")) {
        places.add(Path.of(place).toUri().toURL());
      }
    }
    try (URLClassLoader application =
        new URLClassLoader(places.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Class<?> settings = application.loadClass(Settings.class.getName());
      Object defaults = settings.getMethod("defaults").invoke(null);
      Constructor<?> api =
          application.loadClass(NodeApi.class.getName()).getDeclaredConstructor(settings);
      api.setAccessible(true);
      assertThatCode(() -> api.newInstance(defaults)).doesNotThrowAnyException();
    }
  }

  /** Deploys and undeploys a host while its JVM exits, when no shutdown hook can be added. */
  static final class Exiting {

    private Exiting() {}

    public static void main(String[] arguments) {
      System.setProperty("hazelcast.shutdownhook.enabled", "false");
      Vertx vertx = TestCluster.of(1).node(0);
      JsonObject config =
          new JsonObject().put("mesh.host.directory", arguments[0]).put("mesh.admin.port", 0);
      DeploymentOptions options = new DeploymentOptions().setConfig(config);
      Runnable startAndStop =
          () -> {
            await(vertx.undeploy(await(vertx.deployVerticle("mesh:host", options))));
            System.out.println("the host was undeployed");
          };
      Runtime.getRuntime().addShutdownHook(new Thread(startAndStop));
      System.exit(0);
    }
  }

  @Test
  void hostThatStartsWhileItsJvmExitsStopsWithoutAnError(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path log = directory.resolve("output");
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Exiting.class.getName(),
                directory.resolve("host").toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(jvm.waitFor(90, TimeUnit.SECONDS)).as("the JVM has exited").isTrue();
    } finally {
      jvm.destroyForcibly();
    }

    assertThat(log).content().contains("the host was undeployed").doesNotContain(" ERROR ");
  }

  @Test
  void closingVertxUndeploysTheHostWithoutAnError(@TempDir Path directory) {
    Logger deployments = (Logger) LoggerFactory.getLogger("io.vertx.core.impl.deployment");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    deployments.addAppender(log);
    try (TestCluster cluster = TestCluster.of(1)) {
      Vertx vertx = cluster.node(0);
      JsonObject config =
          JsonObject.of("mesh.host.directory", directory.toString(), "mesh.admin.enabled", false);
      await(vertx.deployVerticle("mesh:host", new DeploymentOptions().setConfig(config)));
      await(vertx.close());
      assertThat(log.list).extracting(ILoggingEvent::getFormattedMessage).isEmpty();
    } finally {
      deployments.detachAppender(log);
    }
  }

  @Test
  void settingsOfTheClusterInTheConfigurationComeTooLate() {
    try (TestCluster cluster = TestCluster.of(1)) {
      for (String setting : List.of("keys=keys.p12", "name=other", "interface=192.0.2.1")) {
        String[] parts = ("mesh.cluster." + setting).split("=", -1);
        DeploymentOptions host =
            new DeploymentOptions().setConfig(JsonObject.of(parts[0], parts[1]));

        assertThatThrownBy(() -> await(cluster.node(0).deployVerticle("mesh:host", host)))
            .hasMessageContainingAll(
                "has joined its cluster without " + parts[0], "system property");
      }
    }
  }

  @Test
  void liteMemberIsRefusedWithTheRemedy() {
    try (TestCluster cluster = TestCluster.of(1, 1)) {
      assertThatThrownBy(() -> await(cluster.node(1).deployVerticle("mesh:host")))
          .hasMessageContainingAll("lite member", "data member", "mesh:proc");
      assertThat(cluster.node(1).deploymentIDs()).isEmpty();
    }
  }

  @Test
  void ownHazelcastRunsOnlyAnInsecureHostAndOwnTlsNoProcs(@TempDir Path directory)
      throws IOException {
    VertxOptions options = new VertxOptions();
    KeyFile.read(KeyFile.generate(directory.resolve("own.p12")))
        .secure(options.getEventBusOptions().setHost("127.0.0.1"));
    try (TestCluster cluster = TestCluster.of(1)) {
      Vertx vertx =
          await(
              Vertx.builder()
                  .with(options)
                  .withClusterManager(
                      new HazelcastClusterManager(
                          cluster.config(false).setProperty("hazelcast.socket.bind.any", "false")))
                  .buildClustered());
      try {
        JsonObject config =
            JsonObject.of("mesh.host.directory", directory.toString(), "mesh.admin.enabled", false);
        DeploymentOptions host = new DeploymentOptions().setConfig(config);
        assertThatThrownBy(() -> await(vertx.deployVerticle("mesh:host", host)))
            .hasMessageContainingAll("every user of this machine", "ClusteredVertx.start");
        assertThat(vertx.deploymentIDs()).isEmpty();

        config.put("mesh.cluster.insecure", true);
        await(vertx.deployVerticle("mesh:host", host));

        assertThatThrownBy(() -> await(Mesh.create(vertx).spawn(1, ProcSpec.named("pool"))))
            .hasMessageContainingAll("EventBusOptions.setSsl", "mesh.cluster.keys");
      } finally {
        await(vertx.close());
      }
    }
  }
}
