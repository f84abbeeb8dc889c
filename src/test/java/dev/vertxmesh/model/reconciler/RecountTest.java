package dev.vertxmesh.model.reconciler;

import static dev.vertxmesh.model.reconciler.MeshFixture.STOP_DEADLINE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The count of a spread mesh changes from four ranks. */
class RecountTest {

  private static final Ranks OLD = Ranks.range(0, 4);

  private final MeshFixture mesh = MeshFixture.spread(OLD.size(), "a", "b");

  @ParameterizedTest
  @ValueSource(ints = {2, 6})
  void ranksOfBothCountsStartTogetherOnceAllHaveStopped(int count) {
    long before = mesh.assignments.incarnation();

    recount(count);
    assertThat(mesh.stops()).isEqualTo(OLD);
    stopped(Ranks.range(0, 3));
    assertThat(mesh.starts()).isEqualTo(Ranks.none());

    stopped(Ranks.of(3));
    assertThat(mesh.starts()).isEqualTo(OLD.union(Ranks.range(0, count)));
    assertThat(mesh.incarnations().stream().distinct()).singleElement().isNotEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 6})
  void sendersLearnOfTheCountOnceAllRanksRun(int count) {
    recount(count);
    stopped(OLD);

    mesh.run(mesh.starts().minus(Ranks.of(1)));
    assertThat(announced()).isEqualTo(OLD.size());
    assertThat(mesh.stops()).isEqualTo(Ranks.none());

    mesh.run(Ranks.of(1));
    assertThat(announced()).isEqualTo(count);
    mesh.settle();
    assertThat(mesh.serving()).isEqualTo(Ranks.range(0, count));
  }

  @Test
  void stopThatHangsHoldsTheOthersUntilItsDeadline() {
    recount(6);
    stopped(Ranks.range(0, 3));

    mesh.after(STOP_DEADLINE - 1);
    assertThat(mesh.starts()).isEqualTo(Ranks.none());

    mesh.after(1);
    assertThat(mesh.starts()).isEqualTo(Ranks.of(0, 1, 2, 4, 5));
  }

  @Test
  void startThatHangsHoldsTheCountForTwoDeadlines() {
    recount(6);
    stopped(OLD);
    mesh.run(Ranks.range(1, 6));

    mesh.after(2 * STOP_DEADLINE - 1);
    assertThat(announced()).isEqualTo(OLD.size());

    mesh.after(1);
    assertThat(announced()).isEqualTo(6);
  }

  @Test
  void startThatFailsDoesNotHoldTheCount() {
    mesh.broken = start -> start.ranks().contains(5);

    recount(6);
    mesh.settle();

    assertThat(announced()).isEqualTo(6);
    assertThat(mesh.serving().contains(5)).isFalse();
  }

  private void recount(int count) {
    Shape shape = new Shape(Extent.of("actors", count), count, 1, List.of(), false, "actors");
    mesh.request(Recount.request(mesh.desired, mesh.assignments, shape));
  }

  private void stopped(Ranks ranks) {
    mesh.end(ranks, Status.STOPPED, DetectedBy.REQUEST, "asked");
  }

  private int announced() {
    return mesh.assignments.announced().size();
  }
}
