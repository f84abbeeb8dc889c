package dev.vertxmesh.proc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.Samples;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ActorStatesTest {

  private static final MeshEvent CRASH = Samples.ended(Status.FAILED, "no model");
  private static final MeshEvent OTHER_CRASH = Samples.ended(Status.FAILED, "no memory");
  private static final MeshEvent STOP = Samples.ended(Status.STOPPED, "asked");

  private final ActorStates ledger = new ActorStates(10, 4, 2);

  @Test
  @DisplayName("the states cover consecutive ranks of the mesh, and begin as initializing")
  void begins() {
    assertThat(ledger.ranks()).isEqualTo(Ranks.parse("10-13"));
    assertThat(ledger.report(ledger.ranks()))
        .containsExactly(
            new RankReport(Ranks.parse("10-13"), ResourceState.of(Status.INITIALIZING, 2, 1)));
  }

  @Test
  @DisplayName("the status only moves forward, and each change increases the generation")
  void moves() {
    assertThat(ledger.move(ledger.ranks(), Status.RUNNING)).isEqualTo(ledger.ranks());
    assertThat(ledger.move(ledger.ranks(), Status.RUNNING)).isEqualTo(Ranks.none());
    ledger.move(Ranks.of(12), Status.STOPPING);
    assertThat(ledger.move(Ranks.of(12), Status.RUNNING)).isEqualTo(Ranks.none());
    assertThat(ledger.status(12)).isEqualTo(Status.STOPPING);
    assertThat(ledger.report(Ranks.parse("11-12")))
        .containsExactly(
            new RankReport(Ranks.of(11), ResourceState.of(Status.RUNNING, 2, 2)),
            new RankReport(Ranks.of(12), ResourceState.of(Status.STOPPING, 2, 3)));
  }

  @Test
  @DisplayName("a rank terminates once, and keeps its first cause")
  void endsOnce() {
    assertThat(ledger.terminate(Ranks.of(11), CRASH)).isEqualTo(Ranks.of(11));
    assertThat(ledger.terminate(Ranks.parse("11-12"), STOP)).isEqualTo(Ranks.of(12));
    assertThat(ledger.report(Ranks.parse("11-13")))
        .extracting(report -> report.state().event())
        .containsExactlyInAnyOrder(Optional.of(CRASH), Optional.of(STOP), Optional.empty());
    assertThat(ledger.terminate(Ranks.of(11), Samples.ended(Status.TIMEOUT, "hung")))
        .isEqualTo(Ranks.none());
  }

  @Test
  @DisplayName("terminated ranks are grouped into one report per cause")
  void reportsByCause() {
    ledger.terminate(Ranks.of(10, 12), CRASH);
    ledger.terminate(Ranks.of(11), OTHER_CRASH);
    ResourceState first = new ResourceState(Status.FAILED, 2, 2, Optional.of(CRASH));
    ResourceState second = new ResourceState(Status.FAILED, 2, 2, Optional.of(OTHER_CRASH));
    assertThat(ledger.report(Ranks.parse("10-12")))
        .isEqualTo(
            List.of(new RankReport(Ranks.of(10, 12), first), new RankReport(Ranks.of(11), second)));
  }

  @Test
  @DisplayName("the group is gone once its last rank has terminated")
  void allGone() {
    ledger.terminate(Ranks.parse("10-12"), STOP);
    assertThat(ledger.isAllTerminated()).isFalse();
    ledger.terminate(Ranks.of(13), CRASH);
    assertThat(ledger.isAllTerminated()).isTrue();
  }
}
