package dev.vertxmesh.bench;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Reconciler;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Ledgers and meshes of values at the size of the targets. */
final class RankStatesSamples {

  static final int RANKS = 1_000_000;
  static final int RUNS = 1_000;

  /** The procs of a large mesh: each reports its ranks by itself. */
  static final int PROCS = 40;

  /** Only in a mesh that is watched may a status go back, so that it can change again and again. */
  private static final Policy POLICY =
      new Policy(
          Policy.Kind.EXTERNAL,
          Restart.never(),
          false,
          false,
          false,
          false,
          0,
          0,
          Set.of(),
          false,
          false);

  private static final Shape SHAPE =
      new Shape(Extent.of("actors", RANKS), RANKS, RANKS, List.of(), false, "");
  private static final Desired DESIRED = Desired.of(SHAPE);

  private RankStatesSamples() {}

  /** All run, on so many procs. */
  static Assignments healthy(int procs) {
    List<Assignment> slots = new ArrayList<>();
    for (int proc = 0; proc < procs; proc++) {
      Member member = new Member("workers." + proc, "host", "node", proc, 1);
      Instance instance = new Instance(member, 1, 1, Status.RUNNING, Optional.empty());
      Ranks ranks = Ranks.range(RANKS / procs * proc, RANKS / procs * (proc + 1));
      slots.add(new Assignment(ranks, Slot.of(1, instance, Slot.Outcome.NONE)));
    }
    return new Assignments.Listed(SHAPE, SHAPE.extent(), slots, List.of(), List.of(), 1).indexed();
  }

  /** Every second rank has another state than its neighbours. */
  static Assignments alternating() {
    return stopping(firstHalf(ChangeOrder.ALTERNATING.order(RANKS)));
  }

  /** All run, except those that their procs have reported as stopping. */
  static Assignments stopping(Ranks ranks) {
    Assignments healthy = healthy(PROCS);
    return apply(
        healthy,
        healthy.slots().all().stream()
            .map(one -> report(one, one.ranks().intersect(ranks), Status.STOPPING))
            .toList());
  }

  /** What the proc of {@code assignment} reports about some of its ranks. */
  static Report report(Assignment assignment, Ranks ranks, Status status) {
    Member proc = assignment.slot().current().member();
    return new Report(ranks, proc, 1, status, Optional.empty(), Evidence.REPORTED);
  }

  /** One reconciliation with these reports. */
  static Assignments apply(Assignments assignments, List<Report> reports) {
    Observed observed =
        new Observed(
            reports,
            Set.of(),
            Optional.empty(),
            new Observed.Takeover(Ranks.none(), 0),
            Observed.Hosts.UNKNOWN,
            Map.of(),
            List.of(),
            Observed.Check.NONE,
            0,
            Observed.Followers.NONE);
    return Reconciler.reconcile(POLICY, DESIRED, assignments, observed, 0).assignments();
  }

  /** The first half of an order, as a set. */
  static Ranks firstHalf(int[] order) {
    Ranks.Builder half = Ranks.builder();
    for (int place = 0; place < order.length / 2; place++) {
      half.add(order[place]);
    }
    return half.build();
  }

  /** Half of the ranks, in 500 runs as long as the gaps between them: 1,000 runs of equal state. */
  static Ranks everySecondRun() {
    Ranks.Builder runs = Ranks.builder();
    int length = RANKS / RUNS;
    for (int run = 0; run < RUNS; run += 2) {
      runs.addRange(run * length, (run + 1) * length);
    }
    return runs.build();
  }
}
