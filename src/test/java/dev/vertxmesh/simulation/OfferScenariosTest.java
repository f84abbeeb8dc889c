package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static dev.vertxmesh.simulation.Application.FEEDS;
import static dev.vertxmesh.simulation.Requests.pollsOf;
import static dev.vertxmesh.simulation.Requests.withAction;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verticles that run in the JVMs of an application. */
@Tag("computing")
class OfferScenariosTest extends Scenario {

  private static final String ORDERS = "orders";

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;

  private void start(int jvms) {
    application.start(jvms);
    check.awaitConvergence();
  }

  private OfferedActor singleton() {
    return check.serving(BILLING).get(0);
  }

  /** Waits for the successor of {@code old}, and returns how many milliseconds that took. */
  private long awaitSuccessor(OfferedActor old) {
    long begun = world.timeline.now();
    world.await(
        "a successor",
        () -> check.serving(old.spawn.mesh()).stream().anyMatch(next -> next != old));
    return world.timeline.now() - begun;
  }

  private static void fail(OfferedActor actor) {
    actor.owner.jvm.execute(() -> actor.fail(DetectedBy.ESCAPE));
  }

  @Test
  void stopFailsWhileTheJvmOfARankIsCutOff() {
    start(3);
    ApplicationJvm controller = application.controllerOf(FEEDS);
    ApplicationJvm away =
        application.up().stream().filter(jvm -> jvm != controller).findFirst().orElseThrow();
    StopMesh request = new StopMesh(FEEDS, Ranks.none(), "migration", Duration.ofSeconds(5), false);
    Supplier<Future<MeshState>> stop =
        () ->
            controller.request(Addresses.controller(FEEDS), Action.STOP, request, MeshState.class);
    faults.partition(away.member.machine, Network.Block.DROP, Duration.ofMinutes(5));

    assertThat(world.await(stop.get()).cause())
        .hasMessageContaining("had not confirmed the stop on " + away);
    assertThat(check.serving(FEEDS)).isNotEmpty();

    world.run(Duration.ofSeconds(30));
    assertThat(world.await(stop.get()).succeeded()).isTrue();
    assertThat(check.instances(FEEDS)).noneMatch(OfferedActor::mayWork);
  }

  @Test
  void ranksSpreadInBatchesWhileTheApplicationScales() {
    application.version.put(FEEDS, 128);
    start(3);
    check.expectGraceful();
    int before = check.instances(FEEDS).size();
    start(7);
    List<OfferedActor> moved = check.instances(FEEDS).stream().skip(before).toList();
    assertThat(moved).hasSizeBetween(128 - 3 * 13, 128 - 3 * 12);

    world.await(
        Future.join(application.up().stream().limit(8).map(application::shutDown).toList()));
    check.awaitConvergence();
    check.requireRest();
    assertThat(application.up()).map(jvm -> check.servedBy(jvm, FEEDS)).containsExactly(64L, 64L);
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 2"})
  void singletonMovesToTheYoungestJvm(boolean surge, int moves) {
    IntStream.range(0, 5).forEach(next -> start(1));
    check.expectGraceful();
    application.replace(application.up(), surge);
    assertThat(check.instances(BILLING)).hasSize(1 + moves);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void controllerIsNotHandedToAJvmThatIsLeavingToo(int index) {
    start(1);
    start(5);
    ApplicationJvm first = application.controllerOf(BILLING);
    ApplicationJvm staying = application.up().get(index);
    List<ApplicationJvm> slow =
        application.up().stream().filter(jvm -> jvm != first && jvm != staying).toList();
    check.serving(FEEDS).stream()
        .filter(actor -> slow.contains(actor.owner))
        .forEach(actor -> actor.occupy(Duration.ofSeconds(8)));
    singleton().occupy(Duration.ofSeconds(2));

    Future<Void> left = application.shutDown(first);
    world.await("the first stop", () -> check.servedBy(first, FEEDS) == 0);
    slow.forEach(application::shutDown);
    world.await(left);

    assertThat(List.of(BILLING, FEEDS))
        .allSatisfy(
            mesh ->
                assertThat(world.network.listeners(Addresses.controller(mesh)))
                    .containsExactly(staying.member));
  }

  @Test
  void successorThatDoesNotAnswerHardlyDelaysAShutdown() {
    start(3);
    new Requests(world.network).drop(withAction(Action.TAKE_OVER));

    Future<Void> left = application.shutDown(application.controllerOf(BILLING));
    world.run(Duration.ofSeconds(5));

    assertThat(left.succeeded()).isTrue();
    check.awaitConvergence();
  }

  @Test
  void gracefulHandoverTakesOnlyRoundTrips() {
    world.network.latencyMillis = 1;
    start(1);
    start(2);
    OfferedActor old = singleton();
    application.shutDown(old.owner);
    assertThat(awaitSuccessor(old)).isLessThan(40);
  }

  @Test
  void powerLossIsRecoveredWithoutBackOff() {
    start(1);
    for (int round = 0; round < 3; round++) {
      start(3 - application.up().size());
      OfferedActor old = singleton();
      application.powerOff(old.owner);
      assertThat(awaitSuccessor(old)).isLessThan(22_000);
    }
  }

  @Test
  void asksWaitForARankThatIsStoppingForLackOfQuorum() {
    start(1);
    start(2);
    OfferedActor old = singleton();
    old.occupy(Duration.ofMinutes(1));
    faults.partition(old.owner.member.machine, Network.Block.DROP, Duration.ofMinutes(1));
    world.await("the fence", () -> !old.mayWork());
    world.run(Duration.ofSeconds(3));

    FindRanks query = new FindRanks(BILLING, Ranks.of(0), 0L, "", Duration.ZERO);
    FoundRanks found =
        world
            .await(
                old.owner
                    .transport(0)
                    .ask(
                        Addresses.controller(BILLING),
                        Action.FIND_RANKS,
                        query,
                        FoundRanks.class,
                        Duration.ofSeconds(1)))
            .result();

    assertThat(old.isLive()).isTrue();
    assertThat(found.coming()).isEqualTo(Ranks.of(0));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void fencingTokenRisesAfterTheMajorityThatKnewItIsLost(int index) {
    start(1);
    start(2);
    ApplicationJvm survivor = application.up().get(index);
    faults.partition(survivor.member.machine, Network.Block.DROP, Duration.ofMinutes(2));
    world.run(Duration.ofSeconds(30));
    application.shutDown(singleton().owner);
    world.run(Duration.ofSeconds(10));
    OfferedActor unseen = singleton();

    application.up().stream().filter(jvm -> jvm != survivor).forEach(application::powerOff);
    awaitSuccessor(unseen);

    assertThat(singleton().spawn.fencingToken()).isGreaterThan(unseen.spawn.fencingToken());
  }

  @Test
  void lateSpawnDoesNotReplaceAMeshWhoseRegistryEntryWasLost() {
    start(1);
    start(2);
    OfferedActor running = singleton();
    ApplicationJvm late = application.up().get(2);
    Table<MeshRecord> registry = late.member.side.meshes;

    Future<?> spawn = late.spawnSingleton(BILLING);
    world.await(
        "the answer",
        () -> {
          registry
              .get(BILLING)
              .filter(entry -> entry.epoch() == running.spawn.epoch())
              .ifPresent(registry::remove);
          return spawn.isComplete();
        });
    world.run(Duration.ofMinutes(2));

    assertThat(spawn.cause()).hasMessageContaining("another JVM has spawned");
    assertThat(check.serving(BILLING)).containsExactly(running);
  }

  @Test
  void blockedEventLoopMovesNothing() {
    start(3);
    OfferedActor old = singleton();
    old.owner.jvm.block(Duration.ofMinutes(2));
    world.run(Duration.ofMinutes(3));
    assertThat(check.serving(BILLING)).containsExactly(old);
  }

  @Test
  void stuckSingletonHasNoSuccessorUntilItIsReleased() {
    start(3);
    OfferedActor old = singleton();
    old.occupy(Duration.ofMinutes(2));
    Future<?> drain = application.drain(old.owner);
    assertThat(awaitSuccessor(old)).isGreaterThanOrEqualTo(120_000);
    assertThat(drain.cause()).hasMessageContaining("did not complete in time");
  }

  @Test
  void countChangesOnceAllOffersAgree() {
    start(2);
    List<ApplicationJvm> old = application.up();
    application.version.put(FEEDS, 20);
    application.replace(old.subList(0, 1), true);
    world.run(Duration.ofSeconds(30));
    assertThat(check.serving(FEEDS)).hasSize(12);

    application.replace(old.subList(1, 2), true);
    check.awaitConvergence();
    assertThat(check.serving(FEEDS)).hasSize(20);
  }

  @Test
  void meshThatNobodyOffersStopsAndReturnsWithAnOffer() {
    start(2);
    application.version.remove(BILLING);
    application.replace(application.up(), true);
    check.awaitConvergence();
    assertThat(check.serving(BILLING)).isEmpty();

    application.version.put(BILLING, 1);
    start(1);
    assertThat(singleton().owner).isSameAs(application.up().get(2));
  }

  @Test
  void ranksLeaveAJvmOnWhichNoStartSucceeds() {
    start(1);
    ApplicationJvm broken = application.launch();
    broken.failsStarts = true;
    world.run(Duration.ofSeconds(30));
    assertThat(check.serving(FEEDS)).hasSize(12);
    assertThat(check.instances(FEEDS)).filteredOn(OfferedActor::wasMoved).hasSize(2);

    broken.failsStarts = false;
    check.awaitConvergence();
  }

  @Test
  void jvmIsNotAvoidedForAStartThatNeverReachedIt() {
    start(1);
    ApplicationJvm added = application.launch();
    Runnable deliver =
        new Requests(world.network)
            .drop(
                withAction(Action.SPAWN_ACTORS)
                    .and(Requests.to(Addresses.proc(added.member.localNode()))));
    world.await(
        "a failed start",
        () -> world.network.events(FEEDS).stream().anyMatch(MeshEvent::isFailure));

    deliver.run();
    check.awaitConvergence();

    assertThat(check.servedBy(added, FEEDS)).isEqualTo(6);
  }

  @Test
  void returnedJvmGetsItsRanksBackAlthoughAnotherRepeatsAnOldStop() {
    start(1);
    start(2);
    List<OfferedActor> before = check.serving(FEEDS);
    ApplicationJvm away = application.up().get(2);
    // In each round, the first JVM reports the ranks that have left it before this one answers.
    new Requests(world.network)
        .answer(
            pollsOf(FEEDS).and(Requests.to(Addresses.proc(away.member.localNode()))),
            poll -> away.jvm.delay(Duration.ofMillis(50)).compose(due -> poll.handle()));

    faults.delayAgreement(Duration.ofSeconds(4));
    faults.partition(away.member.machine, Network.Block.REJECT, Duration.ofSeconds(3));
    world.await(
        "its loss", () -> world.network.events(FEEDS).stream().anyMatch(MeshEvent::isFailure));
    world.run(Duration.ofSeconds(30));

    assertThat(
            world
                .await(application.command(FEEDS, Action.GET_STATE, new MeshQuery(FEEDS)))
                .result()
                .byRank()
                .values())
        .containsOnly(Status.RUNNING);
    assertThat(check.serving(FEEDS)).isEqualTo(before);
  }

  @Test
  void startsThatFailEverywhereAreRetriedWithBackOff() {
    start(3);
    application.up().forEach(jvm -> jvm.failsStarts = true);
    OfferedActor old = singleton();
    fail(old);
    world.run(Duration.ofMinutes(5));
    assertThat(check.instances(BILLING)).hasSizeBetween(5, 15);

    old.owner.failsStarts = false;
    awaitSuccessor(old);
  }

  @Test
  void stoppedMeshStaysStoppedThroughAFailoverUntilItIsOfferedAgain() {
    start(3);
    assertThat(world.await(application.stop(FEEDS)).result().status()).isEqualTo(Status.STOPPED);
    application.powerOff(application.controllerOf(FEEDS));
    world.run(Duration.ofMinutes(3));
    assertThat(check.serving(FEEDS)).isEmpty();

    application.up().get(0).offer(FEEDS, 12);
    check.awaitConvergence();
    assertThat(check.serving(FEEDS)).hasSize(12);
  }

  @Test
  void restartKeepsTheRankOnItsJvm() {
    start(1);
    start(1);
    OfferedActor old = singleton();
    assertThat(world.await(application.restart(BILLING)).cause()).isNull();
    assertThat(singleton()).isNotSameAs(old);
    assertThat(singleton().owner).isSameAs(old.owner);
  }

  @Test
  void drainedJvmStaysEmptyUntilItIsRebalanced() {
    start(2);
    ApplicationJvm jvm = singleton().owner;
    assertThat(world.await(application.drain(jvm)).cause()).isNull();
    check.requireRest();
    assertThat(check.servedBy(jvm, FEEDS) + check.servedBy(jvm, BILLING)).isZero();

    application.rebalance(jvm);
    check.awaitConvergence();
  }

  @Test
  void drainOfTheOnlyJvmFailsAndStopsNothing() {
    start(1);
    assertThat(world.await(application.drain(singleton().owner)).cause())
        .hasMessageContaining("no other JVM offers it");
    check.requireRest();
  }

  @Test
  void scaleRollAndAnotherKindAreRefusedWithTheRemedy() {
    start(1);
    ScaleMesh scale = new ScaleMesh(FEEDS, Optional.empty(), 3, "a test", null);
    assertThat(world.await(application.command(FEEDS, Action.SCALE, scale)).cause())
        .hasMessageContaining("Mesh.spread");
    assertThat(
            world
                .await(application.command(FEEDS, Action.ROLL, new RollMesh.Builder(FEEDS).build()))
                .cause())
        .hasMessageContaining("update the application's JVMs");

    application.version.clear();
    start(1);
    assertThat(world.await(application.up().get(1).offer(BILLING, 4)).cause())
        .hasMessageContaining("is taken by a singleton mesh");
    check.requireRest();
  }

  @Test
  void supervisedVerticleNeedsNoOtherNode() {
    start(3);
    ApplicationJvm jvm = application.up().get(0);
    world.await(jvm.supervise(ORDERS));
    OfferedActor first = check.serving(ORDERS).get(0);
    faults.partition(jvm.member.machine, Network.Block.DROP, Duration.ofMinutes(3));
    fail(first);
    assertThat(awaitSuccessor(first)).isLessThan(100);

    faults.freeze(jvm.jvm, Duration.ofMinutes(2));
    world.run(Duration.ofMinutes(5));
    assertThat(check.instances(ORDERS)).map(OfferedActor::isServing).containsExactly(false, true);
    assertThat(world.network.events(ORDERS)).filteredOn(MeshEvent::isFailure).hasSize(1);

    application.delete(jvm);
    world.await(
        "the removal of its record",
        () -> application.up().get(0).member.side.meshes.get(ORDERS).isEmpty());
  }

  @Test
  void failedStartOfASupervisedVerticleIsRetried() {
    start(1);
    ApplicationJvm jvm = application.up().get(0);
    jvm.failsStarts = true;
    assertThat(world.await(jvm.supervise(ORDERS)).cause()).isNull();
    assertThat(check.instances(ORDERS).get(0).isLive()).isFalse();

    world.run(Duration.ofSeconds(10));
    jvm.failsStarts = false;
    awaitSuccessor(check.instances(ORDERS).get(0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void separatelyFormedClustersKeepOneSingletonAfterTheirMerge(boolean laterIsLarger) {
    application.hasNodeList = false;
    world.usesMulticast = true;
    List<Machine> machines = Stream.of("pod0", "pod1", "pod2").map(world::machine).toList();
    int first = laterIsLarger ? 1 : 2;
    faults.partition(machines.subList(0, first), Network.Block.DROP, Duration.ofSeconds(20));
    application.start(first);
    application.start(3 - first);
    world.run(Duration.ofSeconds(10));
    assertThat(check.serving(BILLING)).hasSize(2);

    world.run(Duration.ofMinutes(2));
    assertThat(check.serving(BILLING)).hasSize(1);
    check.awaitConvergence();
    check.requireRest();
  }

  /** After a stall, a JVM distrusts the departures of others for a minute. */
  @Test
  void jvmThatWasStalledResumesTheControllerThatItHasAbandoned() {
    start(1);
    ApplicationJvm jvm = singleton().owner;
    jvm.jvm.block(Duration.ofSeconds(7));
    world.run(Duration.ofSeconds(8));
    Table<MeshRecord> registry = jvm.member.side.meshes;
    MeshRecord current = registry.get(BILLING).orElseThrow();

    registry.put(
        Json.readLenient(
            MeshRecord.class, new JsonObject(Json.toText(current)).put("takeovers", 1)));
    world.await("its resignation", () -> controllersOf(BILLING).isEmpty());
    world.run(world.settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL));

    assertThat(controllersOf(BILLING)).containsExactly(jvm.member);
  }

  private List<Member> controllersOf(String mesh) {
    return world.network.listeners(Addresses.controller(mesh));
  }

  /** Nothing tells the restarted JVM from a first start, so the manual forbids such a list. */
  @ParameterizedTest
  @CsvSource({"false, 1", "true, 2"})
  void listFromBeforeARestartLetsAnIsolatedJvmFoundASecondCluster(boolean predates, int clusters) {
    start(1);
    world.run(Duration.ofMinutes(1));
    start(2);
    world.run(Duration.ofSeconds(20));
    ApplicationJvm first = application.up().get(0);
    faults.separate(List.of(first.member.machine), Network.Block.DROP);
    application.listLag = () -> Duration.ofMinutes(1);
    application.listMayPredateRestart = predates;
    application.version.clear();

    application.restartAtOnce(first);
    world.run(Duration.ofSeconds(10));

    assertThat(
            application.up().stream().flatMap(jvm -> jvm.quorum().clusterIds().stream()).distinct())
        .hasSize(clusters);
  }

  @Test
  void laggingListForgetsNoNewVoterWhoseClockIsBehind() {
    application.clockSkew = Optional.of(Duration.ZERO);
    application.listLag = () -> Duration.ofSeconds(100);
    start(1);
    ApplicationJvm first = singleton().owner;
    // Clocks without a skew begin in 1970.
    application.clockSkew = Optional.empty();
    application.listLag = () -> Duration.ZERO;
    start(2);

    faults.separate(List.of(first.member.machine), Network.Block.DROP);
    world.run(Duration.ofMinutes(3));

    assertThat(first.tenure()).isZero();
    assertThat(check.serving(BILLING)).hasSize(1);
  }

  @Test
  void rankWhoseReportsWereLostIsFoundOnceItsStartIsAcknowledged() {
    start(3);
    ApplicationJvm added = application.launch();
    world.run(Duration.ofMillis(500));
    faults.partitionOneWay(added.member.machine, true, Duration.ofSeconds(13));
    world.await("a rank on it", () -> check.servedBy(added, FEEDS) > 0);
    OfferedActor moved =
        check.serving(FEEDS).stream().filter(one -> one.owner == added).findFirst().orElseThrow();
    world.run(faults.remaining().plusSeconds(7));

    FindRanks query = new FindRanks(FEEDS, Ranks.of(moved.rank), 0L, "", Duration.ZERO);
    Future<FoundRanks> found =
        added.request(Addresses.controller(FEEDS), Action.FIND_RANKS, query, FoundRanks.class);

    assertThat(check.isAnswered(query, world.await(found).result())).isTrue();
  }

  @Test
  void meshWhoseJvmHasPassedThroughAClusterWithoutQuorumContinuesInTheNext() {
    application.hasNodeList = false;
    world.usesMulticast = true;
    List<Machine> machines = application.nextNames(4).stream().map(world::machine).toList();
    faults.separate(machines.subList(0, 1), Network.Block.DROP);
    faults.separate(machines.subList(1, 3), Network.Block.DROP);
    for (int count = 0; count < machines.size(); count++) {
      application.start(1);
      world.run(Duration.ofSeconds(2));
    }
    ApplicationJvm last = application.up().get(3);
    application.delete(application.up().get(1));
    world.run(Duration.ofMinutes(1));
    faults.connect(machines.subList(2, 4));
    world.await("its change of cluster", () -> last.tenure() == 0);
    world.run(Duration.ofSeconds(2));

    world.network.heal();
    new ApplicationFaults(application, world.timeline).recover();

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  /** An application's own Hazelcast merges the registry without regard to epochs. */
  @Test
  void entryOfAReplacedMeshDoesNotStopItsSuccessor() {
    start(2);
    OfferedActor running = singleton();
    Table<MeshRecord> registry = running.owner.member.side.meshes;
    MeshRecord current = registry.get(BILLING).orElseThrow();
    MeshRecord replaced =
        Json.readLenient(
            MeshRecord.class,
            new JsonObject(Json.toText(current)).put("epoch", current.epoch() - 1));

    registry.remove(current);
    running.owner.jvm.execute(() -> running.owner.storage().meshes().put(replaced));
    world.await(
        "the earlier entry", () -> registry.get(BILLING).orElse(current).epoch() < current.epoch());
    world.run(Duration.ofMinutes(1));

    assertThat(check.serving(BILLING)).containsExactly(running);
    assertThat(registry.get(BILLING)).map(MeshRecord::epoch).contains(current.epoch());
  }

  @Test
  void lateAnswersToANewControllerDelayAFailoverOnlyUntilTheyArrive() {
    start(1);
    start(2);
    faults.delayReplies(Action.GET_OFFER, Duration.ofSeconds(1));
    OfferedActor old = singleton();
    application.powerOff(old.owner);
    assertThat(awaitSuccessor(old)).isLessThan(22_000);
  }
}
