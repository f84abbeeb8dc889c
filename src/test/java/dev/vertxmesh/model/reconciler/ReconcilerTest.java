package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Takeover;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.Failure;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("priorities, scaling, lost hosts and convergence")
class ReconcilerTest {

  private static final Ranks FIRST = Ranks.of(0);

  private MeshFixture mesh = MeshFixture.procs(Restart.onFailure(), "a", "b");

  @Test
  @DisplayName(
      "a spawn gives each proc one block of neighbouring ranks, and repeats it until it is observed")
  void spawn() {
    mesh = MeshFixture.unspawnedActors(3, 4, Restart.never());
    mesh.reconcile();
    List<Placed> steps = mesh.plannedSteps();
    assertThat(steps)
        .extracting(step -> step.ranks().toString(), step -> step.instance().member().rank())
        .containsExactlyInAnyOrder(tuple("0-3", 0), tuple("4-7", 1), tuple("8-11", 2));
    assertThat(mesh.slot(0).status()).isEqualTo(Status.INITIALIZING);
    mesh.after(60_000);
    assertThat(mesh.plannedSteps()).isEqualTo(steps);
    mesh.step();
    assertThat(mesh.serving()).isEqualTo(Ranks.range(0, 12));
    assertThat(mesh.announcements).isEmpty();
  }

  @Test
  @DisplayName("reconciling a converged state returns the same assignments, and nothing to do")
  void idempotent() {
    mesh.fail(FIRST);
    mesh.roll(2, 1);
    mesh.stop(Ranks.of(1));
    mesh.settle();
    Plan converged = mesh.plan;
    mesh.now += 3_600_000;
    mesh.run(FIRST);
    assertThat(mesh.assignments).isSameAs(converged.assignments());
    assertThat(mesh.plan)
        .isEqualTo(
            new Plan(
                converged.desired(),
                converged.assignments(),
                false,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Ranks.none(),
                converged.needsHosts(),
                Plan.NEVER));
    assertThat(mesh.plannedSteps()).isEmpty();
  }

  @Test
  @DisplayName("100,000 equal ranks stay one entry through a failure, a restart and an update")
  void oneEntry() {
    Ranks all = Ranks.range(0, 100_000);
    mesh = MeshFixture.actors(all.size(), Restart.onFailure());
    List<Runnable> changes =
        List.of(() -> mesh.fail(all), () -> mesh.restart(all), () -> mesh.roll(2, all.size()));
    for (Runnable change : changes) {
      change.run();
      assertThat(mesh.plannedSteps()).hasSize(1);
      mesh.settle();
      assertThat(mesh.assignments.slots().all()).hasSize(1);
      assertThat(mesh.serving()).isEqualTo(all);
    }
  }

  @Test
  @DisplayName("ranks that are reported in parts merge into one entry")
  void merges() {
    mesh = MeshFixture.unspawnedActors(1, 100_000, Restart.never());
    mesh.reconcile();
    mesh.run(Ranks.range(30_000, 60_000));
    assertThat(mesh.assignments.slots().all()).hasSize(2);
    mesh.step();
    assertThat(mesh.assignments.slots().all()).hasSize(1);
  }

  // Priorities

  @Test
  @DisplayName("a surplus rank is not restarted when it fails")
  void surplusBeforeFailed() {
    mesh.desired = mesh.desired.scale(MeshFixture.procShape("a"));
    mesh.fail(Ranks.of(1));
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.events()).containsExactly("RESIZED 0");
  }

  @Test
  @DisplayName(
      "a stopped rank is neither migrated nor updated, nor restarted when its host is lost")
  void stoppedBeforeAll() {
    mesh.stop(FIRST);
    mesh.drain("a");
    mesh.roll(2, 2);
    mesh.startFirst().lose("a");
    mesh.settle();
    assertThat(mesh.versions()).containsExactly(0, 2);
    assertThat(mesh.slot(0).current().incarnation()).isEqualTo(1);
  }

  @Test
  @DisplayName("a drain comes before an update, which then continues")
  void drainBeforeUpdate() {
    mesh.drains.put("b", new Drain("maintenance", mesh.now, mesh.now + 60_000, 0));
    mesh.roll(2, 1);
    assertThat(mesh.starts()).isEqualTo(Ranks.of(1));
    assertThat(mesh.slot(1).is(Reason.MIGRATE)).isTrue();
    mesh.settle();
    assertThat(mesh.placement()).containsOnly("a");
    assertThat(mesh.versions()).containsOnly(2);
  }

  @Test
  @DisplayName("an update comes before rebalancing")
  void updateBeforeRebalancing() {
    mesh = MeshFixture.procs(Restart.onFailure(), "a", "a");
    mesh.put(MeshFixture.host("b", 0));
    mesh.roll(2, 1);
    mesh.stepUntil(() -> !mesh.rollout().isRunning());
    assertThat(mesh.placement()).containsOnly("a");
    mesh.settle();
    assertThat(mesh.placement()).containsExactlyInAnyOrder("a", "b");
    assertThat(mesh.versions()).containsOnly(2);
  }

  @Test
  @DisplayName("terminating stops every instance, and starts none")
  void terminating() {
    mesh.roll(2, 1);
    mesh.request(mesh.desired.terminate(Stop.graceful("enough", 1_000), true));
    assertThat(mesh.plannedSteps()).hasSize(3).allMatch(step -> step.instance().stop().isPresent());
    mesh.step();
    assertThat(mesh.assignments.instances()).isEmpty();
  }

  // Quorum and failover

  @Test
  @DisplayName(
      "without quorum nothing starts and nothing is stopped for an update, but a stop is carried out")
  void noQuorum() {
    mesh = MeshFixture.actors(3, Restart.onFailure());
    mesh.noQuorum = Optional.of("1 of 3 hosts");
    mesh.fail(FIRST);
    mesh.roll(2, 3);
    mesh.stop(Ranks.of(2));
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    assertThat(mesh.stops()).isEqualTo(Ranks.of(2));
    assertThat(mesh.waiting()).containsExactly("1 of 3 hosts");

    mesh.noQuorum = Optional.empty();
    mesh.settle();
    assertThat(mesh.versions()).containsExactly(2, 2, 0);
  }

  @Test
  @DisplayName(
      "a successor adopts a restart that was not stored, instead of starting a second instance")
  void unstoredRestart() {
    Assignments stored = mesh.assignments;
    mesh.fail(FIRST);
    Placed restarted = mesh.plannedSteps().get(0);
    mesh.assignments = stored.after(100);
    mesh.takeover = new Takeover(Ranks.none(), 100);
    mesh.reconcile(List.of(MeshFixture.report(restarted, Status.RUNNING)));
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.incarnations()).containsExactly(2L, 1L);
  }

  @Test
  @DisplayName(
      "after a failover, a rank restarts only once its agent replies, with an"
          + " incarnation above the reserved range")
  void unverified() {
    mesh.assignments = mesh.assignments.after(100);
    mesh.takeover = new Takeover(FIRST, 100);
    mesh.fail(FIRST);
    assertThat(mesh.plannedSteps()).isEmpty();
    mesh.takeover = new Takeover(Ranks.none(), 100);
    mesh.settle();
    assertThat(mesh.incarnations()).containsExactly(101L, 1L);
  }

  // Lost hosts

  @Test
  @DisplayName(
      "a stop-first rank of a lost host starts elsewhere only once the old instance has terminated")
  void stopFirstWaits() {
    Placed old = mesh.current(FIRST).findFirst().orElseThrow();
    mesh.lose("a");
    mesh.after(3_600_000);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    assertThat(mesh.waiting()).singleElement().asString().startsWith("host a is lost");
    mesh.reconcile(List.of(MeshFixture.report(old, Status.FAILED)));
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("b", "b");
  }

  @Test
  @DisplayName("an instance whose host returns in time serves again")
  void reinstated() {
    Placed old = mesh.current(FIRST).findFirst().orElseThrow();
    mesh.lose("a");
    mesh.lostNodes.clear();
    mesh.reconcile(
        List.of(MeshFixture.report(old, Status.RUNNING, DetectedBy.POLL, "", Evidence.CURRENT)));
    assertThat(mesh.slot(0).current()).isEqualTo(old.instance());
    assertThat(mesh.plannedSteps()).isEmpty();
    assertThat(mesh.events()).containsExactly("RESTARTING 0", "RESTARTED 0");
  }

  @Test
  @DisplayName(
      "when its host is lost, a start-first rank restarts at once and the old"
          + " instance is asked to stop")
  void startFirstDoesNotWait() {
    mesh.startFirst().lose("a");
    assertThat(mesh.plannedSteps())
        .extracting(
            step -> step.instance().member().name(), step -> step.instance().stop().isPresent())
        .containsExactlyInAnyOrder(tuple("a", true), tuple("b", false));
  }

  // Scaling

  @Test
  @DisplayName("a scale-up is announced once all new ranks run")
  void scaleUp() {
    mesh.scale(MeshFixture.procShape("a", "b", "a", "b"));
    mesh.run(Ranks.of(2));
    assertThat(mesh.assignments.announced().size()).isEqualTo(2);
    mesh.run(Ranks.of(3));
    assertThat(mesh.events()).containsExactly("RESIZED 0-3");
    assertThat(mesh.placement()).containsExactly("a", "b", "a", "b");
  }

  @Test
  @DisplayName("a scale-down is announced before the surplus ranks stop")
  void scaleDown() {
    mesh.scale(MeshFixture.procShape("a"));
    assertThat(mesh.events()).containsExactly("RESIZED 0");
    assertThat(mesh.stops()).isEqualTo(Ranks.of(1));
    mesh.settle();
    assertThat(mesh.assignments.ranks()).isEqualTo(FIRST);
  }

  @Test
  @DisplayName("a scaling fails as a whole if one new rank does not start")
  void scalingFails() {
    mesh.broken = step -> step.ranks().contains(3);
    mesh.scale(MeshFixture.procShape("a", "b", "a", "b"));
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("a", "b");
    assertThat(mesh.desired.shape().size()).isEqualTo(2);
    assertThat(mesh.failures)
        .extracting(Failure::reason, Failure::ranks)
        .containsExactly(tuple(Reason.SCALE, Ranks.of(3)));
    assertThat(mesh.events()).noneMatch(event -> event.startsWith("RESIZED"));
  }

  @Test
  @DisplayName(
      "a rank that is added again while it stops starts afterwards, in a higher incarnation")
  void downAndUp() {
    mesh.scale(MeshFixture.procShape("a"));
    mesh.scale(MeshFixture.procShape("a", "b"));
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    mesh.settle();
    assertThat(mesh.placement()).containsExactly("a", "b");
    assertThat(mesh.incarnations()).containsExactly(1L, 2L);
  }

  // Actors and their procs

  @ParameterizedTest(name = "start-first: {0}")
  @ValueSource(booleans = {false, true})
  @DisplayName("actors follow their proc, with or without downtime")
  void follow(boolean startFirst) {
    mesh = MeshFixture.unspawnedActors(2, 2, Restart.never()).spawn();
    if (startFirst) {
      mesh.startFirst();
    }
    Member successor = MeshFixture.proc(1, 2);
    mesh.targets.set(1, Target.of(successor));
    mesh.settle();
    assertThat(mesh.ranks(slot -> slot.current().member().equals(successor)))
        .isEqualTo(Ranks.of(2, 3));
    assertThat(mesh.assignments.instances())
        .hasSize(2)
        .allMatch(placed -> placed.instance().isServing());
    assertThat(mesh.mostDown).isEqualTo(startFirst ? 0 : 2);
  }

  @Test
  @DisplayName("actors wait for their proc, and give up if it is not restarted")
  void procEnded() {
    mesh = MeshFixture.actors(2, Restart.onFailure());
    Target proc = mesh.targets.get(0);
    mesh.targets.set(0, proc.with(Target.State.PENDING, ""));
    mesh.fail(Ranks.of(0, 1));
    assertThat(mesh.waiting()).containsExactly("its proc does not run yet");
    mesh.targets.set(0, proc.with(Target.State.ENDED, "the proc gave up"));
    mesh.reconcile();
    assertThat(mesh.ranks(Outcome.GIVEN_UP)).isEqualTo(Ranks.of(0, 1));
  }
}
