package dev.vertxmesh.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.simulation.Network.Block;
import dev.vertxmesh.simulation.Version.Defect;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drains and graceful shutdowns of hosts, and the rebalancing that follows them. */
@Tag("computing")
class DrainScenariosTest extends Scenario {

  @ParameterizedTest
  @ValueSource(strings = {"a", "c"})
  void drainOfOneHostAndShutdownOfAnotherKeepAllActors(String shutDown) {
    deploy(Spec.pool(3));
    succeeds(operator.drain(world.host("b")));

    shutDown(world.host(shutDown));

    poolConvergesOn(3, V1);
  }

  @Test
  @DisplayName("actors survive a drain followed by a shutdown of the host they migrated to")
  void shutdownOfTheHostThatADrainHasFilledKeepsAllActors() {
    deploy(Spec.pool(3));
    Instance drained = instance(POOL, 1);
    succeeds(operator.drain(drained.proc.host));

    shutDown(instance(POOL, 1).proc.host);

    poolConvergesOn(3, V1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void drainSkipsAHostWithoutTheClassPathEntry(int unfit) {
    drainsToTheOtherHost(V1, unfit, machine -> machine.removeEntry(V1));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void drainSkipsAHostOnWhichTheActorDoesNotStart(int unfit) {
    drainsToTheOtherHost(
        new Version(1, Defect.NEEDS_VARIABLE), unfit, machine -> machine.hasVariable = false);
  }

  private void drainsToTheOtherHost(Version type, int unfit, Consumer<Machine> spoil) {
    deploy(Spec.pool(1), Spec.actors(SHOP).type(type));
    Host host = instance(POOL, 0).proc.host;
    List<Machine> others = faults.others(host.machine);
    spoil.accept(others.get(unfit));

    succeeds(operator.drain(host));

    convergesOn(SHOP, 1, type);
    assertThat(hostsOf(SHOP)).containsExactly(others.get(1 - unfit).name);
  }

  @Test
  void drainFailsIfNoOtherHostHasTheClassPathEntry() {
    keepsTheRankWhereItWas(V1, machine -> machine.removeEntry(V1));
  }

  @Test
  void drainFailsIfTheActorStartsOnNoOtherHost() {
    keepsTheRankWhereItWas(
        new Version(1, Defect.NEEDS_VARIABLE), machine -> machine.hasVariable = false);
  }

  private void keepsTheRankWhereItWas(Version type, Consumer<Machine> spoil) {
    deploy(Spec.pool(1), Spec.actors(SHOP).type(type));
    Host host = instance(POOL, 0).proc.host;
    faults.others(host.machine).forEach(spoil);

    Command drain = world.await(operator.drain(host));

    assertThat(drain.hasSucceeded()).as("%s", drain).isFalse();
    convergesOn(SHOP, 1, type);
    assertThat(hostsOf(SHOP)).containsExactly(host.machine.name);
  }

  @Test
  void drainMovesAFewRanksAtATime() {
    deploy(Spec.pool(1).each("procs", 3));
    Host host = instance(POOL, 0).proc.host;
    IntSummaryStatistics serving = watchRunningRanks(SHOP);

    succeeds(operator.drain(host));

    poolConvergesOn(3, V1);
    assertThat(serving.getMin()).as("the fewest running actors").isPositive();
    assertThat(hostsOf(SHOP)).doesNotContain(host.machine.name);
  }

  @Test
  void ranksSpreadAgainAfterARollingRestartOfTheHosts() {
    deploy(Spec.pool(3));
    for (String name : List.of("a", "b", "c")) {
      shutDown(world.host(name));
      world.start(name);
      world.run(ofSeconds(3));
    }
    assertThat(hostsOf(POOL)).hasSize(3).doesNotContain("c");
    IntSummaryStatistics serving = watchRunningRanks(SHOP);

    poolConvergesOn(3, V1);

    assertThat(hostsOf(SHOP)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(serving.getMin()).as("the fewest running actors").isGreaterThanOrEqualTo(2);
  }

  @Test
  void drainedHostGetsNoRanksUntilItIsRebalanced() {
    deploy(Spec.pool(3));
    Host host = world.host("c");
    succeeds(operator.drain(host));
    world.run(ofMinutes(3));
    assertThat(hostsOf(POOL)).hasSize(3).doesNotContain("c");

    assertThat(world.await(operator.rebalance(host)).cause()).isNull();

    poolConvergesOn(3, V1);
    assertThat(hostsOf(SHOP)).containsExactlyInAnyOrder("a", "b", "c");
  }

  @ParameterizedTest(name = "the power fails after {0} ms")
  @ValueSource(ints = {0, 20})
  @DisplayName("a drain completes even if the controller's host is lost just as it begins")
  void drainMigratesAlthoughTheHostOfTheControllerIsLostAsItBegins(int delay) {
    world.start("a", "b", "c");
    world.spawn("b", Spec.pool(1));
    world.spawn("b", Spec.actors(SHOP));
    world.run(ofSeconds(30));
    assertThat(hostsOf(SHOP)).containsExactly("a");
    IntSummaryStatistics procs = watchRunningRanks(POOL);
    Command drain = operator.drain(world.host("a"));
    world.run(ofMillis(delay));

    faults.powerOff(world.host("b"));

    succeeds(drain);
    assertThat(drain.duration()).isLessThan(ofSeconds(40));
    assertThat(procs.getMin()).isOne();
    assertThat(hostsOf(SHOP)).containsExactly("c");
  }

  @Test
  void partitionedControllerRefersADrainToItsSuccessor() {
    world.start("a", "b", "c");
    world.spawn("c", Spec.pool(2));
    faults.partition(world.machine("c"), Block.DROP_MEMBERS, ofMinutes(3));
    world.run(ofSeconds(4));

    succeeds(operator.drain(world.host("b")));

    assertThat(hostsOf(POOL)).containsExactly("a", "a");
  }

  @Test
  void drainSurvivesRegistryFailures() {
    world.start("a", "b", "c");
    world.spawn("c", Spec.pool(2));
    faults.crash(world.host("c"));
    faults.failRegistryCalls(2, ofSeconds(10));
    world.run(ofSeconds(1));

    succeeds(operator.drain(world.host("b")));

    assertThat(hostsOf(POOL)).containsExactly("a", "a");
  }

  @Test
  @DisplayName(
      "a drain just after a partition waits until the controller has refreshed its rank states")
  void drainWaitsUntilAControllerThatWasCutOffHasFoundItsRanksAgain() {
    world.start("a", "b", "c");
    world.spawn("c", Spec.pool(2));
    faults.partition(world.machine("c"), Block.REJECT, ofSeconds(5));
    world.run(faults.remaining());
    faults.delayReplies(Action.STREAM_STATES, ofSeconds(1));
    faults.delayReplies(Action.GET_STATES, ofSeconds(1));
    world.await("the merge", world.cluster::isWhole);
    world.run(ofMillis(100));

    succeeds(operator.drain(world.host("b")));

    assertThat(hostsOf(POOL)).containsExactly("a", "c");
  }
}
