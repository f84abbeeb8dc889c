package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The broker returns for half of the ranks of three busy JVMs. Each JVM has a speed of its own, and
 * its reports arrive late, so the controller hears of some refusals after the first successes.
 */
@Tag("computing")
class BusyRecoveryTest {

  private static final long STEP = 100;
  private static final int SHARE = 3_000;
  private static final int RANKS = 3 * SHARE;

  private final MeshFixture mesh =
      MeshFixture.unspawnedActors(3, SHARE, Restart.always().forever()).spawn();
  private final List<Jvm> jvms = new ArrayList<>();
  private final TreeMap<Long, List<Report>> underWay = new TreeMap<>();
  private SplittableRandom random;
  private IntPredicate accepts = any -> false;
  private long seenIncarnation = mesh.assignments.incarnation();

  private final class Jvm {
    private final int tasksPerStep = 80 + random.nextInt(80);
    private final long delay = STEP * random.nextInt(4);
    private long unheardUntil;
    private final Queue<Placed> starts = new ArrayDeque<>();
    private Ranks broken;

    Jvm(int index) {
      broken = Ranks.range(index * SHARE, (index + 1) * SHARE);
    }

    void work() {
      List<Report> reports =
          underWay.computeIfAbsent(
              Math.max(mesh.now + delay, unheardUntil), due -> new ArrayList<>());
      int left = tasksPerStep;
      for (; left > (broken.isEmpty() ? 0 : tasksPerStep / 3) && !starts.isEmpty(); left--) {
        Placed start = starts.remove();
        reports.add(
            accepts.test(start.ranks().first())
                ? MeshFixture.report(start, Status.RUNNING)
                : failure(start, DetectedBy.START));
      }
      Ranks failed = Ranks.of(broken.stream().limit(left).toArray());
      broken = broken.minus(failed);
      mesh.assignments
          .instancesOf(failed)
          .forEach(one -> reports.add(failure(one, DetectedBy.ESCAPE)));
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void noRankIsLeftAmongThoseThatStayDown(long seed) {
    Ranks lucky = beginOutage(seed);

    assertReturn(lucky);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void noRankIsLeftAfterABriefReturn(long seed) {
    Ranks lucky = beginOutage(seed);
    accepts = lucky::contains;
    run(3);
    accepts = any -> false;
    run(random.nextInt(60));

    assertReturn(lucky);
  }

  /** Returns the ranks for which the broker will return. */
  private Ranks beginOutage(long seed) {
    random = new SplittableRandom(seed);
    IntStream.range(0, 3).mapToObj(Jvm::new).forEach(jvms::add);
    run(random.nextInt(60));
    return anyHalf();
  }

  private void assertReturn(Ranks lucky) {
    Jvm busiest = jvms.get(0);
    busiest.unheardUntil = mesh.now + STEP * (30 + random.nextInt(30));
    run(10);

    accepts = lucky::contains;
    while (mesh.now < busiest.unheardUntil + 10_000 && !mesh.serving().equals(lucky)) {
      step();
    }

    assertThat(lucky.minus(mesh.serving()).size()).as("the ranks that are left").isZero();
  }

  private void run(int steps) {
    IntStream.range(0, steps).forEach(any -> step());
  }

  private Ranks anyHalf() {
    int neighbours = List.of(1, 10, 100, 1_500).get(random.nextInt(4));
    int groups = RANKS / neighbours;
    BitSet lucky = new BitSet();
    random.ints(0, groups).distinct().limit(groups / 2).forEach(lucky::set);
    return Ranks.of(IntStream.range(0, RANKS).filter(one -> lucky.get(one / neighbours)).toArray());
  }

  private static Report failure(Placed placed, DetectedBy detected) {
    return MeshFixture.report(placed, Status.FAILED, detected, "away", Evidence.REPORTED);
  }

  private void step() {
    mesh.now += STEP;
    jvms.forEach(Jvm::work);
    List<Report> reports = Optional.ofNullable(underWay.remove(mesh.now)).orElse(List.of());
    if (!reports.isEmpty() || mesh.plan.wakeUp() <= mesh.now) {
      mesh.planFor(reports, 2 * random.nextDouble() - 1);
    }
    for (Placed start : mesh.assignments.startingOn(any -> true)) {
      if (start.instance().incarnation() > seenIncarnation) {
        start.ranks().stream()
            .forEach(
                rank ->
                    jvms.get(rank / SHARE)
                        .starts
                        .add(new Placed(Ranks.of(rank), start.instance())));
      }
    }
    seenIncarnation = mesh.assignments.incarnation();
  }
}
