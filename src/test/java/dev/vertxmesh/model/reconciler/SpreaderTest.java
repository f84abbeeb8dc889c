package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Host;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where the ranks and keys of an application run. */
class SpreaderTest {

  private static final Ranks FIRST = Ranks.of(0);

  private static void join(MeshFixture mesh, String jvm) {
    mesh.put(
        new Host(
            MeshFixture.host(jvm, 0).member(), 0, 64, true, false, true, Optional.of(mesh.now)));
  }

  private static void setKeys(MeshFixture mesh, String... keys) {
    List<String> ids = Stream.of(keys).map(KeyTable::idOf).toList();
    mesh.request(
        mesh.desired.withKeys(mesh.desired.keys().orElse(KeyTable.UNREAD).with(ids, Ranks.none())));
  }

  @Test
  void newJvmGetsItsShareOneRankAtATimeOnceItHasWarmedUp() {
    MeshFixture mesh = MeshFixture.spread(5, "a");
    join(mesh, "b");
    mesh.after(Host.WARM_UP_MS - 1);
    assertThat(mesh.plannedSteps()).isEmpty();

    mesh.after(1);
    assertThat(mesh.stops()).isEqualTo(FIRST);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b", "a", "a", "a", "a");

    mesh.after(1_000);
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b", "b", "a", "a", "a");
    assertThat(mesh.mostDown).isOne();
  }

  @Test
  void rebalancingTakesTheGivenBatchAndPassesOverBusyRanks() {
    MeshFixture mesh = MeshFixture.spread(64, "a");
    mesh.moves = new Observed.Moves(3, Ranks.range(0, 2), 0);
    join(mesh, "b");
    mesh.after(Host.WARM_UP_MS);
    assertThat(mesh.stops()).isEqualTo(Ranks.range(2, 5));

    mesh.moves = new Observed.Moves(3, Ranks.range(0, 5), 0);
    mesh.reconcile();
    assertThat(mesh.stops())
        .as("ranks that finish a call hold up none")
        .isEqualTo(Ranks.range(2, 8));

    mesh.settle();
    mesh.after(1_000);
    mesh.settle();
    assertThat(mesh.placement()).startsWith("a", "a").filteredOn("b"::equals).hasSize(32);
  }

  @Test
  void jvmWhoseRanksAreAllBusyHoldsUpNoOther() {
    MeshFixture mesh = MeshFixture.spread(12, "a", "b");
    String busy = mesh.placement().get(0);
    mesh.moves = new Observed.Moves(1, Ranks.range(0, 6), 0);
    join(mesh, "c");

    for (long wait : List.of(Host.WARM_UP_MS, 1_000L)) {
      mesh.after(wait);
      mesh.settle();
    }

    assertThat(mesh.placement()).filteredOn(busy::equals).hasSize(6);
    assertThat(mesh.placement()).filteredOn("c"::equals).hasSize(3);
  }

  @Test
  void drainMovesABatchAtATimeUntilOneIsSlowToStop() {
    MeshFixture mesh = MeshFixture.spread(16, "a", "b");
    mesh.drain("a");
    mesh.reconcile(
        mesh.plannedSteps().stream()
            .map(stop -> MeshFixture.report(stop, Status.STOPPING))
            .toList());
    mesh.after(1_999);
    assertThat(mesh.stops()).isEqualTo(Ranks.range(0, 2));

    mesh.after(1);
    assertThat(mesh.stops()).isEqualTo(Ranks.range(0, 8));
    mesh.settle();
    assertThat(mesh.placement()).containsOnly("b");
  }

  /** Its report may have gone to a controller that was just moving. */
  @Test
  void batchOfWhichNothingIsHeardIsNotSlowToStop() {
    MeshFixture mesh = MeshFixture.spread(16, "a", "b");
    mesh.drain("a");

    mesh.after(5_000);

    assertThat(mesh.stops()).isEqualTo(Ranks.range(0, 2));
  }

  @ParameterizedTest
  @CsvSource({"17500, 10000, 4375", "17500, 2000, 4375", "70000, 40000, 17500"})
  void allRanksLeaveOnceThreeMoreBatchesAtThatPaceWouldBeLate(
      long timeout, long stop, long lastMoves) {
    MeshFixture mesh = MeshFixture.spread(16, "a", "b");
    Observed.Drain drain = Observed.Drain.ofJvm("leaving", mesh.now, timeout, stop);
    mesh.drains.put("a", drain);
    mesh.reconcile();
    mesh.step();
    mesh.reconcile(
        mesh.plannedSteps().stream()
            .map(start -> MeshFixture.report(start, Status.INITIALIZING))
            .toList());
    mesh.after(lastMoves - 1);
    assertThat(mesh.stops()).isEqualTo(Ranks.none());

    mesh.after(1);
    assertThat(mesh.stops()).isEqualTo(Ranks.range(2, 8));
    assertThat(drain.stopDeadline()).isEqualTo(stop);
  }

  @Test
  void rankKeepsServingWhileNoOtherJvmOffersIt() {
    MeshFixture mesh = MeshFixture.spread(1, "a");
    mesh.drain("a");

    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.plan.waiting())
        .containsExactly(
            new Plan.Waiting(FIRST, "no JVM that offers it is available", Plan.Obstacle.NO_HOST));
  }

  @Test
  void rankRestartsInPlaceOnceAndThenLeavesItsJvmWithoutABackOff() {
    MeshFixture mesh = MeshFixture.spread(1, "a", "b");
    mesh.fail(FIRST);
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("a");

    mesh.fail(FIRST);
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b");
  }

  @Test
  void onlyJvmIsAskedAgainASecondAfterItHasRefusedAStart() {
    MeshFixture mesh = MeshFixture.spread(1, "a");
    mesh.fail(FIRST);
    mesh.observe(FIRST, mesh.slot(0).current(), Status.FAILED, Evidence.UNAVAILABLE);
    mesh.after(999);
    assertThat(mesh.plannedSteps()).isEmpty();

    mesh.after(1);
    assertThat(mesh.starts()).isEqualTo(FIRST);
  }

  @Test
  void keyRunsOnlyInAJvmThatHasReadIt() {
    MeshFixture mesh = MeshFixture.spread(1, "a", "b");
    mesh.lacking.put(MeshFixture.nodeOf("a"), Ranks.of(2));
    mesh.lacking.put(MeshFixture.nodeOf("b"), Ranks.range(0, 3));
    setKeys(mesh, "x", "y", "z");
    mesh.settle();

    assertThat(mesh.placement()).containsExactly("a", "a", "-");
    assertThat(mesh.waiting()).containsExactly("no JVM that has read its key is available");
  }

  @Test
  void removedKeyStopsAloneAndNoRestartBringsItBack() {
    MeshFixture mesh = MeshFixture.spread(2, "a");
    setKeys(mesh, "x", "y");
    setKeys(mesh, "y");
    assertThat(mesh.stops()).isEqualTo(FIRST);

    mesh.restart(Ranks.of(0, 1));
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("-", "a");
    assertThat(mesh.desired.restarts()).isEmpty();
  }

  @Test
  void keyThatReturnsIsStoredBeforeItStartsInPlace() {
    MeshFixture mesh = MeshFixture.spread(2, "a");
    setKeys(mesh, "x", "y");
    setKeys(mesh, "y");
    mesh.settle();
    setKeys(mesh, "x", "y");

    assertThat(mesh.starts()).isEqualTo(FIRST);
    assertThat(mesh.plan.durable()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1, -aa", "2, ---"})
  void stoppedKeysStayStoppedAndAStoppedMeshStartsNoNewKey(int stopped, String placement) {
    MeshFixture mesh = MeshFixture.spread(2, "a");
    setKeys(mesh, "x", "y");
    mesh.stop(Ranks.range(0, stopped));
    long generation = mesh.desired.generation();
    setKeys(mesh, "x", "y", "z");
    mesh.settle();

    assertThat(String.join("", mesh.placement())).isEqualTo(placement);
    assertThat(mesh.desired.generation()).isEqualTo(generation + 1);
  }

  @Test
  void nothingStartsByAnOutdatedListOfJvms() {
    MeshFixture mesh = MeshFixture.spread(1, "a");
    mesh.freshHosts = false;
    mesh.fail(FIRST);
    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  void restartStopsAKeyThatIsStillStartingBeforeItStartsItAgain() {
    MeshFixture mesh = MeshFixture.spread(1, "a");
    setKeys(mesh, "x");
    mesh.fail(FIRST);
    mesh.restart(FIRST);
    assertThat(mesh.stops()).isEqualTo(FIRST);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
  }

  @Test
  void rankThatIsStillMovingCountsForTheNextBatch() {
    MeshFixture mesh = MeshFixture.spread(16, "a", "b");
    mesh.drain("a");
    mesh.observe(FIRST, mesh.slot(0).current(), Status.STOPPED, Evidence.REPORTED);
    mesh.run(FIRST);

    assertThat(mesh.stops()).isEqualTo(Ranks.of(1, 2));
  }
}
