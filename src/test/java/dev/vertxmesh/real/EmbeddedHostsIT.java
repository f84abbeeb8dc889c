package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applications that deploy {@code mesh:host}. Host a is in this JVM, and outlives host b. */
class EmbeddedHostsIT {

  private final Map<String, String> common = new HashMap<>(RealCluster.SLOW_STARTS);
  private final List<Vertx> nodes = new ArrayList<>();
  private final ReceivedEvents events = new ReceivedEvents();
  private Mesh mesh;

  @TempDir private Path directory;

  @BeforeEach
  void foundCluster() {
    common.put("mesh.cluster.name", "embedded-" + UUID.randomUUID());
    common.put("mesh.admin.enabled", "false");
    common.put("mesh.rebalance", "false");
    common.put("mesh.cleanup-timeout", "60s");
    nodes.add(TestMain.join(common));
    common.put("mesh.cluster.members", ClusteredVertx.memberAddresses(nodes.get(0)).get(0));
    mesh = Mesh.create(nodes.get(0));
  }

  @AfterEach
  void close() {
    nodes.forEach(node -> await(node.close()));
  }

  private Map<String, String> settingsOf(String host) {
    Map<String, String> settings = new HashMap<>(common);
    settings.put("mesh.host.name", host);
    settings.put("mesh.host.directory", directory.resolve(host).toString());
    return settings;
  }

  private String deployHost(Vertx vertx, String name) {
    JsonObject config = new JsonObject(new HashMap<>(settingsOf(name)));
    config.remove("mesh.cluster.members");
    return await(vertx.deployVerticle("mesh:host", new DeploymentOptions().setConfig(config)));
  }

  /** Host a starts afterwards, so the singleton and its controllers are all on b. */
  private ActorMesh startSingletonAndHostA() {
    ActorMesh billing = await(mesh.singleton("billing", Obedient.class));
    await(billing.subscribe(events));
    deployHost(nodes.get(0), "a");
    return billing;
  }

  private void assertMigrated(ActorMesh billing) {
    events.await(Kind.MOVED);
    assertThat(events.of(Kind.FAILED)).isEmpty();
    assertThat(events.of(Kind.RESTARTING)).isEmpty();
    long pid = await(billing.ask(0, "who", JsonObject.class)).getLong("pid");
    assertThat(await(mesh.procList()))
        .filteredOn(proc -> proc.pid() == pid)
        .map(ProcRecord::host)
        .containsExactly("a");
  }

  @Test
  @DisplayName(
      "a singleton starts on a host with its class, and migrates even if a shutdown"
          + " hook closes Vert.x")
  void singletonStartsWhereItsClassIsAndMigratesAlthoughAShutdownHookClosesVertx()
      throws IOException {
    String classPath =
        System.getProperty("java.class.path")
            + File.pathSeparator
            + VersionedClass.compile(directory, "v2");
    try (TestJvm newer =
        TestJvm.application(directory, settingsOf("b"), List.of(), "-cp", classPath)) {
      newer.awaitUp();
      ActorMesh billing = startSingletonAndHostA();

      ActorMesh added = await(mesh.singleton(ActorSpec.of("added", VersionedClass.TYPE)));
      assertThat(await(added.ask(0, "version", String.class))).isEqualTo("v2");
      await(added.stop("done"));
      await(mesh.findProcs("added-proc").compose(proc -> proc.stop("done")));

      ProcessList.signal("TERM", newer.pid());
      newer.awaitEnd();
      assertThat(newer.text()).doesNotContain("do not migrate");
      assertMigrated(billing);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"close", "leave", "undeploy"})
  @Tag("full")
  void ranksMigrateHoweverTheApplicationStopsItsHost(String method) {
    Vertx other = TestMain.join(common);
    nodes.add(other);
    eventually(() -> assertThat(ClusteredVertx.memberAddresses(other)).hasSize(2));
    String deployment = deployHost(other, "b");
    ActorMesh billing = startSingletonAndHostA();

    await(
        switch (method) {
          case "close" -> other.close();
          case "leave" -> ClusteredVertx.leave(other, RealCluster.GENEROUS);
          default -> other.undeploy(deployment);
        });

    assertMigrated(billing);
  }
}
