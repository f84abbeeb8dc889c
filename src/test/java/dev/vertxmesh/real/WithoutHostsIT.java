package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static dev.vertxmesh.real.RealCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.map.IMap;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.node.ClientNode;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Owners and external procs in a cluster of applications. This JVM is one of the procs. */
class WithoutHostsIT {

  private static final String SHOP = "shop";
  private static final Duration LEASE = Duration.ofSeconds(12);
  private static final List<String> CALLS = new CopyOnWriteArrayList<>();

  private final Map<String, String> settings = new HashMap<>();
  private final List<TestJvm> jvms = new ArrayList<>();
  private final ReceivedEvents topic = new ReceivedEvents();
  private Optional<Lan> lan = Optional.empty();
  private Vertx vertx;

  @TempDir private Path directory;

  /** Records its life cycle. */
  public static final class Recorded extends VerticleBase {
    @Override
    public Future<?> start() {
      return Future.succeededFuture(CALLS.add("start"));
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(CALLS.add("stop"));
    }
  }

  @BeforeEach
  void configure() {
    CALLS.clear();
    settings.put("mesh.cluster.name", "no-hosts-" + UUID.randomUUID());
    settings.put("mesh.spawn.allow", "dev.vertxmesh.");
    settings.put("mesh.orphan-timeout", LEASE.toSeconds() + "s");
    settings.put("mesh.supervision.poll-frequency", "1s");
    settings.put("mesh.registry.reconcile-interval", "2s");
  }

  @AfterEach
  void close() {
    jvms.forEach(TestJvm::close);
    if (vertx != null) {
      await(ClusteredVertx.leave(vertx, Duration.ofSeconds(5)));
    }
    lan.ifPresent(Lan::close);
  }

  private void found() {
    vertx = TestMain.join(settings);
    settings.put("mesh.cluster.members", registry().membership().localAddress());
    becomeProc();
  }

  private void becomeProc() {
    JsonObject config = new JsonObject(new HashMap<>(settings)).put("mesh.proc.name", "here");
    config.remove("mesh.cluster.members");
    await(vertx.deployVerticle("mesh:proc", new DeploymentOptions().setConfig(config)));
    await(
        vertx
            .eventBus()
            .consumer(
                Addresses.events(SHOP),
                notice ->
                    Json.readLenient(Notice.class, notice.body()).failures().forEach(topic::handle))
            .completion());
  }

  /** Returns the machine on which the other applications start. */
  private Lan.Machine foundOnLan() throws IOException {
    lan = Optional.of(Lan.of(1));
    settings.put(
        "mesh.cluster.config", RealCluster.quickConfiguration("lan.xml", 8, directory).toString());
    settings.put("mesh.cluster.keys", KeyFile.generate(directory.resolve("keys.p12")).toString());
    settings.put("mesh.cluster.interface", lan.get().here());
    found();
    settings.put("mesh.cluster.interface", lan.get().machine(0).address());
    return lan.get().machine(0);
  }

  private TestJvm start(String... jvmOptions) {
    List<String> prefix = lan.map(one -> one.machine(0).command(List.of())).orElse(List.of());
    TestJvm application = TestJvm.application(directory, settings, prefix, jvmOptions);
    jvms.add(application);
    return application.awaitUp();
  }

  /** Returns once the records would survive the owner. */
  private TestJvm spawn(TestJvm owner, Duration lease) {
    owner.watchProc("pool", "here");
    owner.spawnActors(SHOP, "pool", 1, Recorded.class, Optional.of(lease));
    awaitEntry();
    eventually(
        () -> assertThat(Registry.hazelcast(vertx).getPartitionService().isClusterSafe()).isTrue());
    return owner;
  }

  private Registry registry() {
    return Registry.of(vertx);
  }

  private IMap<String, Object> map() {
    return Registry.hazelcast(vertx).getMap("mesh.leases");
  }

  private void awaitEntry() {
    eventually(() -> assertThat(map().containsKey(SHOP)).isTrue());
  }

  private void assertCleanedUp() {
    topic.await(Kind.CONTROLLER_LOST);
    eventually(
        () -> {
          assertThat(CALLS).containsExactly("start", "stop");
          assertThat(await(registry().meshes().list())).isEmpty();
          assertThat(map().keySet()).isEmpty();
        });
  }

  private void assertHealthy() {
    awaitEntry();
    eventually(() -> assertThat(await(registry().meshes().get(SHOP))).isPresent());
    assertThat(awaitFailure(Mesh.create(vertx).procs(SHOP, "here")))
        .hasMessageContaining("is taken");
    Awaitility.await()
        .during(LEASE.multipliedBy(3).dividedBy(2))
        .atMost(RealCluster.GENEROUS)
        .untilAsserted(() -> assertThat(CALLS).containsExactly("start"));
    assertThat(topic.of(Kind.CONTROLLER_LOST)).isEmpty();
  }

  @Test
  void killedOwnerSpawnsAgainAndStopsItsOrphan() {
    found();
    TestJvm restarted = start();
    spawn(start(), RealCluster.GENEROUS.multipliedBy(2)).kill();

    spawn(restarted, LEASE);

    assertThat(CALLS).containsExactly("start", "stop", "start");
    assertThat(restarted.text()).doesNotContain("waiting up to");
    topic.await(Kind.CONTROLLER_LOST);
  }

  @Test
  @Tag("full")
  void spawnDoesNotWaitForActorsThatRanInTheJvmOfTheirOwner() {
    found();
    settings.put("mesh.proc.name", "there");
    TestJvm owner = start();
    owner.watchProc("pool", "there");
    owner.spawnActors(
        SHOP, "pool", 1, Obedient.class, Optional.of(RealCluster.GENEROUS.multipliedBy(2)));
    awaitEntry();
    eventually(
        () -> assertThat(Registry.hazelcast(vertx).getPartitionService().isClusterSafe()).isTrue());
    owner.kill();

    await(
        Mesh.create(vertx)
            .procs("pool", "here")
            .compose(pool -> pool.spawn(ActorSpec.of(SHOP, Recorded.class))));

    assertThat(CALLS).containsExactly("start");
  }

  @Test
  @Tag("full")
  void leaseExpiryDetectsAFrozenOwnerThatIsStillAMember() {
    settings.put(
        "mesh.cluster.config",
        RealCluster.quickConfiguration("loopback.xml", 600, directory).toString());
    found();
    TestJvm owner = TestJvm.user(directory, settings, Map.of());
    jvms.add(owner);
    spawn(owner.awaitUp(), LEASE);
    ReceivedEvents subscriber = new ReceivedEvents();
    await(await(Mesh.create(vertx).findActors(SHOP)).subscribe(subscriber));
    eventually(
        () ->
            assertThat(await(registry().leases().get(SHOP)).orElseThrow().record().subscribers())
                .hasSize(1));

    ProcessList.signal("STOP", owner.pid());

    assertCleanedUp();
    subscriber.await(Kind.CONTROLLER_LOST);
    assertThat(subscriber.of(Kind.CONTROLLER_LOST).get(0).cause().learned())
        .isEqualTo(DetectedBy.LEASE);
    assertThat(registry().membership().nodes()).hasSize(2);
  }

  @Test
  @Tag("full")
  @EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
  void partitionedOwnerLosesItsMesh() throws IOException {
    Lan.Machine machine = foundOnLan();
    spawn(start(), LEASE);
    machine.unplug();
    assertCleanedUp();
  }

  /** The proc is on the side of its owner, so the mesh is healthy however long the split lasts. */
  @Test
  @Tag("full")
  @EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
  void healthyMeshSurvivesASplitAndMerge() throws IOException {
    Lan.Machine machine = foundOnLan();
    settings.put("mesh.proc.name", "there");
    TestJvm owner = start();
    owner.watchProc("pool", "there");
    owner.spawnActors(SHOP, "pool", 1, Obedient.class, Optional.of(LEASE.multipliedBy(2)));
    assertThat(askShop().getInteger("heard")).isEqualTo(1);

    machine.unplug();
    eventually(() -> assertThat(registry().membership().nodes()).hasSize(1));
    eventually(() -> assertThat(await(registry().meshes().get(SHOP))).isEmpty());
    machine.plug();

    Awaitility.await()
        .atMost(RealCluster.GENEROUS)
        .ignoreExceptions()
        .until(() -> map().containsKey(SHOP) && await(shop().state()).running().size() == 1);
    assertThat(askShop().getInteger("heard")).as("the count of the same instance").isEqualTo(2);
  }

  private ActorMesh shop() {
    return await(Mesh.create(vertx).findActors(SHOP));
  }

  private JsonObject askShop() {
    return await(shop().ask(0, "who", JsonObject.class));
  }

  /** Only the owner holds data, so all entries expire by its clock. */
  @Test
  @Tag("full")
  @DisplayName("a healthy mesh survives a cleared lease map and a wall-clock jump")
  void healthyMeshSurvivesAClearedMapAndAStepOfTheWallClock() {
    settings.put(
        "mesh.cluster.config",
        RealCluster.quickConfiguration("loopback.xml", 600, directory).toString());
    TestJvm owner = start(SteppedClock.OPTION);
    settings.put("mesh.cluster.members", owner.memberAddress());
    vertx = await(ClientNode.join(Settings.of(SettingsLayer.commandLine(settings)))).vertx();
    becomeProc();
    spawn(owner, LEASE);
    List<LeaseRecord> expired = new CopyOnWriteArrayList<>();
    await(registry().leases().onExpiry(expired::add));

    map().clear();
    awaitEntry();
    owner.stepClock(Duration.ofSeconds(70));

    eventually(() -> assertThat(expired).map(LeaseRecord::mesh).contains(SHOP));
    assertHealthy();
  }

  @Test
  @Tag("full")
  void actorRestartsOnAnExternalProcThatReturnsUnderItsName() {
    found();
    settings.put("mesh.proc.name", "there");
    TestJvm proc = start();
    ActorSpec spec =
        ActorSpec.of(SHOP, Obedient.class).restart(Restart.always().forever()).lease(LEASE);
    await(Mesh.create(vertx).procs("pool", "there").compose(pool -> pool.spawn(spec)));

    for (String signal : List.of("TERM", "KILL")) {
      int restarts = topic.of(Kind.RESTARTED).size();
      ProcessList.signal(signal, proc.pid());
      proc.awaitEnd();
      eventually(() -> assertThat(registry().membership().nodes()).hasSize(1));
      proc = start();
      eventually(() -> assertThat(topic.of(Kind.RESTARTED)).hasSizeGreaterThan(restarts));
      assertThat(askShop().getLong("pid")).isEqualTo(proc.pid());
    }
    assertThat(topic.of(Kind.GAVE_UP)).isEmpty();
  }
}
