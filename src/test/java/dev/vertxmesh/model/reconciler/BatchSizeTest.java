package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Moves;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;

/** A second JVM joins 256 shards. */
class BatchSizeTest {

  private final MeshFixture mesh = MeshFixture.spread(256, "a");
  private final BatchSize size = new BatchSize(true);

  /** Returns the sizes of the batches, given how long each takes to stop. */
  private List<Integer> rebalance(IntToLongFunction stopTime) {
    mesh.put(
        new Host(
            MeshFixture.host("b", 0).member(), 0, 64, true, false, true, Optional.of(mesh.now)));
    List<Integer> batches = new ArrayList<>();
    mesh.now += Host.WARM_UP_MS;
    while (true) {
      mesh.moves = new Moves(size.next(mesh.now), Ranks.none(), 0);
      mesh.after(1_000);
      observe();
      if (mesh.stops().isEmpty()) {
        return batches;
      }
      batches.add(mesh.stops().size());
      mesh.now += stopTime.applyAsLong(mesh.stops().size());
      mesh.moves = new Moves(0, Ranks.none(), 0);
      mesh.step();
      observe();
      mesh.settle();
      observe();
    }
  }

  private void observe() {
    size.onPlan(mesh.assignments.slots(), Ranks.none(), mesh.now);
  }

  @Test
  void quickStopsSoonMoveAnEighthAtATime() {
    assertThat(rebalance(ranks -> 50)).containsExactly(1, 4, 16, 32, 32, 32, 11);
    assertThat(size.next(mesh.now + 60_000)).as("the next rebalancing").isOne();
  }

  @Test
  void slowStopsThatRunSideBySideGetLargeBatches() {
    assertThat(rebalance(ranks -> 6_000)).hasSizeLessThan(15).anyMatch(ranks -> ranks > 16);
  }

  @Test
  void stopsThatQueueGetSmallBatches() {
    List<Integer> batches = rebalance(ranks -> ranks * 4_000L);

    assertThat(batches).containsOnly(1, 2);
    assertThat(batches.stream().mapToInt(ranks -> ranks).sum()).isEqualTo(128);
  }
}
