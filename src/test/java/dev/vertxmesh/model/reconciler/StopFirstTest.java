package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Observed.Takeover;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What proves that the old instance of a stop-first rank has stopped. */
class StopFirstTest {

  private static final Ranks RANK = Ranks.of(0);

  private final MeshFixture mesh = MeshFixture.spread(1, "a", "b");
  private final Instance old = mesh.slot(0).current();

  private static Instance instance(String jvm, long incarnation) {
    return new Instance(
        MeshFixture.host(jvm, 0).member(), 1, incarnation, Status.RUNNING, Optional.empty());
  }

  @ParameterizedTest
  @EnumSource(names = {"UNRELEASED", "UNCONFIRMED", "LOST"})
  void terminationWithoutProofStartsNoSuccessor(Evidence evidence) {
    mesh.drain("a");
    mesh.observe(RANK, old, Status.FAILED, evidence);
    mesh.observe(RANK, old, Status.FAILED, evidence);
    mesh.observe(RANK, old, Status.STOPPING, Evidence.CURRENT);
    mesh.after(60_000);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    assertThat(mesh.waiting()).containsExactly("the old instance on a has not stopped");

    mesh.observe(RANK, old, Status.STOPPED, Evidence.REPORTED);
    assertThat(mesh.starts()).isEqualTo(RANK);
    assertThat(mesh.incarnations()).containsExactly(old.incarnation() + 1);
    assertThat(mesh.plan.durable()).as("a start on another JVM is stored first").isTrue();
  }

  @Test
  void terminationOfAnotherInstanceProvesNothing() {
    mesh.lose("a");
    mesh.observe(RANK, instance("b", 1), Status.STOPPED, Evidence.REPORTED);
    mesh.observe(RANK, instance("a", 2), Status.STOPPED, Evidence.REPORTED);

    assertThat(mesh.starts()).isEqualTo(Ranks.none());
  }

  @Test
  void reportReleasesOnlyTheRanksThatAreUndeployed() {
    MeshFixture pair = MeshFixture.spread(2, "a");
    Report failed = MeshFixture.report(new Placed(Ranks.of(0, 1), old), Status.FAILED);
    pair.reconcile(failed.splitAt(Ranks.of(0, 1)));
    assertThat(pair.plannedSteps()).isEmpty();

    pair.reconcile(failed.splitAt(Ranks.of(1)));
    assertThat(pair.starts()).isEqualTo(RANK);
    pair.reconcile(failed.splitAt(Ranks.none()));
    assertThat(pair.starts()).isEqualTo(Ranks.of(0, 1));
  }

  @Test
  void unassignedInstanceIsStoppedBeforeItsRankRestarts() {
    mesh.observe(RANK, instance("b", 9), Status.RUNNING, Evidence.CURRENT);
    mesh.fail(RANK);

    assertThat(mesh.stops()).isEqualTo(RANK);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
  }

  @Test
  void startThatIsConfirmedLateStillHoldsUpItsSuccessor() {
    mesh.fail(RANK);
    Instance starting = mesh.slot(0).current();
    mesh.observe(RANK, starting, Status.TIMEOUT, Evidence.UNCONFIRMED);
    mesh.observe(RANK, starting, Status.RUNNING, Evidence.CURRENT);

    assertThat(mesh.assignments.instances())
        .extracting(one -> one.instance().status())
        .containsExactly(Status.INITIALIZING);
    assertThat(mesh.stops()).isEqualTo(RANK);
  }

  @Test
  void restartThatALostControllerMayHaveSentHoldsUpTheFailover() {
    mesh.takeover = new Takeover(RANK, 100);
    mesh.fail(RANK);
    mesh.takeover = new Takeover(Ranks.none(), 100);
    mesh.lostNodes.add(old.member().node());
    mesh.observe(RANK, old, Status.FAILED, Evidence.LOST);

    assertThat(mesh.starts()).isEqualTo(Ranks.none());
  }

  @ParameterizedTest
  @CsvSource({"a, 100, true", "a, 101, false", "b, 100, false", "a, 1, false"})
  void onlyARestartInPlaceByAnEarlierControllerIsAdopted(
      String jvm, long incarnation, boolean isAdopted) {
    mesh.takeover = new Takeover(RANK, 100);
    mesh.fail(RANK);
    mesh.observe(RANK, instance(jvm, incarnation), Status.RUNNING, Evidence.CURRENT);

    assertThat(isAdopted ? mesh.serving() : mesh.stops()).isEqualTo(RANK);
  }

  @Test
  void rankThatWasStoppedDuringAPartitionIsNotReinstated() {
    mesh.lose("a");
    mesh.stop(RANK);
    mesh.lostNodes.clear();
    mesh.observe(RANK, old, Status.RUNNING, Evidence.CURRENT);

    assertThat(mesh.serving()).isEqualTo(Ranks.none());
    assertThat(mesh.stops()).isEqualTo(RANK);
  }

  @Test
  void rankThatIsRemovedAndAddedWaitsForItsLostInstance() {
    MeshFixture pair = MeshFixture.spread(2, "a", "b");
    Shape two = pair.desired.shape();
    pair.lose("b");
    pair.scale(mesh.desired.shape());
    pair.scale(two);
    pair.settle();

    assertThat(pair.placement()).containsExactly("a", "-");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void instanceThatARestartedHostHasAdoptedIsTrackedOnItsNewNode(boolean wasLost) {
    if (wasLost) {
      mesh.lose("a");
    }
    Instance adopted = old.on(Member.host("a", "restarted"));
    mesh.observe(RANK, adopted, Status.RUNNING, Evidence.ADOPTED);

    assertThat(mesh.assignments.instances()).containsExactly(new Placed(RANK, adopted));
    assertThat(mesh.plan.durable()).isTrue();
  }

  @Test
  void unstoredRestartThatIsStillStoppingHoldsUpItsSuccessor() {
    mesh.takeover = new Takeover(RANK, 100);
    mesh.fail(RANK);
    mesh.takeover = new Takeover(Ranks.none(), 100);
    mesh.observe(RANK, instance("a", 2), Status.STOPPING, Evidence.REPORTED);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());
    assertThat(mesh.slot(0).status()).isEqualTo(Status.STOPPING);
  }

  @Test
  void unstoredRestartOfAStoppedRankIsStopped() {
    mesh.stop(RANK);
    mesh.settle();
    mesh.takeover = new Takeover(RANK, 100);
    mesh.observe(RANK, instance("a", 2), Status.RUNNING, Evidence.CURRENT);
    assertThat(mesh.stops()).isEqualTo(RANK);
  }
}
