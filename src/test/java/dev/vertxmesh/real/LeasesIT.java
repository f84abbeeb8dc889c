package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.PROCS;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.LogStream;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.Wiretap;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.real.RealActors.Diarist;
import dev.vertxmesh.real.RealActors.Gated;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("ranks stop when their lease expires")
class LeasesIT {

  /** Longer than a busy machine holds up a controller that lives. */
  private static final Duration LEASE = Duration.ofSeconds(10);

  private static final JsonObject NO_CONFIG = new JsonObject();

  private final List<ProcRecord> shared = ProcessList.of(MESH, PROCS.name());

  @TempDir private Path directory;

  private Agent agent(int rank) {
    return new Agent(VERTX, shared.get(rank).id());
  }

  private void awaitReaped(int proc, String mesh, int rank) {
    agent(proc).awaitStatus(mesh, rank, Status.STOPPED);
    ResourceState state = agent(proc).state(mesh, rank);
    Cause cause = state.event().orElseThrow().cause();
    assertThat(cause.learned()).isEqualTo(Cause.DetectedBy.LEASE);
    assertThat(cause.message()).contains("lease expired: no message from controller");
  }

  @Test
  @DisplayName(
      "ranks stop when an unrenewed lease of 2 s expires, and keep running without a lease")
  void leaseThatNobodyRenews() {
    await(agent(0).spawn("for-ever", 1, Obedient.class, NO_CONFIG, Duration.ZERO));
    await(agent(0).spawn("unrenewed", 3, Obedient.class, NO_CONFIG, Duration.ofSeconds(2)));

    for (int rank = 0; rank < 3; rank++) {
      awaitReaped(0, "unrenewed", rank);
    }
    assertThat(agent(0).state("for-ever", 0).status()).isEqualTo(Status.RUNNING);
  }

  @Test
  @DisplayName(
      "killing a controller stops all its procs and actors, even unpolled ones, and spares those"
          + " of other owners")
  void killedController() {
    Optional<Duration> lease = Optional.of(LEASE);
    RequestBarrier start = RequestBarrier.at(VERTX, "a9.start");
    ReceivedEvents subscriber = new ReceivedEvents();
    List<ProcRecord> own;
    try (TestJvm controller = TestJvm.user(directory, CLUSTER.settings(), Map.of())) {
      controller.awaitUp();
      controller.spawnProcs("own", 1, lease);
      controller.spawnActors("own-actors", "own", 1, Obedient.class, lease);
      controller.spawnActors("orphans", PROCS.name(), 1, Obedient.class, lease);
      own = ProcessList.of(MESH, "own");
      assertThat(own).hasSize(2);
      await(await(MESH.findActors("orphans")).subscribe(subscriber));
      JsonObject gated = new JsonObject().put(RealActors.START_GATE, start.address());
      controller.orderActors("unborn", PROCS.name(), 1, Gated.class, gated, lease);
      start.awaitWaiting(2);
      controller.kill();
    }
    start.open();

    subscriber.await(Kind.CONTROLLER_LOST);
    for (int proc = 0; proc < 2; proc++) {
      awaitReaped(proc, "orphans", proc);
      awaitReaped(proc, "unborn", proc);
      ProcessList.awaitGone(own.get(proc).pid());
      assertThat(await(MESH.logs(own.get(proc).id()).tail(LogStream.OUT, 1)).get(0))
          .as("the last line of its log")
          .contains("lease expired: no message from controller");
    }
    awaitForgotten("own", "own-actors", "own-hosts", "orphans", "unborn");
    assertThat(await(PROCS.states()).values()).containsOnly(Status.RUNNING);
    assertThat(await(Registry.of(VERTX).hosts().list()))
        .extracting(HostRecord::name)
        .containsExactly("host-1", "host-2");
    assertThat(CLUSTER.hosts().pids()).allMatch(ProcessList::isAlive);
  }

  @Test
  @DisplayName("a killed owner that restarts can spawn its procs and actors again at once")
  void ownerComesBack() {
    Optional<Duration> longLease = Optional.of(Duration.ofMinutes(5));
    List<ProcRecord> before;
    try (TestJvm owner = TestJvm.user(directory, CLUSTER.settings(), Map.of())) {
      owner.awaitUp();
      owner.spawnProcs("again", 1, longLease);
      owner.spawnActors("again-here", "again", 1, Obedient.class, longLease);
      owner.spawnActors("again-there", PROCS.name(), 1, Obedient.class, longLease);
      before = ProcessList.of(MESH, "again");
      owner.kill();
    }
    ProcMesh procs = await(MESH.spawn(2, ProcSpec.named("again").perHost(Extent.of("procs", 1))));
    ActorMesh here = await(procs.spawn(ActorSpec.of("again-here", Obedient.class)));
    ActorMesh there = await(PROCS.spawn(ActorSpec.of("again-there", Gated.class)));

    before.forEach(proc -> ProcessList.awaitGone(proc.pid()));
    assertThat(await(here.states()).values()).containsOnly(Status.RUNNING);
    assertThat(await(there.ask("gated")).values())
        .as("of the class that was spawned last")
        .allSatisfy(answer -> assertThat(answer.orThrow()).isEqualTo("passed"));
    await(there.stop("measured"));
    await(procs.stop("measured"));
  }

  /** Until the registry knows nothing of these meshes. */
  private static void awaitForgotten(String... meshes) {
    List<String> names = List.of(meshes);
    Registry registry = Registry.of(VERTX);
    eventually(
        () -> {
          assertThat(await(registry.meshes().list()))
              .extracting(MeshRecord::name)
              .doesNotContainAnyElementsOf(names);
          assertThat(await(registry.procs().list()))
              .extracting(ProcRecord::mesh)
              .doesNotContainAnyElementsOf(names);
        });
  }

  @Test
  @DisplayName(
      "a partition shorter than the lease only makes ranks unreachable, and a longer one stops"
          + " them")
  @Tag("full")
  void partition() throws Exception {
    ClientNode client = CLUSTER.client();
    AtomicBoolean cut = new AtomicBoolean();
    partition(client.vertx(), cut);
    Path diary = directory.resolve("diary");
    ReceivedEvents owner = new ReceivedEvents();
    ReceivedEvents subscriber = new ReceivedEvents();
    ActorMesh actors =
        await(
            await(CLUSTER.mesh(client.vertx()).findProcs(PROCS.name()))
                .at("hosts", 0)
                .spawn(
                    ActorSpec.of("diarists", Diarist.class)
                        .config(new JsonObject().put(RealActors.DIARY, diary.toString()))
                        .lease(LEASE.multipliedBy(2))
                        .poll(LEASE.dividedBy(6))
                        .onFailure(owner)));
    await(actors.subscribe(subscriber));

    cut.set(true);
    subscriber.await(Kind.OUT_OF_REACH, Ranks.of(0));
    cut.set(false);
    subscriber.await(Kind.BACK_IN_REACH, Ranks.of(0));
    assertThat(subscriber.ofRanks()).as("one notice each way").hasSize(2);
    assertThat(owner.ofRanks()).isEmpty();

    cut.set(true);
    eventually(() -> assertThat(Files.readAllLines(diary)).contains(RealActors.STOPPED + 0));
    cut.set(false);
    subscriber.await(Kind.ENDED);

    assertThat(subscriber.ranks(Kind.STOPPED)).isEqualTo(Ranks.of(0));
    assertThat(subscriber.end(0).cause().learned()).isEqualTo(Cause.DetectedBy.LEASE);
    assertThat(subscriber.of(Kind.FAILED)).isEmpty();
    assertThat(Files.readAllLines(diary))
        .containsExactly(RealActors.STARTED + 0, RealActors.STOPPED + 0);
  }

  /** While it is cut, nothing goes from the controllers of that node to procs, nor back. */
  private static void partition(Vertx vertx, AtomicBoolean cut) {
    EventBus bus = vertx.eventBus();
    bus.addOutboundInterceptor(
        Wiretap.of(
            delivery -> {
              if (!cut.get() || !delivery.message().address().startsWith(Addresses.proc(""))) {
                delivery.next();
              }
            }));
    bus.addInboundInterceptor(
        Wiretap.of(
            delivery -> {
              String action = delivery.message().headers().get(Headers.ACTION);
              if (!cut.get() || !Action.REPORT.text().equals(action)) {
                delivery.next();
              }
            }));
  }
}
