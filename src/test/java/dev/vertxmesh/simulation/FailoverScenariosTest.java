package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.simulation.Network.Block;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lost, frozen and partitioned hosts. */
@Tag("computing")
class FailoverScenariosTest extends Scenario {

  private static final Duration FAST_FAILOVER = ofSeconds(30);

  /** Spawns a singleton whose controllers run on its own host, or on another. */
  private Instance deploySingleton(boolean besideControllers) {
    world.start("a", "b", "c");
    String controllers = besideControllers ? "a" : "b";
    world.spawn(controllers, Spec.pool(1).fastFailover());
    world.spawn(controllers, Spec.actors(SHOP));
    world.run(ofSeconds(30));
    assertThat(hostsOf(SHOP)).containsExactly("a");
    return instance(SHOP, 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void fastFailoverTakesAtMostThirtySeconds(boolean besideControllers) {
    Instance first = deploySingleton(besideControllers);

    faults.powerOff(first.proc.host);
    world.run(FAST_FAILOVER);

    assertThat(running(SHOP)).singleElement().matches(next -> next.token > first.token);
    poolConvergesOn(1, V1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void pauseOfTenSecondsCausesNoFailover(boolean besideControllers) {
    Instance first = deploySingleton(besideControllers);
    Host controller = world.controllerOf(SHOP);

    faults.freezeMachine(first.proc.host, ofSeconds(10));
    world.run(ofMinutes(3));

    assertThat(running(SHOP)).containsExactly(first);
    assertThat(world.controllerOf(SHOP)).isSameAs(controller);
  }

  @ParameterizedTest
  @EnumSource(names = {"DROP", "REJECT"})
  void singletonRunsOnceDuringAPartition(Block block) {
    Instance first = deploySingleton(true);

    faults.partition(first.machine(), block, ofMinutes(3));
    world.run(FAST_FAILOVER);

    assertThat(hostsOf(SHOP)).hasSize(1).doesNotContain("a");
    world.run(faults.remaining());
    poolConvergesOn(1, V1);
  }

  @Test
  void hostThatResumesInAPartitionRunsNoSecondSingleton() {
    Instance first = deploySingleton(true);

    faults.freezeMachine(first.proc.host, ofSeconds(40));
    faults.partition(first.machine(), Block.DROP, ofMinutes(3));
    world.run(ofSeconds(45));

    assertThat(hostsOf(SHOP)).hasSize(1).doesNotContain("a");
    world.run(faults.remaining());
    poolConvergesOn(1, V1);
  }

  @Test
  void rankThatHasMovedStaysWhenItsOldHostReturns() {
    Instance first = deploySingleton(false);
    faults.partition(first.machine(), Block.DROP, ofMinutes(1));
    world.run(FAST_FAILOVER);
    Instance moved = running(SHOP).get(0);

    world.run(faults.remaining().plusMinutes(1));

    assertThat(running(SHOP)).containsExactly(moved).doesNotContain(first);
  }

  @Test
  void hostThatWasOnlyPartitionedKeepsItsRanks() {
    deploy(Spec.pool(3));
    List<Instance> before = running(SHOP);

    faults.partition(world.machine("c"), Block.REJECT, ofSeconds(10));
    world.run(ofMinutes(1));

    poolConvergesOn(3, V1);
    assertThat(running(SHOP)).isEqualTo(before);
  }

  @Test
  void fencingTokensIncreaseAcrossFailovers() {
    deploy(Spec.pool(3));
    for (int takeover = 0; takeover < 3; takeover++) {
      Host controller = world.controllerOf(SHOP);
      FakeActor victim =
          world.actors().stream()
              .filter(one -> one.instance.proc.host != controller)
              .findFirst()
              .orElseThrow();
      int rank = victim.instance.rank;
      faults.fail(victim);
      world.await(
          "a restart", () -> world.instances.latest(SHOP, rank).orElseThrow() != victim.instance);
      // The controller has had no time to store anything about this restart.
      faults.powerOff(controller);
      world.instances.latest(SHOP, rank).ifPresent(latest -> faults.kill(latest.proc));
      world.run(ofMinutes(2));
      world.start(controller.machine.name);
      poolConvergesOn(3, V1);
    }

    for (int rank = 0; rank < 3; rank++) {
      assertThat(world.instances.of(SHOP, rank).map(actor -> actor.token).toList())
          .isSorted()
          .doesNotHaveDuplicates();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void pausedHostKeepsItsRankWithoutARestartPolicy(String controllers) {
    world.start("a", "b");
    world.spawn(controllers, Spec.pool(2).without("restart"));
    world.spawn(controllers, Spec.actors(SHOP).without("restart"));
    world.run(ofSeconds(30));
    List<Instance> before = running(SHOP);

    faults.freezeMachine(world.host(controllers), ofSeconds(30));
    world.run(ofMinutes(3));

    assertThat(running(SHOP)).isEqualTo(before);
    assertThat(state(POOL).running()).isEqualTo(Ranks.range(0, 2));
    assertThat(state(SHOP).running()).isEqualTo(Ranks.range(0, 2));
  }

  @Test
  void staleReportDoesNotShortenTheWaitForALease() {
    deploy(Spec.pool(3));
    int rank = hostsOf(POOL).indexOf("c");
    faults.repeat(Action.REPORT, ofSeconds(5));
    faults.kill(instance(POOL, rank).proc);
    world.run(ofSeconds(6));
    Instance restarted = instance(POOL, rank);

    faults.partition(world.machine("c"), Block.DROP, ofMinutes(4));
    world.await(
        "a replacement", () -> world.instances.latest(POOL, rank).orElseThrow() != restarted);

    assertThat(restarted.isLive()).as("%s is live beside its replacement", restarted).isFalse();
    world.run(faults.remaining());
    poolConvergesOn(3, V1);
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 35, 45})
  @DisplayName(
      "a renewal delayed by a freeze does not keep a proc alive beyond its lease and margin")
  void renewalDelayedByAFreezeDoesNotOutlastTheControllersLeaseWait(int seconds) {
    deploy(Spec.pool(3));
    Proc frozen = instance(POOL, hostsOf(POOL).indexOf("c")).proc;
    world.run(ofSeconds(5));

    faults.freeze(frozen.jvm, ofSeconds(seconds));
    world.run(ofSeconds(10));
    faults.partition(frozen.host.machine, Block.DROP, ofMinutes(4));
    world.run(ofSeconds(85));

    assertThat(frozen.instance.isLive()).as("live after the lease and its margin").isFalse();
  }

  @Test
  void procKeepsItsLeaseAfterAShortFreeze() {
    deploy(Spec.pool(3));
    List<Instance> before = running(SHOP);

    faults.freeze(before.get(2).proc.jvm, ofSeconds(25));
    world.run(ofMinutes(3));

    assertThat(running(SHOP)).isEqualTo(before);
  }

  @Test
  void partitionedHostThatShutsDownLeavesItsMeshesToTheOthers() {
    deploy(Spec.pool(3));
    faults.freeze(world.host("b").jvm, ofSeconds(50));
    faults.freeze(world.host("c").jvm, ofSeconds(50));

    shutDown(world.host("a"));
    world.run(faults.remaining());

    poolConvergesOn(3, V1);
  }

  @Test
  void restartedAndPartitionedHostsWaitForTheHostWithNewerState() {
    world.start("a", "b", "c");
    world.spawn("b", Spec.pool(0).with("replicas", 1));
    world.spawn("b", Spec.actors(SHOP));
    faults.partition(world.machine("c"), Block.REJECT, ofSeconds(8));
    world.run(ofSeconds(2));
    succeeds(operator.roll(POOL, V2));

    faults.crash(world.host("b"));
    world.network.heal();
    faults.partition(world.machine("a"), Block.REJECT, ofSeconds(12));
    world.start("b");
    world.run(faults.remaining());

    poolConvergesOn(1, V2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"d", "e", "f", "g"})
  void hostThatJoinsDuringAFailoverDoesNotDelayIt(String name) {
    Instance first = deploySingleton(true);

    faults.powerOff(first.proc.host);
    world.launch(name);
    world.run(FAST_FAILOVER);

    assertThat(running(SHOP)).hasSize(1);
  }

  @Test
  void allRanksRunWhileTwoHostsCannotReachEachOther() {
    deploy(Spec.pool(3));

    faults.cutLink(world.machine("a"), world.machine("b"), ofMinutes(5));
    world.run(ofMinutes(4));

    assertThat(running(SHOP)).map(actor -> actor.rank).containsExactly(0, 1, 2);
  }

  @Test
  void meshesSurviveTheCrashOfTwoOfThreeHosts() {
    deploy(Spec.pool(3));
    faults.crash(world.host("a"));
    faults.crash(world.host("b"));
    world.run(ofMinutes(2));

    world.start("a", "b");

    poolConvergesOn(3, V1);
  }

  @Test
  void hostsCanBeReplacedUnderNewNames() {
    deploy(Spec.pool(3));

    for (String name : List.of("a", "b", "c")) {
      faults.powerOff(world.host(name));
      world.start(name + "-new");
      world.run(ofMinutes(3));
      assertThat(running(SHOP)).as("the actors after the loss of %s", name).hasSize(3);
    }

    poolConvergesOn(3, V1);
  }

  /** The registry names the successor before its first write, which gets no majority. */
  @Test
  void takeoverThatFailsIsRepeated() {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(3));
    world.run(ofSeconds(30));
    IntStream.range(0, 25).forEach(write -> faults.loseNext(Action.STORE_MESH));

    faults.powerOff(world.host("a"));
    world.await(
        "a controller", () -> !world.network.listeners(Addresses.controller(POOL)).isEmpty());

    MeshRecord listing = world.host("b").member.side.meshes.get(POOL).orElseThrow();
    assertThat(listing.term().takeovers()).isGreaterThan(2);
    convergesOn(POOL, 3, V1);
  }

  @Test
  @DisplayName(
      "fencing tokens stay unique if a host loss and a partition interrupt a start-first update")
  void replacementForgottenByItsProcDoesNotReuseItsFencingToken() {
    world.start("a", "b", "c");
    world.spawn("a", Spec.pool(1).startFirst());
    world.spawn("b", Spec.actors(SHOP).startFirst());
    operator.roll(SHOP, V2);
    world.await("the new actor", () -> !reachedBy(SHOP, V2).isEmpty());

    faults.powerOff(world.host("b"));
    faults.partition(world.machine("c"), Block.DROP, ofMinutes(4));
    world.run(faults.remaining());

    convergesOn(SHOP, 1, V2);
    assertThat(world.instances.of(SHOP).map(actor -> actor.token)).doesNotHaveDuplicates();
  }

  /** The successor has the new proc from the stored state, which does not name the old one. */
  @Test
  @DisplayName(
      "a new controller does not trust the stored proc list to mean that a"
          + " partitioned actor has stopped")
  void storedListingIsNoProofThatAnActorOnALostHostHasStopped() {
    world.start("a", "b", "c", "d");
    world.spawn("a", Spec.pool(3).startFirst());
    world.spawn("d", Spec.actors(SHOP));
    Instance cutOff = instance(SHOP, hostsOf(SHOP).indexOf("c"));
    faults.partition(cutOff.machine(), Block.DROP, ofMinutes(4));
    world.run(ofSeconds(30));

    faults.delayReplies(Action.LIST_PROCS, ofSeconds(1));
    shutDown(world.host("d"));
    world.run(ofSeconds(5));

    assertThat(world.instances.live(SHOP, cutOff.rank)).containsExactly(cutOff);
    world.run(faults.remaining());
    poolConvergesOn(3, V1);
  }

  @Test
  void quorumAnswersOnTheContextOfItsCaller() {
    world.start("a", "b");
    Host host = world.host("a");
    Context caller = host.newDeployment();
    List<Context> confirmations = new ArrayList<>();
    List<Context> changes = new ArrayList<>();

    caller.execute(
        () -> {
          host.quorum().confirm().onSuccess(holds -> confirmations.add(world.timeline.current()));
          host.quorum().watch(() -> changes.add(world.timeline.current()));
        });
    world.start("c");
    world.run(ofSeconds(2));

    assertThat(confirmations).containsExactly(caller);
    assertThat(changes).containsOnly(caller);
  }
}
