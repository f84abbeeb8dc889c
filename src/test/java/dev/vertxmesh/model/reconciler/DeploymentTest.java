package dev.vertxmesh.model.reconciler;

import static dev.vertxmesh.model.reconciler.MeshFixture.STOP_DEADLINE;
import static dev.vertxmesh.model.reconciler.MeshFixture.procShape;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Deployment.Stage;
import dev.vertxmesh.model.reconciler.Observed.Followers;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Rollout.Terms;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** A service of two replicas, which is deployed with version 2 and three replicas. */
class DeploymentTest {

  private static final Shape THREE = procShape("a", "b", "a");

  private final MeshFixture service = MeshFixture.procs(Restart.always(), "a", "b").startFirst();

  @Test
  void updatesTheVersionFirstAndTheActorsLast() {
    deploy();
    service.stepUntil(() -> stage() != Stage.UPDATING);
    assertThat(versions()).containsOnly(2);
    service.settle();
    assertThat(versions()).containsExactly(2, 2, 2);
    assertThat(stage()).isEqualTo(Stage.SCALING);

    follow(Optional.empty());
    assertThat(stage()).isEqualTo(Stage.COMPLETE);
  }

  @Test
  void actorMeshReplyForAnOlderGenerationIsIgnored() {
    service.followers = new Followers(service.desired.generation(), 3, Optional.of("outdated"));
    deploy();
    service.settle();
    assertThat(stage()).isEqualTo(Stage.SCALING);
  }

  @Test
  void aBadVersionChangesNothing() {
    service.broken = placed -> placed.instance().version() == 2;
    deploy();
    service.settle();
    assertUnchanged("no model");
  }

  @Test
  void aReplicaThatDoesNotStartAlsoRollsBackTheVersion() {
    service.broken = placed -> placed.ranks().contains(2);
    deploy();
    service.settle();
    assertUnchanged("no model");
  }

  @Test
  void anActorThatDoesNotStartRollsBackVersionAndScaling() {
    deploy();
    service.settle();
    follow(Optional.of("no database"));
    assertUnchanged("no database");
  }

  @Test
  void rollbackSupersedesTheDeploymentAndKeepsTheReplicaCount() {
    deploy();
    service.step();
    service.rollBack();
    service.settle();
    assertThat(stage()).isEqualTo(Stage.SUPERSEDED);
    assertThat(versions()).containsExactly(1, 1);
  }

  @Test
  void aStopFirstVersionNeverRunsBesideAnother() {
    service.policy = service.policy.forService(Set.of(2), false, STOP_DEADLINE);
    service.broken = placed -> placed.instance().version() == 2 && placed.ranks().contains(1);
    deploy();
    service.stepUntil(this::requireOneInstancePerRank);
    assertUnchanged("no model");
    assertThat(service.mostDown).isEqualTo(1);
  }

  @Test
  void stopFirstReplicasRestartOneAtATime() {
    service.policy = service.policy.forService(Set.of(1), false, STOP_DEADLINE);
    long before = service.assignments.incarnation();
    service.restart(Ranks.range(0, 2));
    service.stepUntil(this::requireOneInstancePerRank);
    assertThat(service.mostDown).isEqualTo(1);
    assertThat(service.assignments.instances())
        .hasSize(2)
        .allMatch(placed -> placed.instance().incarnation() > before);
  }

  @Test
  @DisplayName("an actor does not start on a standalone proc, but waits for a clustered one")
  void theActorOfAStandaloneReplicaWaitsForAClusteredProc() {
    MeshFixture actors = MeshFixture.unspawnedActors(1, 1, Restart.always());
    actors.targets.set(0, actors.targets.get(0).with(Target.State.PENDING, Target.STANDALONE));
    actors.settle();
    assertThat(actors.assignments.instances()).isEmpty();

    Member clustered = MeshFixture.proc(0, 2);
    actors.targets.set(0, Target.of(clustered).with(Target.State.TRIAL, ""));
    actors.settle();
    assertThat(actors.assignments.instances())
        .singleElement()
        .matches(one -> one.instance().isServing() && one.instance().member().equals(clustered));
  }

  @Test
  void newServiceStartsNothingUntilItsBeforeUpdateHasSucceeded() {
    service.desired = Desired.afterBeforeUpdate(Deployment.first("test", THREE));
    service.assignments = Assignments.of(service.desired.shape());
    service.settle();
    assertThat(service.assignments.incarnation()).isZero();
    service.request(service.desired.startFirstDeployment());
    service.settle();
    assertThat(versions()).containsExactly(1, 1, 1);
  }

  @Test
  void stopSupersedesTheDeployment() {
    deploy();
    service.request(service.desired.terminate(Stop.killed("enough"), true));
    service.settle();
    assertThat(stage()).isEqualTo(Stage.SUPERSEDED);
    assertThat(service.assignments.instances()).isEmpty();
  }

  @Test
  void laterDeploymentSupersedesTheOpenOneAndKeepsEarlierOutcomes() {
    deploy();
    service.settle();
    follow(Optional.empty());
    Desired later =
        service
            .desired
            .deploy("blocked", Optional.empty(), THREE)
            .deployAfterBeforeUpdate("last", "request", THREE)
            .deploy("last", Optional.empty(), THREE);
    service.request(later);
    follow(Optional.empty());
    assertThat(service.desired.deployments())
        .extracting(one -> one.id() + " " + one.stage())
        .containsExactly("test COMPLETE", "blocked SUPERSEDED", "last COMPLETE");
  }

  @Test
  void completionWaitsForProcsAndActorsAndIsStoredFirst() {
    service.request(service.desired.deploy("test", Optional.empty(), THREE));
    Followers all = new Followers(service.desired.generation(), 3, Optional.empty());
    service.followers = all;
    service.reconcile();
    service.followers = new Followers(all.generation(), 2, Optional.empty());
    service.settle();
    assertThat(stage()).isEqualTo(Stage.SCALING);
    service.followers = all;
    service.reconcile();
    assertThat(stage()).isEqualTo(Stage.COMPLETE);
    assertThat(service.plan.durable()).isTrue();
  }

  @Test
  void deploymentOfARunningServiceNeitherCreatesItNorAwaitsABeforeUpdate() {
    deploy();

    assertThat(service.desired.openDeployment().orElseThrow().isFirst()).isFalse();
    assertThat(service.desired.awaitingBeforeUpdate()).isEmpty();
    assertThat(Desired.of(Deployment.first("new", THREE)).deployments())
        .singleElement()
        .matches(Deployment::isFirst);
  }

  @Test
  void outcomesOfTheLastEightDeploymentsAreKept() {
    Desired desired = service.desired;
    for (int id = 0; id < 10; id++) {
      desired = desired.deploy(String.valueOf(id), Optional.empty(), THREE);
    }

    assertThat(desired.deployments()).extracting(Deployment::id).hasSize(8).startsWith("2");
  }

  @Test
  void failedRestartDoesNotUndoADeployment() {
    deploy();
    service.settle();
    service.broken = any -> true;
    service.restart(Ranks.of(0));
    service.settle();

    assertThat(service.failures).hasSize(1);
    assertThat(stage()).isEqualTo(Stage.SCALING);
  }

  private void deploy() {
    Terms terms =
        new Terms(service.desired.generation() + 1, "deployment", 1, 0, 0, true, Optional.empty());
    Rollout update = service.desired.rollout().forward(2, service.assignments.incarnation(), terms);
    service.request(service.desired.deploy("test", Optional.of(update), THREE));
  }

  private void follow(Optional<String> failure) {
    service.followers = new Followers(service.desired.generation(), 3, failure);
    service.settle();
  }

  private Stage stage() {
    return service.desired.deployments().get(0).stage();
  }

  /** The versions of the instances that are not being stopped, one for each rank. */
  private List<Integer> versions() {
    return service.assignments.instances().stream()
        .filter(placed -> placed.instance().stop().isEmpty())
        .flatMap(placed -> placed.ranks().stream().mapToObj(rank -> placed.instance().version()))
        .toList();
  }

  private boolean requireOneInstancePerRank() {
    assertThat(
            service.assignments.instances().stream().map(Placed::ranks).flatMapToInt(Ranks::stream))
        .doesNotHaveDuplicates();
    return false;
  }

  private void assertUnchanged(String cause) {
    assertThat(stage()).isEqualTo(Stage.FAILED);
    assertThat(service.desired.deployments().get(0).failure()).contains(cause);
    assertThat(versions()).containsExactly(1, 1);
    assertThat(service.desired.shape().size()).isEqualTo(2);
    assertThat(service.desired.rollout().lastGood()).isEqualTo(1);
    assertThat(service.desired.rollout().previous()).isZero();
  }
}
