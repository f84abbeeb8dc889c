package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorMeshController;
import dev.vertxmesh.Answer;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.HostMeshController;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ProcMeshController;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("hosts, controllers and procs from the command lines of Vert.x")
class LauncherIT {

  @TempDir static Path folder;

  private static CommandLines lines;
  private static ClientNode client;
  private static Mesh mesh;
  private static CommandLines.Running host;
  private static CommandLines.Running misspelt;

  @BeforeAll
  static void start() throws IOException {
    lines = new CommandLines(folder);
    host = lines.legacy("mesh:host", settings("legacy"));
    eventually(() -> assertThat(host.output()).contains("accepts up to"));
    misspelt = lines.legacy("mesh:host", new JsonObject().put("mesh.host.nmae", "x"));
    client = lines.client();
    mesh = Mesh.create(client.vertx(), new MeshOptions());
    eventually(
        () ->
            assertThat(await(mesh.hostList()))
                .extracting(HostRecord::name)
                .containsExactly("legacy"));
  }

  @AfterAll
  static void end() {
    if (client != null) {
      await(client.close());
    }
    lines.close();
    ProcessList.awaitNoneLeft();
    assertThat(host.output()).contains("stopping → stopped").doesNotContain(" ERROR ");
  }

  @Test
  @DisplayName("controllers are deployed by class name, and their meshes stop with their JVMs")
  @Tag("full")
  void byClassName() {
    controllers(ProcMeshController.class.getName(), ActorMeshController.class.getName());
  }

  @Test
  @DisplayName("controllers are deployed by short name, and their meshes stop with their JVMs")
  void byShortName() {
    controllers("mesh:procs", "mesh:actors");
  }

  @Test
  void bothLaunchersDeployAHostMeshController() {
    String controller = HostMeshController.class.getName();
    List<CommandLines.Running> owners =
        List.of(
            lines.application(controller, JsonObject.of("mesh", "first")),
            lines.legacy(controller, JsonObject.of("mesh", "second")));
    eventually(() -> assertThat(runningMeshes()).contains("first", "second"));

    owners.forEach(CommandLines.Running::end);

    eventually(() -> assertThat(runningMeshes()).isEmpty());
    assertThat(host.isAlive()).isTrue();
  }

  private static void controllers(String procController, String actorController) {
    CommandLines.Running workers =
        lines.application(procController, new JsonObject().put("mesh", "workers"));
    eventually(() -> assertThat(runningMeshes()).contains("workers"));
    CommandLines.Running actors =
        lines.legacy(
            actorController,
            new JsonObject()
                .put("mesh", "plain")
                .put("on", "workers")
                .put("type", PlainActor.class.getName()));
    eventually(() -> assertThat(runningMeshes()).contains("plain"));
    ActorMesh plain = await(mesh.findActors("plain"));
    assertAllAnswer(plain);

    actors.end();
    eventually(() -> assertThat(runningMeshes()).doesNotContain("plain"));
    assertThat(awaitFailure(mesh.findActors("plain"))).hasMessageContaining("plain");
    workers.end();
    eventually(() -> assertThat(await(mesh.procList())).isEmpty());
    eventually(() -> assertThat(host.process().descendants()).isEmpty());
    eventually(() -> assertThat(runningMeshes()).isEmpty());
    assertThat(host.isAlive()).as("an attached host is let go, not ended").isTrue();
  }

  @Test
  @DisplayName("an invalid setting makes the launcher exit with the reason")
  void mistakes() {
    eventually(() -> assertThat(misspelt.output()).contains("mesh.host.nmae", "mesh.host.name"));
    eventually(() -> assertThat(misspelt.isAlive()).isFalse());
  }

  private static JsonObject settings(String name) {
    return new JsonObject()
        .put("mesh", new JsonObject().put("host", new JsonObject().put("name", name)));
  }

  private static List<String> runningMeshes() {
    return await(mesh.list()).stream()
        .filter(one -> one.status().equals("running"))
        .map(MeshRecord::name)
        .toList();
  }

  private static void assertAllAnswer(ActorMesh actors) {
    ValueMesh<Answer> answers = await(actors.ask(new JsonObject().put("question", 42)));
    assertThat(answers.ranksOf(Answer::succeeded).size()).isEqualTo(actors.ranks());
  }

  /**
   * JVMs that are started by a command line each, in a cluster of their own on loopback, whose
   * configuration is {@code cluster-config/loopback.xml} with another name and port.
   */
  private static final class CommandLines implements AutoCloseable {

    private static final long PATIENCE_SECONDS = 60;
    private static final int PORTS = 20;
    private static final List<String> JVM_OPTIONS =
        List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "@launcher/jvm.options");

    private final Path folder;
    private final Path clusterConfig;
    private final List<Running> started = new ArrayList<>();

    CommandLines(Path folder) throws IOException {
      this.folder = folder;
      this.clusterConfig = folder.resolve("cluster.xml");
      String text = Files.readString(Path.of("cluster-config", "loopback.xml"));
      Files.writeString(
          clusterConfig,
          replaced(
              replaced(text, ">vertx-mesh-${user.name}<", ">mesh-" + UUID.randomUUID() + "<"),
              ">5701<",
              ">" + FreePorts.firstOf(PORTS) + "<"));
    }

    private static String replaced(String text, String old, String fresh) {
      assertThat(text).contains(old);
      return text.replace(old, fresh);
    }

    /** A client of the cluster, in this JVM. */
    ClientNode client() {
      Map<String, String> settings = Map.of("mesh.cluster.config", clusterConfig.toString());
      return RealCluster.await(ClientNode.join(Settings.of(SettingsLayer.commandLine(settings))));
    }

    /** {@code java … io.vertx.core.Launcher run <verticle> -cluster -conf <file>}. */
    Running legacy(String verticle, JsonObject config) {
      return start(verticle, config, List.of("io.vertx.core.Launcher", "run", verticle));
    }

    /** {@code java … VertxApplication <verticle> -cluster -conf <file>}. */
    Running application(String verticle, JsonObject config) {
      return start(
          verticle, config, List.of("io.vertx.launcher.application.VertxApplication", verticle));
    }

    private Running start(String verticle, JsonObject config, List<String> arguments) {
      Path file = folder.resolve("conf-" + started.size() + ".json");
      List<String> command = new ArrayList<>(arguments);
      command.addAll(List.of("-cluster", "-conf", file.toString()));
      try {
        Files.writeString(file, config.encodePrettily());
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
      return start(verticle, command);
    }

    private Running start(String name, List<String> arguments) {
      Path log = folder.resolve("log-" + started.size() + ".txt");
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.addAll(JVM_OPTIONS);
      command.add("-Dvertx.hazelcast.config=" + clusterConfig);
      command.add("-cp");
      command.add(classPath());
      command.addAll(arguments);
      try {
        Running running =
            new Running(
                name,
                new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start(),
                log);
        started.add(running);
        return running;
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    private static String classPath() {
      List<String> entries = new ArrayList<>();
      for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
        entries.add(Path.of(entry).toAbsolutePath().toString());
      }
      return String.join(File.pathSeparator, entries);
    }

    /** Ends what still runs, the last started first. */
    @Override
    public void close() {
      for (int i = started.size() - 1; i >= 0; i--) {
        started.get(i).end();
      }
    }

    /** One JVM. */
    record Running(String name, Process process, Path log) {

      boolean isAlive() {
        return process.isAlive();
      }

      /** What it has printed. */
      String output() {
        try {
          return Files.readString(log);
        } catch (IOException failure) {
          throw new UncheckedIOException(failure);
        }
      }

      /** Ends it by TERM, and fails if it does not end by that. */
      void end() {
        process.destroy();
        boolean ended;
        try {
          ended = process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException stopped) {
          Thread.currentThread().interrupt();
          ended = false;
        }
        if (!ended) {
          process.destroyForcibly();
          throw new AssertionError(name + " did not end by TERM; it printed:\n" + output());
        }
      }
    }
  }
}
