package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired.RestartRequest;
import dev.vertxmesh.model.reconciler.Desired.StopRequest;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("how requests edit the desired state")
class DesiredTest {

  private static final Stop GRACEFUL = Stop.graceful("not needed", 1_000);
  private static final Stop KILL = new Stop("it hangs", 0, true, false);

  private final Desired initial = Desired.of(MeshFixture.actorShape(2, 4));

  private static StopRequest stop(String ranks, Stop how) {
    return new StopRequest(Ranks.parse(ranks), how, false);
  }

  private static RestartRequest restart(String ranks, long upTo) {
    return new RestartRequest(Ranks.parse(ranks), upTo, "test", 0);
  }

  @Test
  @DisplayName("each request raises the generation, and progress does not")
  void generation() {
    Desired restarting = initial.restart(restart("0", 1));
    assertThat(
            List.of(
                restarting,
                initial.stop(stop("0", KILL)),
                initial.terminate(KILL, true),
                initial.scale(MeshFixture.actorShape(2, 1)),
                initial.roll(Rollout.INITIAL),
                restarting.withoutRestarts(Ranks.of(0))))
        .extracting(Desired::generation)
        .containsOnly(initial.generation() + 1);
  }

  @Test
  @DisplayName("a kill overrides an earlier stop; another stop does not")
  void kill() {
    Desired desired =
        initial.stop(stop("0-1", GRACEFUL)).stop(stop("1-2", KILL)).stop(stop("0-3", GRACEFUL));
    assertThat(desired.stops())
        .containsExactly(stop("0", GRACEFUL), stop("1-2", KILL), stop("3", GRACEFUL));
  }

  @Test
  @DisplayName("the latest stop or restart of a rank wins")
  void laterWins() {
    Desired desired =
        initial
            .stop(stop("0-2", GRACEFUL))
            .restart(restart("1-4", 1))
            .stop(stop("2", GRACEFUL))
            .restart(restart("4", 5));
    assertThat(desired.stopped()).isEqualTo(Ranks.of(0, 2));
    assertThat(desired.restarts()).containsExactly(restart("1,3", 1), restart("4", 5));
  }

  @Test
  @DisplayName("a rank that is removed and added again is neither stopped nor restarted")
  void scaling() {
    Desired desired =
        initial
            .stop(stop("3-4", GRACEFUL))
            .restart(restart("7", 1))
            .scale(MeshFixture.actorShape(1, 4))
            .scale(initial.shape());
    assertThat(desired.stopped()).isEqualTo(Ranks.of(3));
    assertThat(desired.restarts()).isEmpty();
  }

  @Test
  @DisplayName("terminating stops all ranks, and remembers which of them the owner stopped")
  void terminate() {
    Desired desired =
        initial.stop(stop("0", GRACEFUL)).restart(restart("1", 1)).terminate(GRACEFUL, true);
    assertThat(desired.terminating()).isTrue();
    assertThat(desired.stopped()).isEqualTo(Ranks.range(0, 8));
    assertThat(desired.restarts()).isEmpty();
    assertThat(desired.isStoppedByOwner(Ranks.range(1, 8))).isTrue();
    assertThat(desired.isStoppedByOwner(Ranks.range(0, 2))).isFalse();
  }

  @Test
  @DisplayName("a mesh that has terminated is stored with all ranks stopped")
  void terminated() {
    Desired desired = initial.restart(restart("1", 1)).terminated(GRACEFUL);
    assertThat(desired.terminating()).isTrue();
    assertThat(desired.isStopped()).isTrue();
    assertThat(desired.restarts()).isEmpty();
  }
}
