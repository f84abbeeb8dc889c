package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.End;
import dev.vertxmesh.model.reconciler.Rollout.State;
import dev.vertxmesh.model.reconciler.Rollout.Terms;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("rolling updates")
class RolloutTest {

  private static final long MIN_HEALTHY = 5_000;

  private MeshFixture mesh = MeshFixture.actors(4, Restart.onFailure());

  enum Variant {
    STOP_FIRST_ACTORS,
    START_FIRST_ACTORS,
    PROCS;

    MeshFixture spawn() {
      return switch (this) {
        case STOP_FIRST_ACTORS -> MeshFixture.actors(4, Restart.onFailure());
        case START_FIRST_ACTORS -> MeshFixture.actors(4, Restart.onFailure()).startFirst();
        case PROCS -> MeshFixture.procs(Restart.onFailure(), "a", "a", "b", "b");
      };
    }
  }

  private void breakVersion(int version, int fromRank) {
    mesh.broken = step -> step.instance().version() == version && step.ranks().first() >= fromRank;
  }

  private void update(int version) {
    mesh.roll(version, 1);
    mesh.settle();
  }

  private void updateFirstRank(int version) {
    mesh.roll(version, 1);
    mesh.stepUntil(() -> mesh.slot(0).version() == version);
  }

  private void assertComplete(int version) {
    assertThat(mesh.versions()).containsOnly(version);
    assertThat(mesh.rollout().state()).isEqualTo(State.COMPLETE);
    assertThat(mesh.rollout().lastGood()).isEqualTo(version);
    assertThat(mesh.assignments.leftovers().all()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("an update replaces as many ranks at a time as allowed, and never more")
  void budget(Variant variant) {
    mesh = variant.spawn();
    mesh.roll(2, 3);
    mesh.settle();
    assertComplete(2);
    assertThat(mesh.mostChanging).isEqualTo(3);
    assertThat(mesh.mostDown).isEqualTo(variant == Variant.STOP_FIRST_ACTORS ? 3 : 0);
    assertThat(mesh.events()).containsExactly("MOVING 0-2", "MOVED 0-2", "MOVING 3", "MOVED 3");
    assertThat(mesh.ends).noneMatch(End::published);
  }

  @Test
  @DisplayName("stop-first: the new instance starts once the old one has stopped")
  void stopFirst() {
    mesh.roll(2, 1);
    assertThat(mesh.plan.durable()).isTrue();
    assertThat(List.of(mesh.stops(), mesh.starts())).containsExactly(Ranks.of(0), Ranks.none());
    mesh.step();
    assertThat(List.of(mesh.stops(), mesh.starts())).containsExactly(Ranks.none(), Ranks.of(0));
  }

  @Test
  @DisplayName("an old proc stops once the new one runs and the actors have migrated")
  void startFirst() {
    mesh = Variant.PROCS.spawn();
    mesh.roll(2, 1);
    assertThat(List.of(mesh.stops(), mesh.starts())).containsExactly(Ranks.none(), Ranks.of(0));
    mesh.step();
    mesh.after(60_000);
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.waiting()).containsExactly("its actors are migrating");
    mesh.step();
    assertThat(mesh.stops()).isEqualTo(Ranks.of(0));
  }

  @Test
  @DisplayName("a rank that is being restarted uses up the budget")
  void budgetIncludesFailures() {
    mesh.fail(Ranks.of(3));
    mesh.roll(2, 1);
    assertThat(mesh.stops()).isEqualTo(Ranks.none());
    mesh.settle();
    assertComplete(2);
    assertThat(mesh.mostDown).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName(
      "a failed start halts the update: that rank runs its old version, and later ones are untouched")
  void halts(Variant variant) {
    mesh = variant.spawn();
    breakVersion(2, 2);
    update(2);
    assertThat(mesh.versions()).containsExactly(2, 2, 1, 1);
    assertThat(mesh.slot(3).current().incarnation()).isEqualTo(1);
    assertThat(mesh.rollout().state()).isEqualTo(State.HALTED);
    assertThat(mesh.rollout().failure()).contains("rank 2", "no model");
  }

  @Test
  @DisplayName("after a halt each rank restarts in the version that it has")
  void restartsAfterHalt() {
    breakVersion(2, 2);
    update(2);
    mesh.fail(Ranks.range(0, 4));
    mesh.settle();
    assertThat(mesh.versions()).containsExactly(2, 2, 1, 1);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("a failure rolls the updated ranks back if automatic rollback is enabled")
  void reverts(Variant variant) {
    mesh = variant.spawn();
    breakVersion(2, 2);
    mesh.roll(2, new Terms(2, "update", 1, 0, 0, true, Optional.empty()));
    mesh.settle();
    assertComplete(1);
    assertThat(mesh.rollout().failure()).contains("no model");
    assertThat(mesh.mostDown).isLessThanOrEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName(
      "the crash of an updated rank halts the update, and that rank returns to the last good version")
  void updatedRankCrashes(Variant variant) {
    mesh = variant.spawn();
    mesh.roll(2, 1);
    mesh.stepUntil(() -> mesh.slot(1).version() == 2);
    mesh.fail(Ranks.of(1));
    mesh.settle();
    assertThat(mesh.rollout().state()).isEqualTo(State.HALTED);
    assertThat(mesh.versions()).containsExactly(2, 1, 1, 1);
  }

  @Test
  @DisplayName("losing a host does not count against the version, so the update continues")
  void lostHost() {
    mesh = Variant.PROCS.spawn().startFirst();
    updateFirstRank(2);
    mesh.lose("a");
    mesh.settle();
    assertThat(mesh.versions()).containsOnly(2);
    assertThat(mesh.rollout().state()).isEqualTo(State.COMPLETE);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName(
      "an update that starts on no rank leaves the current and previous versions unchanged")
  void unusedVersion(Variant variant) {
    mesh = variant.spawn();
    update(2);
    breakVersion(3, 0);
    update(3);
    assertComplete(2);
    assertThat(mesh.rollout().previous()).isEqualTo(1);
    assertThat(mesh.rollout().backTarget()).as("the last good version").isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("a rollback after a halt replaces only the ranks that were updated")
  void backAfterHalt(Variant variant) {
    mesh = variant.spawn();
    breakVersion(2, 2);
    update(2);
    List<Long> untouched = mesh.incarnations().subList(2, 4);
    mesh.rollBack();
    mesh.settle();
    assertComplete(1);
    assertThat(mesh.incarnations().subList(2, 4)).isEqualTo(untouched);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("a rollback during an update returns to the last good version")
  void backDuringUpdate(Variant variant) {
    mesh = variant.spawn();
    update(2);
    updateFirstRank(3);
    mesh.rollBack();
    mesh.settle();
    assertComplete(2);
  }

  @Test
  @DisplayName(
      "a rollback after a complete update returns to the version before; a second one undoes it")
  void backAfterSuccess() {
    assertThat(mesh.rollout().backTarget()).as("before any update").isZero();
    update(2);
    mesh.rollBack();
    mesh.settle();
    assertComplete(1);
    mesh.rollBack();
    mesh.settle();
    assertComplete(2);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("a new update supersedes a running one, which never counts as good")
  void supersedes(Variant variant) {
    mesh = variant.spawn();
    updateFirstRank(2);
    update(3);
    assertComplete(3);
    assertThat(mesh.rollout().backTarget()).isEqualTo(1);
    assertThat(mesh.mostDown).isLessThanOrEqualTo(1);
  }

  @Test
  @DisplayName("an update after a halt replaces the ranks of both versions")
  void afterHalt() {
    breakVersion(2, 2);
    update(2);
    update(3);
    assertComplete(3);
    assertThat(mesh.rollout().backTarget()).isEqualTo(1);
  }

  @Test
  @DisplayName(
      "an update revives a failed rank; a stopped one gets the version when it is restarted")
  void ranksThatAreDown() {
    mesh = MeshFixture.actors(4, Restart.never());
    mesh.fail(Ranks.of(1));
    mesh.stop(Ranks.of(2));
    update(2);
    assertThat(mesh.versions()).containsExactly(2, 2, 0, 2);
    mesh.restart(Ranks.of(2));
    mesh.settle();
    assertComplete(2);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("the next rank waits until the updated one has stayed healthy")
  void healthGate(Variant variant) {
    mesh = variant.spawn();
    mesh.roll(2, new Terms(2, "update", 1, 0, MIN_HEALTHY, true, Optional.empty()));
    mesh.settle();
    mesh.after(MIN_HEALTHY - 1);
    mesh.settle();
    assertThat(mesh.ranks(slot -> slot.change().isPresent())).isEqualTo(Ranks.of(0));
    mesh.after(1);
    mesh.settle();
    assertThat(mesh.slot(0).version()).isEqualTo(2);
    assertThat(mesh.ranks(slot -> slot.is(Stage.VERIFYING))).isEqualTo(Ranks.of(1));
  }

  @ParameterizedTest
  @CsvSource({"8, false, 2", "9, false, 3", "8, true, 1"})
  @DisplayName("a proven version replaces a quarter of the replicas at a time, if they start first")
  void provenVersion(int replicas, boolean stopFirst, int batch) {
    String[] homes = Collections.nCopies(replicas, "a").toArray(String[]::new);
    mesh = MeshFixture.procs(Restart.always(), homes);
    mesh.policy =
        mesh.policy.forService(
            stopFirst ? Set.of(1) : Set.of(), !stopFirst, MeshFixture.STOP_DEADLINE);
    mesh.roll(2, new Terms(2, "update", 1, 0, MIN_HEALTHY, true, Optional.empty()));
    mesh.settle();
    assertThat(mesh.ranks(slot -> slot.change().isPresent())).isEqualTo(Ranks.of(0));

    mesh.proven = true;
    mesh.settle();
    assertComplete(2);
    assertThat(mesh.mostChanging).isEqualTo(batch);
    assertThat(mesh.mostDown).isEqualTo(stopFirst ? 1 : 0);
  }

  @ParameterizedTest
  @EnumSource
  @DisplayName("an instance that fails the health gate is rolled back")
  void unhealthy(Variant variant) {
    mesh = variant.spawn();
    mesh.roll(2, new Terms(2, "update", 1, 0, MIN_HEALTHY, true, Optional.empty()));
    mesh.settle();
    long candidate = mesh.slot(0).candidate().orElseThrow().incarnation();
    mesh.check =
        new Check(
            mesh.now, Ranks.none(), List.of(new Fault(Ranks.of(0), candidate, "it is not ready")));
    mesh.settle();
    assertComplete(1);
    assertThat(mesh.rollout().failure()).isEqualTo("it is not ready");
  }

  @Test
  @DisplayName(
      "ranks that are added during an update start in the last good version, and are then updated")
  void scaleUp() {
    updateFirstRank(2);
    mesh.targets.add(Target.of(MeshFixture.proc(1, 1)));
    mesh.scale(MeshFixture.actorShape(2, 4));
    assertThat(mesh.slot(7).current().version()).isEqualTo(1);
    mesh.settle();
    assertComplete(2);
    assertThat(mesh.versions()).hasSize(8);
  }

  @Test
  @DisplayName(
      "removing the rank that is being updated stops both of its procs, and the update completes")
  void scaleDown() {
    mesh = Variant.PROCS.spawn();
    mesh.roll(2, 1);
    mesh.stepUntil(() -> mesh.slot(2).is(Stage.MIGRATING));
    mesh.scale(MeshFixture.procShape("a", "a"));
    assertThat(mesh.plannedSteps())
        .filteredOn(step -> step.ranks().contains(2))
        .extracting(step -> step.instance().version(), step -> step.instance().stop().isPresent())
        .containsExactlyInAnyOrder(tuple(1, true), tuple(2, true));
    mesh.settle();
    assertComplete(2);
    assertThat(mesh.versions()).hasSize(2);
  }

  private void beginTrial(Variant variant) {
    mesh = variant.spawn();
    mesh.roll(2, new Terms(2, "update", 1, 0, MIN_HEALTHY, true, Optional.empty()));
    mesh.settle();
  }

  @Test
  @DisplayName("a rollback whose version does not start halts, and keeps trying that version")
  void rollbackFails() {
    beginTrial(Variant.START_FIRST_ACTORS);
    breakVersion(1, 0);
    mesh.rollBack();
    mesh.settle();
    assertThat(mesh.rollout().state()).isEqualTo(State.HALTED);
    assertThat(mesh.versions()).containsExactly(2, 1, 1, 1);
    mesh.broken = any -> false;
    mesh.after(MeshFixture.RETRY_DELAY);
    mesh.settle();
    assertThat(mesh.versions()).containsOnly(1);
  }

  @ParameterizedTest(name = "the proc of version {0}")
  @ValueSource(ints = {1, 2})
  @DisplayName("a rollback completes if either proc crashes while the actors return")
  void crashWhileReverting(int version) {
    beginTrial(Variant.PROCS);
    mesh.rollBack();
    Slot slot = mesh.slot(0);
    assertThat(slot.is(Stage.REVERTING)).isTrue();
    Instance crashed = version == 1 ? slot.current() : slot.replacement().orElseThrow();
    mesh.observe(Ranks.of(0), crashed, Status.FAILED, Evidence.REPORTED);
    mesh.settle();
    assertComplete(1);
  }

  @Test
  @DisplayName("actors belong on a new proc only during its trial, and a rollback stops that proc")
  void revertedProcStops() {
    beginTrial(Variant.PROCS);
    assertThat(mesh.slot(0).listed().version()).isEqualTo(2);
    mesh.rollBack();
    assertThat(mesh.slot(0).listed().version()).isOne();
    mesh.step();
    assertThat(mesh.stops()).isEqualTo(Ranks.of(0));
    assertThat(mesh.plannedSteps())
        .extracting(step -> step.instance().version())
        .containsExactly(2);
  }

  @Test
  @DisplayName("a fault of the old instance does not fail the trial of the new one")
  void faultOfTheOldInstance() {
    beginTrial(Variant.PROCS);
    mesh.check = new Check(mesh.now, Ranks.none(), List.of(new Fault(Ranks.of(0), 1, "slow")));
    mesh.reconcile();
    assertThat(mesh.rollout().failure()).isEmpty();
  }

  @Test
  @DisplayName("a rollback also revives a failed rank that has its version already")
  void rollbackRevives() {
    mesh = MeshFixture.actors(1, Restart.never());
    mesh.fail(Ranks.of(0));
    Terms terms = new Terms(2, "back", 1, 0, 0, false, Optional.empty());
    mesh.request(mesh.desired.roll(mesh.rollout().backward(1, 1, terms)));
    mesh.settle();
    assertComplete(1);
  }

  @Test
  @DisplayName("ranks that are down try an unproven version only within the budget")
  void trialBudgetOfRanksThatAreDown() {
    mesh.noQuorum = Optional.of("no quorum");
    mesh.fail(Ranks.range(1, 4));
    mesh.noQuorum = Optional.empty();
    mesh.roll(2, new Terms(2, "update", 1, 0, MIN_HEALTHY, true, Optional.empty()));
    mesh.settle();
    assertThat(mesh.versions()).containsExactly(1, 2, 1, 1);

    mesh.fail(Ranks.of(0));
    mesh.settle();
    assertThat(mesh.versions()).containsExactly(1, 2, 1, 1);
  }

  @Test
  @DisplayName("a new proc stays on trial if its predecessor crashes")
  void crashOfTheOldProcDuringATrial() {
    beginTrial(Variant.PROCS);
    mesh.fail(Ranks.of(0));

    assertThat(mesh.slot(0).is(Stage.VERIFYING)).isTrue();
    assertThat(mesh.slot(0).version()).isOne();
    assertThat(mesh.versions()).containsExactly(2, 1, 1, 1);
  }

  @Test
  @DisplayName("a proven start-first version replaces stop-first replicas one at a time")
  void provenVersionAfterAStopFirstOne() {
    mesh = MeshFixture.procs(Restart.always(), "a", "a", "a", "a", "a");
    mesh.policy = mesh.policy.forService(Set.of(1), true, MeshFixture.STOP_DEADLINE);
    mesh.proven = true;
    mesh.roll(2, new Terms(2, "update", 1, 0, MIN_HEALTHY, true, Optional.empty()));
    mesh.settle();

    assertComplete(2);
    assertThat(mesh.mostDown).isOne();
  }

  @Test
  @DisplayName("an automatic rollback revives a rank that has failed in the old version")
  void revertRevives() {
    mesh = MeshFixture.actors(2, Restart.never());
    mesh.roll(2, new Terms(2, "update", 1, 0, MIN_HEALTHY, true, Optional.empty()));
    mesh.settle();
    mesh.fail(Ranks.of(1));
    mesh.fail(Ranks.of(0));
    mesh.settle();

    assertComplete(1);
  }

  @Test
  @DisplayName("a fault while the actors migrate fails the update")
  void faultDuringMigration() {
    mesh = Variant.PROCS.spawn();
    mesh.roll(2, 1);
    mesh.step();
    mesh.check = new Check(mesh.now, Ranks.none(), List.of(new Fault(Ranks.of(0), 2, "no actor")));
    mesh.reconcile();

    assertThat(mesh.rollout().failure()).isEqualTo("no actor");
  }

  @Test
  @DisplayName("after a comparison, the old proc stops only once its actors have")
  void comparisonPasses() {
    mesh = Variant.PROCS.spawn();
    mesh.roll(
        2,
        new Terms(
            2,
            "update",
            1,
            0,
            MIN_HEALTHY,
            true,
            Optional.of(new Rollout.Comparison(List.of(), 0))));
    mesh.settle();
    mesh.after(MIN_HEALTHY);
    mesh.step();
    assertThat(mesh.stops()).isEqualTo(Ranks.none());
    assertThat(mesh.rollout().compares(mesh.slot(0))).isFalse();

    mesh.step();
    assertThat(mesh.stops()).isEqualTo(Ranks.of(0));
  }
}
