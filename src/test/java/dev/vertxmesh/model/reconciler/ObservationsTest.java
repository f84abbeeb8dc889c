package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("which reports change the assignments")
class ObservationsTest {

  private static final Ranks ONE = Ranks.of(1);
  private static final List<Status> REPORTED =
      List.of(
          Status.INITIALIZING,
          Status.RUNNING,
          Status.STOPPING,
          Status.STOPPED,
          Status.FAILED,
          Status.TIMEOUT);

  private final MeshFixture mesh = MeshFixture.unspawnedActors(1, 3, Restart.never());

  ObservationsTest() {
    mesh.assignments = mesh.assignments.after(4);
    mesh.reconcile();
  }

  static Stream<Arguments> storedAndIncoming() {
    return REPORTED.stream()
        .flatMap(stored -> REPORTED.stream().map(incoming -> Arguments.of(stored, incoming)));
  }

  private void report(
      Ranks ranks, Member member, long incarnation, Status status, Evidence evidence) {
    Placed placed =
        new Placed(ranks, new Instance(member, 1, incarnation, status, Optional.empty()));
    mesh.reconcile(
        List.of(MeshFixture.report(placed, status, DetectedBy.ESCAPE, "broken", evidence)));
  }

  private void report(Ranks ranks, Status status) {
    report(ranks, MeshFixture.proc(0, 1), 5, status, Evidence.REPORTED);
  }

  @ParameterizedTest(name = "{0}, then {1}")
  @MethodSource("storedAndIncoming")
  @DisplayName("a status only moves forward, and a termination is final")
  void forward(Status stored, Status incoming) {
    report(ONE, stored);
    report(ONE, incoming);
    boolean accepted = !stored.isTerminated() && incoming.compareTo(stored) > 0;
    assertThat(mesh.slot(1).status()).isEqualTo(accepted ? incoming : stored);
    assertThat(mesh.ends).hasSize(stored.isTerminated() || incoming.isTerminated() ? 1 : 0);
    assertThat(mesh.starts()).as("the ranks without a report").isEqualTo(Ranks.of(0, 2));
  }

  @Test
  @DisplayName("reports about another incarnation, member or rank change nothing")
  void others() {
    Assignments before = mesh.assignments;
    for (Status status : REPORTED) {
      report(ONE, MeshFixture.proc(0, 1), 4, status, Evidence.REPORTED);
      report(ONE, MeshFixture.proc(0, 1), 6, status, Evidence.REPORTED);
      report(ONE, MeshFixture.proc(0, 2), 5, status, Evidence.REPORTED);
      report(Ranks.of(3), status);
    }
    assertThat(mesh.assignments).isSameAs(before);
    assertThat(mesh.ends).isEmpty();
  }

  @Test
  @DisplayName("a termination is published only for the ranks that were still alive")
  void onlyNewEnds() {
    report(Ranks.of(0), Status.FAILED);
    report(Ranks.range(0, 3), Status.FAILED);
    assertThat(mesh.ends)
        .extracting(end -> end.event().ranks())
        .containsExactly(Ranks.of(0), Ranks.of(1, 2));
    assertThat(mesh.assignments.instances()).isEmpty();
  }

  @Test
  @DisplayName("an unassigned instance is stopped once a current report shows it")
  void stray() {
    mesh.settle();
    report(Ranks.of(7), MeshFixture.proc(0, 1), 2, Status.RUNNING, Evidence.CURRENT);
    assertThat(mesh.stops()).isEqualTo(Ranks.of(7));
    mesh.step();
    assertThat(mesh.assignments.leftovers().all()).isEmpty();
    assertThat(mesh.ends).isEmpty();
  }

  @Test
  @Tag("computing")
  @DisplayName("the allocation for a one-rank report barely grows from 10,000 to 1,000,000 runs")
  void independentOfOtherRanks() {
    assertThat(bytesOfOneChange(1_000_000)).isLessThan(2 * bytesOfOneChange(10_000));
  }

  /** The mean of 100 plans, while every second rank is stopping. */
  private static long bytesOfOneChange(int size) {
    MeshFixture large = MeshFixture.actors(size, Restart.never());
    Instance running = large.slot(0).current();
    Ranks even = Ranks.of(IntStream.range(0, size / 2).map(half -> 2 * half).toArray());
    large.reconcile(List.of(MeshFixture.report(new Placed(even, running), Status.STOPPING)));
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int change = 0; change < 100; change++) {
      Placed odd = new Placed(Ranks.of(change * (size / 100) + 21), running);
      large.reconcile(List.of(MeshFixture.report(odd, Status.STOPPING)));
    }
    long bytes = threads.getCurrentThreadAllocatedBytes() - before;
    assertThat(large.ranks(slot -> slot.status() == Status.STOPPING).size())
        .isEqualTo(size / 2 + 100);
    return bytes / 100;
  }

  @Test
  @DisplayName("an instance whose start was not confirmed is killed")
  void unconfirmed() {
    mesh.run(Ranks.of(0, 2));
    report(ONE, MeshFixture.proc(0, 1), 5, Status.TIMEOUT, Evidence.UNCONFIRMED);
    assertThat(mesh.stops()).isEqualTo(ONE);
    assertThat(mesh.plannedSteps().get(0).instance().stop().map(Stop::kill)).contains(true);
  }
}
