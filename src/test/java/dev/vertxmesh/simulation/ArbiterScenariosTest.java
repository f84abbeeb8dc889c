package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.StoredStop;
import dev.vertxmesh.simulation.SimulatedArbiter.Fault;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An application with an arbiter. Each start is checked for a second instance and its token. */
@Tag("computing")
class ArbiterScenariosTest extends Scenario {

  private final Application shop = new Application(world);

  enum Loss {
    POWER,
    FREEZE,
    NETWORK
  }

  private void useArbiter(boolean used, String name) {
    shop.hasArbiter = used;
    shop.name = name;
  }

  private void start(int jvms) {
    useArbiter(true, "shop");
    shop.hasNodeList = false;
    shop.clockSkew = Optional.of(ofSeconds(30));
    shop.start(jvms);
    shop.check.awaitConvergence();
  }

  private OfferedActor singleton() {
    List<OfferedActor> serving = shop.check.serving(shop.billing);
    assertThat(serving).hasSize(1);
    return serving.get(0);
  }

  /** Waits until the singleton serves in another JVM, and returns the milliseconds that took. */
  private long takeoverFrom(List<ApplicationJvm> lost) {
    long begin = world.timeline.now();
    world.await(
        "the takeover",
        () -> shop.check.serving(shop.billing).stream().anyMatch(one -> !lost.contains(one.owner)));
    return world.timeline.now() - begin;
  }

  private List<ApplicationJvm> holderFirst() {
    return Stream.concat(Stream.of(singleton().owner), shop.up().stream()).distinct().toList();
  }

  private void cutOff(List<ApplicationJvm> jvms) {
    faults.partition(
        jvms.stream().map(jvm -> jvm.member.machine).toList(), Network.Block.DROP, ofMinutes(1));
  }

  private void loseArbiter(ApplicationJvm jvm) {
    world.timeline.after(ofMinutes(1), shop.arbiter.fail(Fault.SILENT, jvm.pod::equals, 1));
  }

  private void recover() {
    world.run(ofMinutes(1));
    shop.check.awaitConvergence();
  }

  @ParameterizedTest
  @CsvSource({"2,1,POWER", "2,1,FREEZE", "2,1,NETWORK", "3,2,POWER", "3,1,FREEZE", "5,4,NETWORK"})
  void anySurvivorTakesOver(int jvms, int losses, Loss loss) {
    start(jvms);
    List<ApplicationJvm> lost = holderFirst().subList(0, losses);

    switch (loss) {
      case POWER -> lost.forEach(shop::powerOff);
      case FREEZE -> lost.forEach(one -> faults.freeze(one.jvm, ofMinutes(1)));
      case NETWORK -> {
        cutOff(lost);
        lost.forEach(this::loseArbiter);
      }
    }

    assertThat(takeoverFrom(lost)).isBetween(15_000L, 20_000L);
    recover();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shutdownAndProvedCrashNeedNoTimeout(boolean clustered) {
    shop.isClustered = clustered;
    shop.arbiter.provesDeath = true;
    start(3);

    ApplicationJvm first = singleton().owner;
    shop.shutDown(first);
    // A standby reads the record once a second.
    assertThat(takeoverFrom(List.of(first))).isLessThan(clustered ? 1_000 : 1_500);
    shop.check.awaitConvergence();

    ApplicationJvm second = singleton().owner;
    second.kill();
    assertThat(takeoverFrom(List.of(second))).isLessThan(3_000);
  }

  private void stopBoth() {
    for (String name : List.of(shop.billing, shop.feeds)) {
      StopMesh stop = new StopMesh(name, Ranks.none(), "a migration", ofSeconds(30), false);
      command(name, Action.STOP, stop);
      shop.check.stopped.add(name);
    }
  }

  private void resumeBoth() {
    for (String name : List.of(shop.billing, shop.feeds)) {
      shop.check.stopped.remove(name);
      command(name, Action.RESTART, new RestartRanks(name, Ranks.none(), "done", ofSeconds(30)));
    }
    shop.check.awaitConvergence();
  }

  private void command(String name, Action action, Object body) {
    Future<MeshState> done =
        active().request(Addresses.controller(name), action, body, MeshState.class);
    world.await(done);
    assertThat(done.cause()).isNull();
  }

  private ApplicationJvm active() {
    return shop.up().stream().filter(jvm -> jvm.tenure() > 0).findFirst().orElseThrow();
  }

  /** Lets another JVM take over, and returns the earlier one as its standby. */
  private ApplicationJvm replaceActive() {
    ApplicationJvm earlier = active();
    cutOff(List.of(earlier));
    loseArbiter(earlier);
    world.run(ofSeconds(50));
    assertThat(active()).isNotSameAs(earlier);
    return earlier;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void stopOutlastsEveryJvm(boolean clustered) {
    shop.isClustered = clustered;
    start(3);
    stopBoth();

    world.await(shop.shutDown(active()));
    world.run(ofMinutes(1));
    shop.powerOff(active());
    world.run(ofMinutes(1));
    world.await(shop.shutDown(active()));
    shop.version.put(shop.feeds, 20);
    shop.launch();
    world.run(ofMinutes(1));
    assertThat(shop.check.serving(shop.billing)).isEmpty();
    assertThat(shop.check.serving(shop.feeds)).isEmpty();

    resumeBoth();
    world.await(shop.shutDown(active()));
    shop.start(1);
    shop.check.awaitConvergence();
    assertThat(shop.check.serving(shop.feeds)).hasSize(20);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void jvmWithAnOutdatedRecordFollowsTheStopAndTheResumptionThatItHasMissed(boolean resumes) {
    shop.isClustered = false;
    start(2);
    if (resumes) {
      stopBoth();
    }
    ApplicationJvm earlier = replaceActive();
    if (resumes) {
      resumeBoth();
    } else {
      stopBoth();
    }

    world.await(shop.shutDown(active()));
    world.run(ofMinutes(2));

    assertThat(active()).isSameAs(earlier);
    assertThat(shop.check.serving(shop.billing)).hasSize(resumes ? 1 : 0);
    assertThat(shop.check.serving(shop.feeds)).hasSize(resumes ? 12 : 0);
  }

  @Test
  void stopReachesTheOtherSideOfAPartition() {
    start(2);
    cutOff(holderFirst().subList(1, 2));
    world.run(ofSeconds(40));
    stopBoth();

    ApplicationJvm first = active();
    world.await(shop.shutDown(first));
    world.run(ofMinutes(2));

    assertThat(active()).isNotSameAs(first);
    assertThat(shop.check.serving(shop.billing)).isEmpty();
    resumeBoth();
  }

  @Test
  void stopOfSomeRanksReachesTheStandby() {
    shop.isClustered = false;
    start(2);
    command(
        shop.feeds,
        Action.STOP,
        new StopMesh(shop.feeds, Ranks.of(3), "bad", ofSeconds(30), false));

    world.await(shop.shutDown(active()));
    world.run(ofMinutes(1));

    assertThat(shop.check.serving(shop.feeds)).hasSize(11).noneMatch(one -> one.rank == 3);
  }

  @Test
  void stopOfANameThatNobodyOffersExpires() {
    start(1);
    stopBoth();
    world.await(shop.shutDown(active()));
    shop.version.remove(shop.feeds);
    shop.launch().jvm.wallOrigin += Duration.ofDays(9).toMillis();

    world.run(ofMinutes(15));

    assertThat(active().quorum().durableEntries().orElseThrow().known())
        .containsKey(StoredStop.key(shop.billing))
        .doesNotContainKey(StoredStop.key(shop.feeds));
  }

  @Test
  void onlyReplicaReturnsAtOnceAfterAShutdownAndLaterAfterAKill() {
    start(1);
    List<ApplicationJvm> first = shop.up();
    world.await(shop.shutDown(first.get(0)));
    ApplicationJvm second = shop.launch();
    assertThat(takeoverFrom(first)).isLessThan(1_000);

    shop.restartAtOnce(second);
    assertThat(takeoverFrom(List.of(second))).isBetween(15_000L, 20_000L);
  }

  @Test
  void jvmThatLeavesWhileItIsCutOffDeletesNoName() {
    start(2);
    long epoch = shop.check.serving(shop.feeds).get(0).spawn.epoch();
    ApplicationJvm leaving = shop.controllerOf(shop.feeds);
    faults.partition(leaving.member.machine, Network.Block.REJECT, ofSeconds(5));
    world.run(ofSeconds(2));
    assertThat(leaving.quorum().unreachableHosts()).hasSize(1);

    shop.shutDown(leaving);
    recover();

    assertThat(shop.check.serving(shop.feeds))
        .map(actor -> actor.spawn.epoch())
        .containsOnly(epoch);
  }

  @Test
  void jvmThatLeavesWhileItIsCutOffYieldsToTheOther() {
    start(1);
    start(1);
    ApplicationJvm senior = singleton().owner;

    cutOff(List.of(senior));
    shop.shutDown(senior);

    assertThat(takeoverFrom(List.of(senior))).isLessThan(20_000);
  }

  @Test
  void tokensRiseAlthoughAllJvmsRestartWithOtherClocks() {
    start(2);
    shop.clockSkew = Optional.of(Duration.ofHours(1));
    for (int restart = 0; restart < 4; restart++) {
      long before = singleton().spawn.fencingToken();
      shop.up().forEach(shop::powerOff);
      shop.start(2);
      shop.check.awaitConvergence();
      assertThat(singleton().spawn.fencingToken()).isGreaterThan(before);
    }
  }

  @Test
  void largerGroupStaysAndAnEqualOneYieldsToTheEarliestMember() {
    start(3);
    ApplicationJvm holder = singleton().owner;
    cutOff(List.of(holder));
    assertThat(takeoverFrom(List.of(holder))).isLessThan(21_000);
    world.run(ofSeconds(10));
    assertThat(holder.quorum().reason()).contains("standby");
    recover();

    world.await(
        shop.shutDown(shop.up().stream().filter(jvm -> jvm != holder).findAny().orElseThrow()));
    faults.partitionOneWay(holder.member.machine, true, ofMinutes(1));
    world.run(ofSeconds(30));
    assertThat(holder.tenure()).isZero();
    assertThat(shop.check.serving(shop.feeds)).hasSize(12);
    recover();
  }

  @Test
  void crashLoopCostsTheMemberNothingAndANewJvmCanStillTakeAHandover() {
    start(1);
    ApplicationJvm old = singleton().owner;
    Optional<String> roster = old.quorum().roster();
    ApplicationJvm added = shop.launch();
    for (int crash = 0; crash < 4; crash++) {
      world.run(ofSeconds(8));
      added = shop.restartAtOnce(added);
    }
    assertThat(old.quorum().roster()).isEqualTo(roster);

    world.await(
        old.request(
            Addresses.controller(shop.feeds),
            Action.STOP,
            new StopMesh(shop.feeds, Ranks.none(), "a stop", ofSeconds(5), false),
            Object.class));
    world.run(ofSeconds(5));
    shop.shutDown(old);
    assertThat(takeoverFrom(List.of(old))).isLessThan(1_000);
    world.run(ofSeconds(20));
    assertThat(shop.check.serving(shop.feeds)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"SILENT", "READ_ONLY", "WRITING_LATE"})
  void shortOutageStopsNothingAndALongOneEndsUnaided(Fault fault) {
    start(2);
    OfferedActor before = singleton();
    shop.arbiter.fail(fault, ofSeconds(5));
    world.run(ofMinutes(1));
    assertThat(singleton()).isSameAs(before);

    shop.arbiter.fail(fault, ofMinutes(1));
    world.run(ofMinutes(1));
    assertThat(singletons()).doesNotContain(before);
    assertThat(takeoverFrom(List.of())).isLessThan(25_000);
  }

  private List<OfferedActor> singletons() {
    return shop.check.serving(shop.billing);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void membersRepairTheRecordWithoutAnInterruption(boolean clustered) {
    shop.isClustered = clustered;
    start(3);
    OfferedActor before = singleton();

    shop.arbiter.delete();
    world.run(ofSeconds(30));
    shop.arbiter.restore(shop.arbiter.backups.get(0));
    world.run(ofSeconds(30));

    assertThat(singleton()).isSameAs(before);
  }

  @Test
  void newJvmWaitsForAHolderThatTheDeletedRecordHasForgotten() {
    shop.isClustered = false;
    start(1);
    ApplicationJvm holder = singleton().owner;
    loseArbiter(holder);
    shop.arbiter.delete();
    shop.launch();

    assertThat(takeoverFrom(List.of(holder))).isBetween(18_000L, 21_000L);
  }

  @Test
  void thawedJvmDistrustsABackupInWhichItIsStillTheHolder() {
    shop.isClustered = false;
    start(2);
    ApplicationJvm first = singleton().owner;
    faults.freeze(first.jvm, ofSeconds(30));
    world.run(ofSeconds(1));
    Versioned backup = shop.arbiter.backups.get(shop.arbiter.backups.size() - 1);
    world.run(ofSeconds(28));
    ApplicationJvm second = shop.up().stream().filter(jvm -> jvm != first).findAny().orElseThrow();
    loseArbiter(second);
    shop.arbiter.restore(backup);

    world.run(ofSeconds(10));
    assertThat(singleton().owner).isSameAs(second);
    recover();
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void silenceOnAReplicaDoesNotCount(boolean clustered, boolean pooled) {
    shop.isClustered = clustered;
    shop.arbiter.isPooled = pooled;
    start(2);
    ApplicationJvm holder = singleton().owner;
    shop.arbiter.addReplica(ofMinutes(5), pod -> !pod.equals(holder.pod));
    world.run(ofSeconds(40));

    loseArbiter(holder);
    shop.arbiter.failOver(ofSeconds(5));

    assertThat(takeoverFrom(List.of(holder))).isBetween(23_000L, 27_000L);
    recover();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void silenceBeforeAFailoverDoesNotCount(boolean clustered) {
    shop.isClustered = clustered;
    start(2);
    ApplicationJvm holder = singleton().owner;
    Runnable end = shop.arbiter.fail(Fault.REFUSING, holder.pod::equals, 1);
    world.run(ofSeconds(11));
    shop.arbiter.addReplica(ofMinutes(5), any -> false);
    end.run();
    int written = shop.arbiter.backups.size();
    while (shop.arbiter.backups.stream().skip(written).noneMatch(isWrittenBy(holder))) {
      world.run(Duration.ofMillis(1));
    }

    loseArbiter(holder);
    shop.arbiter.failOver(ofSeconds(1));

    assertThat(takeoverFrom(List.of(holder))).isBetween(19_000L, 23_000L);
    recover();
  }

  private static Predicate<Versioned> isWrittenBy(ApplicationJvm jvm) {
    return state -> state.text().contains("\"writer\":\"" + jvm + "\"");
  }

  @Test
  void vacancyOnAReplicaIsNotTrustedAfterItsPromotion() {
    shop.isClustered = false;
    start(1);
    world.await(shop.shutDown(singleton().owner));
    shop.arbiter.addReplica(ofMinutes(5), "pod2"::equals);
    shop.start(1);
    ApplicationJvm holder = shop.up().get(0);
    shop.launch();
    world.run(ofSeconds(5));

    loseArbiter(holder);
    shop.arbiter.failOver(ofSeconds(1));

    assertThat(takeoverFrom(List.of(holder))).isBetween(19_000L, 23_000L);
    recover();
  }

  private void failStartsOf(OfferedActor actor) {
    actor.owner.failsStarts = true;
    actor.owner.jvm.execute(() -> actor.fail(DetectedBy.ESCAPE));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 8})
  void standbyTakesOverFromAJvmThatKeepsFailingOnceItsOtherVerticlesHaveStopped(int stopSeconds) {
    shop.isClustered = false;
    start(2);
    ApplicationJvm failing = singleton().owner;
    OfferedActor slow = shop.check.serving(shop.feeds).get(0);
    slow.stopMethod = Optional.of(() -> failing.jvm.delay(ofSeconds(stopSeconds)));
    failStartsOf(singleton());

    assertThat(takeoverFrom(List.of(failing))).isLessThan(25_000);
    assertThat(slow.released().isComplete()).isTrue();
    OfferedActor successor = singleton();
    recover();
    assertThat(singleton()).isSameAs(successor);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void verticleThatFailsEverywhereTriesEachJvmOnce(int jvms) {
    shop.isClustered = false;
    start(jvms);
    shop.up().forEach(jvm -> jvm.failsStarts = true);
    failStartsOf(singleton());
    world.run(ofMinutes(15));

    assertThat(shop.check.instances(shop.billing).stream().map(one -> one.owner).distinct())
        .hasSize(jvms);
    assertThat(shop.active()).singleElement().matches(jvm -> jvm.tenure() == 1);
    assertThat(shop.check.instances(shop.billing)).allMatch(one -> one.spawn.tenure().get() == 1);
  }

  @ParameterizedTest
  @CsvSource({"1,''", "3,''", "2,shop"})
  void rollsToAnArbiterAndBack(int jvms, String formerName) {
    useArbiter(false, formerName);
    shop.start(jvms);
    shop.check.awaitConvergence();
    for (int round = 0; round < 2; round++) {
      useArbiter(true, "shop");
      shop.replace(shop.up(), true);
      shop.check.awaitConvergence();
      world.run(ofSeconds(25));
      assertThat(shop.up()).allMatch(jvm -> jvm.quorum().tokenCeiling().isPresent());

      useArbiter(false, formerName);
      shop.replace(shop.up(), true);
      shop.check.awaitConvergence();
    }
  }

  @Test
  void onlyJvmHandsOverToTheFirstOfARollback() {
    start(1);
    world.run(ofSeconds(30));
    OfferedActor old = singleton();
    useArbiter(false, "");
    shop.launch();
    world.run(ofMillis(100));

    world.await(shop.shutDown(old.owner));

    assertThat(singleton().spawn.epoch()).isEqualTo(old.spawn.epoch());
  }

  @Test
  void lossInTheBeginningOfARollbackCostsOnlyOneWait() {
    start(2);
    world.run(ofSeconds(30));
    ApplicationJvm lost = singleton().owner;

    shop.delete(lost);
    useArbiter(false, "");
    shop.launch();

    assertThat(takeoverFrom(List.of(lost))).isLessThan(25_000);
  }

  @Test
  void firstJvmOfARollbackFoundsNoClusterOfItsOwn() {
    start(2);
    world.run(ofSeconds(30));
    useArbiter(false, "");

    ApplicationJvm first = shop.launch();
    world.await("its quorum", () -> first.tenure() > 0);

    assertThat(first.quorum().clusterIds())
        .containsAnyElementsOf(singleton().owner.quorum().clusterIds());
  }

  @Test
  void listOfNodesRestoresAMajorityThatIsLostOnTheWayBack() {
    useArbiter(true, "shop");
    shop.start(1);
    world.run(ofSeconds(30));
    useArbiter(false, "");
    shop.start(2);
    world.run(ofSeconds(30));

    shop.up().stream().filter(jvm -> !jvm.hasArbiter()).forEach(shop::powerOff);
    world.run(ofMinutes(2));

    assertThat(singleton().owner.quorum().tokenCeiling()).isPresent();
  }

  @Test
  void firstStartWithListedMembersTakesNoLongerAndEndsItsVote() {
    useArbiter(true, "shop");
    shop.hasNodeList = false;
    shop.listsMembersBesideArbiter = true;
    List<ApplicationJvm> jvms = List.of(shop.launch(), shop.launch());

    world.await("the singleton", () -> !shop.check.serving(shop.billing).isEmpty());
    world.run(ofSeconds(1));

    assertThat(world.timeline.now()).isLessThan(21_000);
    assertThat(jvms).allMatch(jvm -> jvm.quorum().applicationRule().get().voting().isEmpty());
    shop.check.awaitConvergence();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void recordThatHasBeenUsedWaitsForNoListedMember(boolean wasListed) {
    shop.listsMembersBesideArbiter = wasListed;
    start(2);
    shop.up().forEach(ApplicationJvm::kill);
    shop.listsMembersBesideArbiter = true;

    ApplicationJvm only = shop.launch();
    world.run(ofSeconds(45));

    assertThat(singleton().owner).isSameAs(only);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void listOfNodesHoldsBackTheFirstJvmOfARolloutWhileItIsCutOff(boolean isOwnList) {
    shop.hasNodeList = isOwnList;
    shop.listsMembersBesideArbiter = true;
    shop.start(2);
    shop.check.awaitConvergence();
    useArbiter(true, "shop");
    faults.partition(world.machine(shop.nextName()), Network.Block.DROP, ofMinutes(1));
    ApplicationJvm added = shop.launch();
    world.run(ofSeconds(50));

    assertThat(added.tenure()).isZero();
    recover();
    assertThat(added.tenure()).isPositive();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void bothRulesHoldInTheMiddleOfARollout(boolean back) {
    shop.hasNodeList = false;
    for (boolean used : List.of(back, !back)) {
      useArbiter(used, used ? "shop" : "");
      shop.start(used ? 1 : 2);
      shop.check.awaitConvergence();
    }
    ApplicationJvm member =
        shop.up().stream().filter(ApplicationJvm::hasArbiter).findAny().orElseThrow();
    assertThat(member.tenure()).isEqualTo(1);

    for (Runnable fault :
        List.<Runnable>of(() -> cutOff(List.of(member)), () -> loseArbiter(member))) {
      fault.run();
      world.run(ofSeconds(50));
      assertThat(member.tenure()).isZero();
      assertThat(singleton().owner).isNotSameAs(member);
      recover();
    }
  }
}
