package dev.vertxmesh.controller.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PlanInputTest {

  private static final int FEW_SLOTS = 10;
  private static final int MANY_SLOTS = 100_000;

  private static List<Report> reports(int count, int ranksEach) {
    return IntStream.range(0, count)
        .mapToObj(
            index ->
                new Report(
                    Ranks.range(index * ranksEach, (index + 1) * ranksEach),
                    Member.host("alpha", "node"),
                    1,
                    Status.RUNNING,
                    Optional.empty(),
                    Evidence.REPORTED))
        .toList();
  }

  @Test
  void ranksThatDifferAreSpreadOverPlansInTheirOrder() {
    List<Report> all = reports(5, 1_000);
    Queue<Report> waiting = new ArrayDeque<>(all);

    assertThat(PlanInput.take(waiting, MANY_SLOTS)).isEqualTo(all.subList(0, 2));
    assertThat(waiting).containsExactlyElementsOf(all.subList(2, 5));
  }

  @Test
  void reportIsNeverTooLargeForAPlan() {
    assertThat(PlanInput.take(new ArrayDeque<>(reports(2, 25_000)), MANY_SLOTS)).hasSize(1);
  }

  @Test
  void ranksThatAreAlikeShareOnePlan() {
    assertThat(PlanInput.take(new ArrayDeque<>(reports(4, 25_000)), FEW_SLOTS)).hasSize(4);
  }

  @Test
  void planTakesALimitedNumberOfReports() {
    assertThat(PlanInput.take(new ArrayDeque<>(reports(600, 1)), FEW_SLOTS)).hasSize(500);
  }
}
