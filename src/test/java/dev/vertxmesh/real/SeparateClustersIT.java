package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@DisplayName("a host that has lost its voter list, and forms a new cluster")
class SeparateClustersIT {

  private static final String HOST = "host-0";
  private static final String MESH = "huts";
  private static final Duration AT_ONCE = Duration.ofSeconds(3);

  private final JsonObject procs = new JsonObject().put("mesh", MESH).put("kind", "procs");
  @TempDir private Path directory;

  @BeforeEach
  void requireNamespaces() {
    assumeTrue(Lan.isPermitted(), "only root can cut networks, and needs the command ip");
  }

  @Test
  @DisplayName(
      "a new cluster resumes meshes found in an application's registry only after"
          + " the old cluster is forgotten")
  void mergesWithAnApplication() {
    try (LanCluster cluster = LanCluster.start(1, directory)) {
      Vertx application = cluster.joinWithData();
      try {
        RealCluster.spawnAt(application, HOST, procs);
        String id = listing(application).clusterId().orElseThrow();
        cluster.host(0).kill();
        cluster.deleteVoters(0);
        cluster.machine(0).unplug();
        cluster.restart(0);
        assertThat(cluster.host(0).text()).contains("host host-0 has quorum");

        cluster.machine(0).plug();
        eventually(() -> assertThat(cluster.host(0).text()).contains("mesh hosts forget " + id));
        assertThat(listing(application).takeovers()).hasValue(0L);

        ForgetHost forget = new ForgetHost(id, "its only host is down");
        // Until the merge has completed, the name still belongs to the host that was killed.
        Registry registry = Registry.of(application);
        eventually(
            () ->
                assertThat(await(registry.hosts().get(HOST)))
                    .get()
                    .matches(host -> registry.membership().isPresent(host.node())));
        await(
            new EventBusClient(application)
                .tell(Addresses.host(HOST), Action.FORGET_HOST, forget, RealCluster.GENEROUS));
        eventually(() -> assertThat(listing(application).takeovers()).hasValue(1L));
        assertThat(listing(application).clusterId()).get().isNotEqualTo(id);
      } finally {
        await(ClusteredVertx.leave(application, RealCluster.GENEROUS));
      }
    }
  }

  @Test
  @DisplayName(
      "a new cluster treats persistent meshes on its own disk as a restored backup, and resumes"
          + " them")
  @Tag("full")
  void restoresABackup() {
    try (LanCluster cluster = LanCluster.start(1, directory)) {
      RealCluster.spawnAt(cluster.vertx(), HOST, procs.put("persistent", true));
      String id = listing(cluster.vertx()).clusterId().orElseThrow();

      cluster.host(0).end();
      cluster.host(0).awaitEnd();
      cluster.deleteVoters(0);
      cluster.restart(0);
      cluster.awaitDataNodes(1);

      eventually(
          () ->
              assertThat(await(cluster.registry().meshes().get(MESH)))
                  .flatMap(MeshRecord::clusterId)
                  .get()
                  .isNotEqualTo(id));
    }
  }

  @Test
  @DisplayName(
      "an application recreates its singleton in a new cluster only if it saw the"
          + " old instance stop")
  @Tag("full")
  void singletonIsNotCreatedTwice() {
    Logger keeper =
        (Logger) LoggerFactory.getLogger("dev.vertxmesh.application.client.SingletonKeeper");
    Messages log = new Messages();
    log.start();
    keeper.addAppender(log);
    try (LanCluster cluster = LanCluster.start(1, directory)) {
      Mesh mesh = cluster.mesh();
      ActorMesh kept =
          await(mesh.singleton(ActorSpec.of("kept", Obedient.class), ProcSpec.named("its-proc")));

      cluster.host(0).end();
      cluster.host(0).awaitEnd();
      cluster.deleteVoters(0);
      cluster.restart(0);
      eventually(() -> assertThat(answers(kept)).isTrue());

      List<ProcRecord> before = ProcessList.of(mesh, "its-proc");
      cluster.host(0).kill();
      before.forEach(proc -> ProcessList.awaitGone(proc.pid()));
      cluster.deleteVoters(0);
      cluster.restart(0);
      eventually(
          () -> assertThat(log.lines).anyMatch(line -> line.contains("is not created again")));
      assertThat(await(mesh.list())).isEmpty();
    } finally {
      keeper.detachAppender(log);
    }
  }

  private static boolean answers(ActorMesh actor) {
    return await(actor.ask("hello", AT_ONCE).map(all -> all.get(0).succeeded()).otherwise(false));
  }

  private static MeshRecord listing(Vertx node) {
    return await(Registry.of(node).meshes().get(MESH)).orElseThrow();
  }

  private static final class Messages extends AppenderBase<ILoggingEvent> {
    final List<String> lines = new CopyOnWriteArrayList<>();

    @Override
    protected void append(ILoggingEvent event) {
      lines.add(event.getFormattedMessage());
    }
  }
}
