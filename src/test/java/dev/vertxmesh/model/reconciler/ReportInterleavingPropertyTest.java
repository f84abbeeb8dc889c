package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Observed.Report;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Label;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

@Label("late, repeated and reordered reports")
class ReportInterleavingPropertyTest {

  private static final int RANKS = 6;
  private static final Ranks ALL = Ranks.range(0, RANKS);

  /** Some actors reach a status; with {@code poll} their proc then reports all ranks. */
  record Step(Ranks ranks, Status status, boolean poll) {}

  @Property(tries = 300)
  @Label("the reports of one incarnation lead to the same state in any order and any batches")
  void reportOrderDoesNotAffectTheState(@ForAll("steps") List<Step> steps, @ForAll Random random) {
    MeshFixture inOrder = spawning(Restart.never());
    List<Report> reports = new ArrayList<>();
    steps.forEach(step -> play(inOrder, step, reports));

    MeshFixture mesh = spawning(Restart.never());
    List<Report> shuffled = shuffled(reports, random);
    for (int from = 0; from < shuffled.size(); ) {
      int to = Math.min(shuffled.size(), from + 1 + random.nextInt(4));
      mesh.reconcile(shuffled.subList(from, to));
      from = to;
    }

    assertThat(states(mesh)).isEqualTo(states(inOrder));
    assertThat(ends(mesh)).containsExactlyInAnyOrderElementsOf(ends(inOrder));
  }

  @Property(tries = 300)
  @Label("repeating earlier reports between restarts changes no assignment and causes no event")
  void repeatedReportsChangeNothing(@ForAll("steps") List<Step> steps, @ForAll Random random) {
    MeshFixture mesh = spawning(Restart.always());
    List<Report> reports = new ArrayList<>();
    for (Step step : steps) {
      play(mesh, step, reports);
      mesh.after(random.nextInt(3_000));
      Assignments before = mesh.assignments;
      mesh.reconcile(shuffled(reports, random));
      assertThat(mesh.assignments).isSameAs(before);
      assertThat(mesh.plan.ends()).isEmpty();
      assertThat(mesh.plan.announcements()).isEmpty();
    }
  }

  @Property(tries = 300)
  @Label("with terminations that the host observes in between, each rank still ends exactly once")
  void eachRankTerminatesExactlyOnce(@ForAll("steps") List<Step> steps, @ForAll Random random) {
    MeshFixture source = spawning(Restart.never());
    List<Report> reports = new ArrayList<>();
    steps.forEach(step -> play(source, step, reports));

    MeshFixture mesh = spawning(Restart.never());
    for (Report report : shuffled(reports, random)) {
      mesh.reconcile(List.of(report));
      if (random.nextInt(4) == 0) {
        mesh.end(Ranks.of(random.nextInt(RANKS)), Status.FAILED, DetectedBy.POLL, "gone");
      }
    }
    mesh.end(ALL, Status.FAILED, DetectedBy.PROCESS_EXIT, "its proc has exited");

    assertThat(ends(mesh)).containsExactlyInAnyOrder(0, 1, 2, 3, 4, 5);
    assertThat(mesh.assignments.instances()).isEmpty();
  }

  private static MeshFixture spawning(Restart restart) {
    MeshFixture mesh = MeshFixture.unspawnedActors(2, RANKS / 2, restart);
    mesh.reconcile();
    return mesh;
  }

  /** Delivers the reports of a step, and adds them to {@code sent}. */
  private static void play(MeshFixture mesh, Step step, List<Report> sent) {
    List<Report> reports =
        mesh.current(step.ranks())
            .filter(placed -> placed.instance().isAlive())
            .map(placed -> MeshFixture.report(placed, step.status()))
            .toList();
    mesh.reconcile(reports);
    sent.addAll(reports);
    if (step.poll()) {
      mesh.current(ALL)
          .filter(placed -> placed.instance().status() != Status.NOT_EXIST)
          .forEach(placed -> sent.add(MeshFixture.report(placed, placed.instance().status())));
    }
  }

  /** All of {@code reports}, a third of them twice, in any order. */
  private static List<Report> shuffled(List<Report> reports, Random random) {
    List<Report> delivered = new ArrayList<>(reports);
    reports.stream().filter(report -> random.nextInt(3) == 0).forEach(delivered::add);
    Collections.shuffle(delivered, random);
    return delivered;
  }

  /**
   * A rank that is stopping before it was seen running is still being spawned: only that differs.
   */
  private static List<String> states(MeshFixture mesh) {
    return ALL.stream()
        .mapToObj(mesh::slot)
        .map(slot -> slot.current() + " " + slot.outcome())
        .toList();
  }

  private static List<Integer> ends(MeshFixture mesh) {
    return mesh.ends.stream().flatMap(end -> end.event().ranks().stream().boxed()).toList();
  }

  @Provide
  Arbitrary<List<Step>> steps() {
    Arbitrary<Ranks> ranks =
        Arbitraries.integers()
            .between(0, RANKS - 1)
            .set()
            .ofMinSize(1)
            .map(set -> Ranks.of(set.stream().mapToInt(Integer::intValue).toArray()));
    Arbitrary<Status> statuses =
        Arbitraries.of(
            Status.INITIALIZING,
            Status.RUNNING,
            Status.STOPPING,
            Status.STOPPED,
            Status.FAILED,
            Status.TIMEOUT);
    return Combinators.combine(ranks, statuses, Arbitraries.of(true, false))
        .as(Step::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(15);
  }
}
