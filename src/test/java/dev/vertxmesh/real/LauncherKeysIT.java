package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("the Vert.x launchers with keys, on machines of their own")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class LauncherKeysIT {

  private static final String LEGACY = "io.vertx.core.Launcher";
  private static final String APPLICATION = "io.vertx.launcher.application.VertxApplication";
  private static final String CLUSTER_FILE = "cluster-config/lan.xml";

  @TempDir Path directory;

  private final Lan lan = Lan.of(2);
  private final String cluster = "launchers-" + UUID.randomUUID();
  private final List<Process> started = new ArrayList<>();
  private ClientNode client;

  private record Launcher(Process process, Path output) {

    void awaitOutput(String text) {
      eventually(() -> assertThat(output).content().contains(text));
    }

    void awaitExit() {
      eventually(() -> assertThat(process.isAlive()).isFalse());
    }
  }

  @AfterEach
  void stop() {
    if (client != null) {
      await(client.close());
    }
    started.forEach(process -> process.destroyForcibly().onExit().join());
    lan.close();
    ProcessList.awaitNoneLeft();
  }

  @Test
  @DisplayName(
      "a host and an owner join over mutual TLS, and a launcher with other keys does not start")
  void join() throws IOException {
    String keys = KeyFile.generate(directory.resolve("keys.p12")).toString();
    Launcher host =
        launch(
            0,
            Map.of(),
            "-Dmesh.cluster.keys=" + keys,
            "-Dmesh.cluster.config=" + CLUSTER_FILE,
            "-Dmesh.host.directory=" + directory.resolve("host"),
            "-Dmesh.spawn.allow=dev.vertxmesh.",
            LEGACY,
            "run",
            "mesh:host");
    host.awaitOutput("HTTP API");

    Launcher owner = launchOwner(keys);
    Mesh mesh = joinClient(keys);
    eventually(
        () ->
            assertThat(await(mesh.list()))
                .as("the owner printed: %s", Files.readString(owner.output()))
                .anyMatch(one -> one.name().equals("workers") && one.status().equals("running")));
    ActorMesh actors =
        await(await(mesh.findProcs("workers")).spawn(ActorSpec.of("plain", PlainActor.class)));
    ValueMesh<Answer> answers = await(actors.ask(JsonObject.of("question", 42)));
    assertThat(answers.ranksOf(Answer::succeeded).size()).isEqualTo(1);

    owner.process().destroy();
    owner.awaitExit();
    eventually(() -> assertThat(await(mesh.procList())).isEmpty());

    Launcher stranger = launchOwner(KeyFile.generate(directory.resolve("other.p12")).toString());
    stranger.awaitExit();
    assertThat(stranger.process().exitValue()).isNotZero();
    assertThat(stranger.output()).content().contains("ClusterStartException", "mesh.cluster.keys");
  }

  private Launcher launchOwner(String keys) throws IOException {
    // A lite member waits for a busy host, where a data member would start a cluster of its own.
    String lite =
        Files.readString(Path.of(CLUSTER_FILE))
            .replace("</hazelcast>", "<lite-member enabled=\"true\"/></hazelcast>");
    Path file = Files.writeString(directory.resolve("lite.xml"), lite);
    return launch(
        1,
        Map.of("MESH_CLUSTER_KEYS", keys),
        "-Dvertx.hazelcast.config=" + file,
        APPLICATION,
        "mesh:procs",
        "-conf",
        JsonObject.of("mesh", "workers").encode());
  }

  /** This client speaks only mutual TLS, both to Hazelcast and on the event bus. */
  private Mesh joinClient(String keys) {
    Map<String, String> settings = new HashMap<>(settings(lan.here()));
    settings.put("mesh.cluster.config", CLUSTER_FILE);
    settings.put("mesh.cluster.keys", keys);
    client = await(ClientNode.join(Settings.of(SettingsLayer.commandLine(settings))));
    return Mesh.create(client.vertx());
  }

  private Map<String, String> settings(String address) {
    return Map.of(
        "mesh.cluster.name", cluster,
        "mesh.cluster.members", lan.machine(0).address() + ":5701",
        "mesh.cluster.interface", address);
  }

  private Launcher launch(int machine, Map<String, String> variables, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "@launcher/jvm.options"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    settings(lan.machine(machine).address())
        .forEach((name, value) -> command.add("-D" + name + "=" + value));
    command.addAll(List.of(arguments));
    command.add("-cluster");
    Path output = Files.createTempFile(directory, "launcher", ".log");
    ProcessBuilder builder = new ProcessBuilder(lan.machine(machine).command(command));
    builder.environment().putAll(variables);
    Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    started.add(process);
    return new Launcher(process, output);
  }
}
