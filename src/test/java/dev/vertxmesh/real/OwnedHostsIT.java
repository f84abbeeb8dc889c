package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.HostMesh;
import dev.vertxmesh.HostMeshController;
import dev.vertxmesh.HostSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.cli.Main;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.real.RealActors.Diarist;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.launcher.application.VertxApplication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
@DisplayName("a host mesh that owns its hosts, on real JVMs")
class OwnedHostsIT {

  private static final int PORTS = 20;

  private final List<TestJvm> jvms = new ArrayList<>();
  private final List<Supplier<Future<?>>> closings = new ArrayList<>();
  private Path config;
  private Vertx vertx;
  private Mesh mesh;

  @TempDir private Path directory;

  @BeforeEach
  void configureACluster() throws IOException {
    config = directory.resolve("cluster.xml");
    String cluster = ">mesh-" + UUID.randomUUID() + "<";
    String port = ">" + FreePorts.firstOf(PORTS) + "<";
    String text =
        Files.readString(Path.of("cluster-config", "loopback.xml"))
            .replace(">vertx-mesh-${user.name}<", cluster)
            .replace(">5701<", port);
    assertThat(text).contains(cluster, port);
    Files.writeString(config, text);
  }

  @AfterEach
  void close() {
    try {
      closings.forEach(closing -> await(closing.get()));
    } finally {
      jvms.forEach(TestJvm::close);
    }
  }

  private Map<String, String> settingsOf(String host) {
    Map<String, String> settings = new HashMap<>(RealCluster.SLOW_STARTS);
    settings.put("mesh.host.name", host);
    settings.put("mesh.host.directory", directory.resolve(host).toString());
    settings.put("mesh.admin.enabled", "false");
    return settings;
  }

  private TestJvm start(List<String> jvmOptions, List<String> command, String whenUp) {
    TestJvm jvm = TestJvm.program(directory, jvmOptions, command);
    jvms.add(jvm);
    eventually(() -> assertThat(jvm.text()).contains(whenUp));
    return jvm;
  }

  private TestJvm meshUp(String host) {
    List<String> command =
        new ArrayList<>(List.of(Main.class.getName(), "up", "--set=mesh.cluster.config=" + config));
    settingsOf(host).forEach((name, value) -> command.add("--set=" + name + "=" + value));
    return start(List.of(), command, "is up.");
  }

  /** Returns once the launcher has logged the deployment, which the shipped levels would hide. */
  private TestJvm launchOwner(String name) throws IOException {
    String shipped = Files.readString(Path.of("launcher", "logback.xml"));
    String launcher = "<logger name=\"io.vertx.launcher\" level=\"INFO\"/></configuration>";
    Path logging = directory.resolve("logback.xml");
    Files.writeString(logging, shipped.replace("</configuration>", launcher));
    String owned = JsonObject.of("mesh", name, "owned", true).encode();
    return start(
        List.of("-Dvertx.hazelcast.config=" + config, "-Dlogback.configurationFile=" + logging),
        List.of(VertxApplication.class.getName(), "mesh:hosts", "-cluster", "-conf", owned),
        "Succeeded in deploying");
  }

  /** Joins as a member without data, so the hosts take the registry with them. */
  private void joinAsClient() {
    Map<String, String> settings = new HashMap<>(RealCluster.SLOW_STARTS);
    settings.put("mesh.cluster.config", config.toString());
    ClientNode client = await(ClientNode.join(Settings.of(SettingsLayer.commandLine(settings))));
    closings.add(client::close);
    vertx = client.vertx();
    mesh = Mesh.create(vertx);
  }

  private List<String> hostNames() {
    return await(mesh.hostList()).stream().map(HostRecord::name).toList();
  }

  private Path spawnDiarists(HostMesh hosts) {
    Path diary = directory.resolve("diary");
    ProcMesh procs = await(hosts.spawn(ProcSpec.named("workers")));
    JsonObject actorConfig = JsonObject.of(RealActors.DIARY, diary.toString());
    await(procs.spawn(ActorSpec.of("diarists", Diarist.class).config(actorConfig)));
    return diary;
  }

  private static void assertExitsCleanly(TestJvm host) {
    assertThat(host.awaitExitCode()).as(host.text()).isZero();
    assertThat(host.text()).contains("has stopped.").doesNotContain(" ERROR ");
  }

  @Test
  void undeployingTheControllerStopsTheProcsGracefullyAndAllHostsExit() {
    List<TestJvm> hosts = List.of(meshUp("a"), meshUp("b"));
    joinAsClient();
    List<MeshEvent> events = new CopyOnWriteArrayList<>();
    HostMeshController controller = new HostMeshController(HostSpec.count(2).owned());
    String deployment = await(vertx.deployVerticle(controller));
    await(controller.mesh().subscribe(events::add));
    Path diary = spawnDiarists(controller.mesh());

    await(vertx.undeploy(deployment));

    assertThat(diary).content().contains(RealActors.STOPPED + 0, RealActors.STOPPED + 1);
    hosts.forEach(OwnedHostsIT::assertExitsCleanly);
    assertThat(events).noneMatch(MeshEvent::isFailure);
  }

  @Test
  void embeddedHostShutsDownAndLeavesItsApplicationRunning() {
    vertx = await(ClusteredVertx.start(new ClusterOptions().configFile(config)));
    closings.add(vertx::close);
    mesh = Mesh.create(vertx);
    await(vertx.eventBus().consumer("application", ping -> ping.reply("pong")).completion());
    DeploymentOptions options =
        new DeploymentOptions().setConfig(new JsonObject(new HashMap<>(settingsOf("inside"))));
    String deployment = await(vertx.deployVerticle("mesh:host", options));
    HostMesh hosts = await(mesh.hosts(HostSpec.all().owned()));
    Path diary = spawnDiarists(hosts);

    MeshState stopped = await(hosts.stop("done"));

    assertThat(stopped.byRank().values()).containsExactly(Status.STOPPED);
    assertThat(diary).content().contains(RealActors.STOPPED + 0);
    eventually(() -> assertThat(hostNames()).isEmpty());
    assertThat(await(vertx.eventBus().request("application", "ping")).body()).isEqualTo("pong");
    await(vertx.undeploy(deployment));
    await(vertx.deployVerticle("mesh:host", options));
    assertThat(hostNames()).containsExactly("inside");
  }

  @Test
  void failoverShutsNoHostDownAndAStopAlsoShutsTheHostOfTheControllerDown() {
    TestJvm first = meshUp("a");
    List<TestJvm> owned = List.of(meshUp("b"), meshUp("c"));
    joinAsClient();
    JsonObject request =
        JsonObject.of("mesh", "farm", "kind", "hosts", "members", List.of("b", "c"), "owned", true);
    RealCluster.spawnAt(vertx, "a", request);
    String node = await(mesh.list()).get(0).node();

    ProcessList.signal("TERM", first.pid());
    first.awaitEnd();
    eventually(
        () ->
            assertThat(await(mesh.list()))
                .extracting(MeshRecord::node)
                .hasSize(1)
                .doesNotContain(node));
    HostMesh farm = await(mesh.findHosts("farm"));
    assertThat(await(farm.state()).byRank().values()).containsOnly(Status.RUNNING);

    assertThat(await(farm.stop("done")).byRank().values()).containsOnly(Status.STOPPED);
    owned.forEach(OwnedHostsIT::assertExitsCleanly);
  }

  @Test
  void launcherShutsItsHostsDownWhenItExitsButNotWhenItIsKilled() throws IOException {
    TestJvm host = meshUp("a");

    launchOwner("first").kill();
    TestJvm owner = launchOwner("second");
    assertThat(host.text()).doesNotContain("running → stopping");

    ProcessList.signal("TERM", owner.pid());
    owner.awaitEnd();
    assertExitsCleanly(host);
    assertThat(owner.text()).doesNotContain(" ERROR ", "has not confirmed");
  }
}
