package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class HangTest {

  private static final Ranks GUILTY = Ranks.of(0);
  private static final Ranks STALLED = Ranks.of(1);

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private List<FakeProc> procs;
  private FakeOwner owner;
  private FakeSubscriber hub;

  @BeforeEach
  void aMeshThatIsWatched() {
    procs = mesh.procMesh("workers", "hosts=2", mesh.host("alpha"), mesh.host("beta"));
    owner = mesh.owner();
    mesh.spawn(Order.actors("scores", "workers").ownedBy(owner));
    hub = mesh.hub();
    hub.subscribesTo("scores");
  }

  private void hostSays(RankReport... states) {
    StateReport report = new StateReport("scores", procs.get(0).name(), true, List.of(states));
    TestCluster.await(
        mesh.caller()
            .tell(Addresses.controller("scores"), Action.REPORT, report, Duration.ofSeconds(20)));
  }

  private static RankReport timeout() {
    MeshEvent event =
        FakeAgent.end(Subject.Kind.ACTOR, "scores[0]", Status.TIMEOUT, "it has blocked loop-1");
    return new RankReport(
        GUILTY,
        new ResourceState(Status.TIMEOUT, 1, ResourceState.LAST_GENERATION, Optional.of(event)));
  }

  private static RankReport stalled(Ranks ranks) {
    return warning(Kind.STALLED, ranks, "stalled by rank 0 of scores");
  }

  private static RankReport warning(Kind kind, Ranks ranks, String message) {
    MeshEvent event =
        new MeshEvent(
            kind,
            new Subject(Subject.Kind.ACTOR, "scores[0]"),
            Status.RUNNING,
            Cause.of(Cause.DetectedBy.PING, message),
            Instant.EPOCH);
    return new RankReport(ranks, new ResourceState(Status.RUNNING, 1, 0, Optional.of(event)));
  }

  @Test
  @DisplayName("the verdict of a watchdog is final, whatever number the agent is at")
  void verdictIsFinal() {
    hostSays(timeout());

    assertThat(owner.awaits(1).get(0).status()).isEqualTo(Status.TIMEOUT);
    assertThat(hub.awaits(Kind.FAILED).ranks()).isEqualTo(GUILTY);
    procs.get(0).says("scores", GUILTY, Status.RUNNING);
    procs.get(0).fails("scores", 0, "the same end, as the agent numbers it");
    mesh.awaitRounds(procs.get(1), "scores", 3);
    assertThat(mesh.statuses("scores")).containsExactly(Status.TIMEOUT, Status.RUNNING);
    assertThat(hub.failures(Kind.FAILED)).hasSize(1);
  }

  @Test
  @DisplayName("who is stalled stays as it is; subscribers are warned, the owner is not")
  void stalledIsAWarning() {
    hostSays(timeout(), stalled(STALLED));

    MeshEvent warning = hub.awaits(Kind.STALLED);
    assertThat(warning.ranks()).isEqualTo(STALLED);
    assertThat(warning.toString())
        .isEqualTo("scores, rank 1: scores[0] holds up others: stalled by rank 0 of scores");
    assertThat(owner.awaits(1)).hasSize(1);
    assertThat(mesh.statuses("scores")).containsExactly(Status.TIMEOUT, Status.RUNNING);
    assertThat(mesh.state("scores").outOfReach()).isEqualTo(Ranks.none());
    assertThat(mesh.state("scores").stalled()).isEqualTo(STALLED);
  }

  @Test
  @DisplayName("that the loop answers again is told to subscribers, of the living alone")
  void answersAgain() {
    hostSays(timeout(), stalled(STALLED));
    hostSays(warning(Kind.ANSWERS_AGAIN, GUILTY.union(STALLED), "loop-1 answers again"));

    assertThat(hub.awaits(Kind.ANSWERS_AGAIN).ranks()).isEqualTo(STALLED);
    assertThat(mesh.state("scores").stalled()).isEqualTo(Ranks.none());
    assertThat(owner.awaits(1)).hasSize(1);
    assertThat(mesh.statuses("scores")).containsExactly(Status.TIMEOUT, Status.RUNNING);
  }

  @Test
  @DisplayName("nobody is warned of a rank that has ended")
  void theDeadAreNotStalled() {
    hostSays(timeout());
    hostSays(stalled(GUILTY));
    hostSays(stalled(GUILTY.union(STALLED)));

    assertThat(hub.awaits(Kind.STALLED).ranks()).isEqualTo(STALLED);
    assertThat(hub.failures(Kind.STALLED)).hasSize(1);
  }
}
