package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RankHistory;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Observed.Report;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Ten times the failures cost about ten times the work, although all ranks differ. The work is
 * counted in allocated bytes, which the load of the machine does not change.
 */
class ManyFailuresTest {

  private static final int RANKS = 50;

  /** The trees are a little deeper in the larger mesh. Scans would cost about a hundred times. */
  private static final int MAX_GROWTH = 15;

  enum Kind {
    ACTORS,
    SPREAD,
    KEYS
  }

  private static Outage outage(Kind kind, int size) {
    return new Outage(
        switch (kind) {
          case ACTORS -> MeshFixture.actors(size, Restart.always().forever());
          case SPREAD -> MeshFixture.spread(size, "a", "b", "c");
          case KEYS -> keys(size);
        });
  }

  private static MeshFixture keys(int size) {
    MeshFixture mesh = MeshFixture.spread(size, "a", "b", "c");
    List<String> ids = IntStream.range(0, size).mapToObj(key -> KeyTable.idOf("k" + key)).toList();
    mesh.request(mesh.desired.withKeys(KeyTable.UNREAD.with(ids, Ranks.none())));
    return mesh;
  }

  @ParameterizedTest
  @EnumSource
  void outageCostsInProportionToItsRanks(Kind kind) {
    outage(kind, 10).run();

    long small = bytesOf(outage(kind, RANKS)::run);
    long large = bytesOf(outage(kind, 10 * RANKS)::run);

    assertThat(large).isLessThan(MAX_GROWTH * small);
  }

  @Test
  void stopCostsInProportionToItsRanks() {
    Outage small = outage(Kind.ACTORS, RANKS);
    Outage large = outage(Kind.ACTORS, 10 * RANKS);
    small.run();
    large.run();

    assertThat(bytesOf(large::stop)).isLessThan(MAX_GROWTH * bytesOf(small::stop));
  }

  @Test
  void largeMeshTerminatesInSeveralPlans() {
    Outage outage = outage(Kind.ACTORS, 2 * Reconciler.MAX_STOPS + 1);
    outage.run();
    Predicate<Slot> serves = slot -> slot.current().isServing();

    Plan first = outage.terminate();
    assertThat(outage.mesh.ranks(serves)).isEqualTo(Ranks.of(2 * Reconciler.MAX_STOPS));
    assertThat(first.wakeUp()).isEqualTo(outage.mesh.now);

    assertThat(outage.plan(List.of()).wakeUp()).isEqualTo(Plan.NEVER);
    assertThat(outage.mesh.ranks(serves)).isEqualTo(Ranks.none());
  }

  @Test
  void ranksThatShareASlotDoNotLengthenTheTermination() {
    Outage outage = outage(Kind.ACTORS, 20 * Reconciler.MAX_STOPS);
    IntStream.rangeClosed(0, Reconciler.MAX_STOPS)
        .forEach(rank -> outage.report(rank, Status.FAILED, Evidence.REPORTED));
    assertThat(outage.mesh.assignments.slots().entries()).isGreaterThan(Reconciler.MAX_STOPS);

    outage.terminate();

    assertThat(outage.mesh.serving()).isEqualTo(Ranks.none());
  }

  @Test
  void historyOfAnOutageCostsInProportionToItsRanks() {
    recordOutage(10);

    long small = bytesOf(() -> recordOutage(RANKS));
    long large = bytesOf(() -> recordOutage(10 * RANKS));

    assertThat(large).isLessThan(MAX_GROWTH * small);
  }

  private static void recordOutage(int size) {
    RankHistory history = new RankHistory();
    for (int attempt = 0; attempt < 2; attempt++) {
      for (int rank = 0; rank < size; rank++) {
        String cause = "attempt " + attempt + " of " + rank;
        history.add(event(MeshEvent.Kind.FAILED, rank, cause));
        history.add(event(MeshEvent.Kind.RESTARTING, rank, cause));
      }
    }
    assertThat(history.size()).isEqualTo(2 * size);
    IntStream.range(0, size).forEach(rank -> history.forget(Ranks.of(rank)));
    assertThat(history.size()).isZero();
  }

  private static MeshEvent event(MeshEvent.Kind kind, int rank, String message) {
    return new MeshEvent(
        "scores",
        Ranks.of(rank),
        kind,
        new MeshEvent.Subject(MeshEvent.Subject.Kind.ACTOR, "scores"),
        Status.FAILED,
        Cause.of(DetectedBy.ESCAPE, message),
        Instant.EPOCH);
  }

  private static long bytesOf(Runnable work) {
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    long before = threads.getCurrentThreadAllocatedBytes();
    work.run();
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  /** Each failure has a plan and a text of its own. The fixture's plans would scan. */
  private static final class Outage {
    private final MeshFixture mesh;
    private final Hosts hosts;
    private final int size;
    private int failures;

    Outage(MeshFixture mesh) {
      this.mesh = mesh;
      this.hosts = new Hosts(List.copyOf(mesh.hosts.values()), true);
      this.size = mesh.desired.shape().size();
    }

    void run() {
      // All throw, and their instances are slow to stop.
      forEach(rank -> report(rank, Status.FAILED, Evidence.UNRELEASED));
      // Each restarts, fails to start, and backs off.
      forEach(
          rank -> {
            report(rank, Status.FAILED, Evidence.REPORTED);
            report(rank, Status.FAILED, Evidence.REPORTED);
          });
      assertThat(failures).isEqualTo(2 * size);
      mesh.now += Duration.ofHours(1).toMillis();
      plan(List.of());
      // Each that runs releases further ones. A controller gives those reports to one plan.
      for (int round = 0; round < 10; round++) {
        plan(
            mesh.assignments.startingOn(any -> true).stream()
                .flatMapToInt(start -> start.ranks().stream())
                .mapToObj(rank -> reportOf(rank, Status.RUNNING, Evidence.REPORTED))
                .toList());
      }
      assertThat(mesh.ranks(Slot::isRecovering)).isEqualTo(Ranks.none());
    }

    Plan terminate() {
      mesh.desired = mesh.desired.terminate(Stop.graceful("test", 1_000), true);
      return plan(List.of());
    }

    void stop() {
      terminate();
      forEach(rank -> report(rank, Status.STOPPED, Evidence.REPORTED));
      assertThat(mesh.assignments.instanceStates()).isEmpty();
    }

    private void forEach(IntConsumer action) {
      IntStream.range(0, size).forEach(action);
    }

    private void report(int rank, Status status, Evidence evidence) {
      plan(List.of(reportOf(rank, status, evidence)));
    }

    private Report reportOf(int rank, Status status, Evidence evidence) {
      Placed placed = new Placed(Ranks.of(rank), mesh.slot(rank).current());
      return MeshFixture.report(placed, status, DetectedBy.START, "no " + rank, evidence);
    }

    private Plan plan(List<Report> reports) {
      Observed observed =
          new Observed(
              reports,
              Set.of(),
              Optional.empty(),
              mesh.takeover,
              hosts,
              Map.of(),
              mesh.targets,
              Observed.Check.NONE,
              // The jitter makes the back-offs differ.
              1.0 * failures / (2 * size),
              mesh.followers);
      Plan plan =
          Reconciler.reconcile(mesh.policy, mesh.desired, mesh.assignments, observed, mesh.now);
      mesh.assignments = plan.assignments();
      failures += plan.ends().size();
      return plan;
    }
  }
}
