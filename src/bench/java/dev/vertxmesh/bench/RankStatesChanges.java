package dev.vertxmesh.bench;

import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.proc.ActorStates;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/**
 * The change of one rank of 1,000,000, from the state that reports it to the next assignments; the
 * next rank at each call, in the worst orders. After each rank has changed once, all change back.
 */
@State(Scope.Benchmark)
public class RankStatesChanges {

  @Param public ChangeOrder order;

  private int[] ranks;
  private int next;
  private int pass;
  private final byte[] bytes = new byte[RankStatesSamples.RANKS];
  private final List<Assignment> procs =
      RankStatesSamples.healthy(RankStatesSamples.PROCS).slots().all();
  private Assignments health;
  private ActorStates actors;

  /** All run; every second one, or half of them, has changed once. */
  @Setup
  public void prepare() {
    ranks = order.order(RankStatesSamples.RANKS);
    actors = new ActorStates(0, RankStatesSamples.RANKS, 1);
    Ranks half = RankStatesSamples.firstHalf(ranks);
    health = RankStatesSamples.stopping(half);
    actors.move(half, Status.RUNNING);
    next = RankStatesSamples.RANKS / 2;
    pass = 0;
  }

  private int advance() {
    if (next == ranks.length) {
      next = 0;
      pass++;
    }
    return ranks[next++];
  }

  private static Status status(int pass) {
    return pass % 2 == 0 ? Status.STOPPING : Status.RUNNING;
  }

  /** The floor: one byte a rank. */
  @Benchmark
  public boolean floor() {
    int rank = advance();
    byte status = (byte) pass;
    boolean changed = bytes[rank] != status;
    bytes[rank] = status;
    return changed;
  }

  /** The assignments of a controller: one reconciliation. */
  @Benchmark
  public Assignments health() {
    int rank = advance();
    Assignment proc = procs.get(rank / (RankStatesSamples.RANKS / procs.size()));
    Report report = RankStatesSamples.report(proc, Ranks.of(rank), status(pass));
    health = RankStatesSamples.apply(health, List.of(report));
    return health;
  }

  /** The ledger of a proc, and the report of that one rank. */
  @Benchmark
  public List<RankReport> actor() {
    Ranks rank = Ranks.of(advance());
    boolean up = pass % 2 == 0;
    if (up && next == 1) {
      actors = new ActorStates(0, RankStatesSamples.RANKS, 1);
    }
    actors.move(rank, up ? Status.RUNNING : Status.STOPPING);
    return actors.report(rank);
  }
}
