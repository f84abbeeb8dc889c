package dev.vertxmesh.real;

import static dev.vertxmesh.real.OwningApplication.assertRanInTurn;
import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMeshController;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.real.RealActors.Diarist;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Owners are killed, and the next one spawns the same names in another place. A spawn that waited
 * for a lease would outlast the test.
 */
@Tag("full")
class RestartedOwnersIT {

  private static final Duration LEASE = Duration.ofMinutes(5);
  private static final List<String> APPLICATION =
      List.of("io.vertx.launcher.application.VertxApplication");
  private static final List<String> LEGACY = List.of("io.vertx.core.Launcher", "run");
  private static final int PORTS = 20;

  private final List<TestJvm> jvms = new ArrayList<>();
  private final Map<String, String> settings = new HashMap<>();
  private ClientNode client;
  private Mesh mesh;
  private Path diary;
  private int instances;

  @TempDir private Path directory;

  @BeforeEach
  void startCluster() throws IOException {
    String name = "mesh-" + UUID.randomUUID();
    String configuration =
        Files.readString(Path.of("cluster-config", "loopback.xml"))
            .replace(">vertx-mesh-${user.name}<", ">" + name + "<")
            .replace(">5701<", ">" + FreePorts.firstOf(PORTS) + "<");
    Path file = Files.writeString(directory.resolve("cluster.xml"), configuration);
    diary = directory.resolve("diary");
    settings.put("mesh.cluster.config", file.toString());
    settings.put("mesh.cluster.name", name);
    startHost(1);
    client = await(ClientNode.join(Settings.of(SettingsLayer.commandLine(settings))));
    mesh = Mesh.create(client.vertx());
  }

  @AfterEach
  void close() {
    if (client != null) {
      await(client.close());
    }
    // A proc outlives its killed host for a moment, and then writes to the diary.
    List<Long> procs =
        jvms.stream()
            .flatMap(jvm -> ProcessHandle.of(jvm.pid()).stream())
            .flatMap(ProcessHandle::descendants)
            .map(ProcessHandle::pid)
            .toList();
    jvms.forEach(TestJvm::close);
    procs.forEach(ProcessList::awaitGone);
    ProcessList.awaitNoneLeft();
  }

  private void startHost(int number) {
    Map<String, String> own = new HashMap<>(settings);
    own.put("mesh.host.name", "host-" + number);
    own.put("mesh.host.directory", directory.resolve("host-" + number).toString());
    jvms.add(TestJvm.host(directory, own, List.of()));
    jvms.get(jvms.size() - 1).awaitUp();
  }

  private TestJvm launch(List<String> launcher, String verticle, JsonObject config) {
    List<String> arguments = new ArrayList<>(launcher);
    arguments.addAll(List.of(verticle, "-cluster", "-conf", config.encode()));
    String cluster = "-Dvertx.hazelcast.config=" + settings.get("mesh.cluster.config");
    jvms.add(TestJvm.program(directory, List.of(cluster), arguments));
    return jvms.get(jvms.size() - 1);
  }

  private TestJvm own(JsonObject config) {
    jvms.add(TestJvm.user(directory, settings, Map.of()));
    return jvms.get(jvms.size() - 1).own(config);
  }

  private JsonObject config() {
    return OwningApplication.config("shop", diary, LEASE);
  }

  /** Kills the owner once its actor has replaced the previous one. */
  private void crashAfterSpawn(TestJvm owner) {
    instances++;
    eventually(() -> assertThat(diary).content().hasLineCount(2 * instances - 1));
    eventually(
        () ->
            assertThat(await(mesh.list()))
                .anyMatch(one -> one.name().equals("shop") && one.isRunning()));
    owner.kill();
    assertRanInTurn(diary, instances);
  }

  @Test
  void onOneTwoAndThreeHosts() {
    String application = OwningApplication.class.getName();
    for (int hosts = 1; hosts <= 3; hosts++) {
      if (hosts > 1) {
        startHost(hosts);
      }
      int count = hosts;
      eventually(() -> assertThat(await(mesh.hostList())).hasSize(count));
      Supplier<JsonObject> next = () -> config().put("host", "host-" + (1 + instances % count));
      crashAfterSpawn(own(next.get()));
      crashAfterSpawn(launch(APPLICATION, application, next.get().put("verticles", true)));
      crashAfterSpawn(launch(LEGACY, application, next.get()));
      crashAfterSpawn(own(next.get().put("verticles", true)));
    }
  }

  @Test
  void onExternalProcs() {
    for (String proc : List.of("left", "right")) {
      launch(APPLICATION, "mesh:proc", JsonObject.of("mesh.proc.name", proc));
    }
    eventually(() -> assertThat(await(mesh.procList())).hasSize(2));
    await(mesh.procs("on-left", "left"));
    await(mesh.procs("on-right", "right"));
    JsonObject actors =
        JsonObject.of(
            "mesh",
            "shop",
            "type",
            Diarist.class.getName(),
            "config",
            config(),
            "lease-ms",
            LEASE.toMillis());

    crashAfterSpawn(own(config().put("proc", "left")));
    crashAfterSpawn(launch(APPLICATION, "mesh:actors", actors.put("on", "on-right")));
    crashAfterSpawn(
        launch(LEGACY, ActorMeshController.class.getName(), actors.put("on", "on-left")));
    crashAfterSpawn(own(config().put("proc", "right")));
  }
}
