package dev.vertxmesh.bench;

import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.proc.ActorStates;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Reports of 1,000 runs of equal state in 1,000,000 ranks: written from a ledger, and taken in. */
@State(Scope.Benchmark)
public class RankStatesReports {

  private final Ranks changed = RankStatesSamples.everySecondRun();
  private final Ranks others = Ranks.range(0, RankStatesSamples.RANKS).minus(changed);
  private final byte[] bytes = new byte[RankStatesSamples.RANKS];
  private Assignments health;
  private ActorStates actors;
  private int pass;

  /** Every second run of 1,000 has changed. */
  @Setup
  public void prepare() {
    health = RankStatesSamples.healthy(1);
    actors = new ActorStates(0, RankStatesSamples.RANKS, 1);
    actors.move(changed, Status.RUNNING);
    takenIn();
    takenInFloor();
  }

  /** The floor of a report that is written. */
  @Benchmark
  public List<Ranks> writtenFloor() {
    List<Ranks> runs = new ArrayList<>();
    int start = 0;
    for (int rank = 1; rank < bytes.length; rank++) {
      if (bytes[rank] != bytes[start]) {
        runs.add(Ranks.range(start, rank));
        start = rank;
      }
    }
    runs.add(Ranks.range(start, bytes.length));
    return runs;
  }

  /** The statuses of all ranks, as a controller answers them. */
  @Benchmark
  public List<Ranks> written() {
    return Arrays.stream(Status.values())
        .map(status -> health.slots().ranks(slot -> slot.status() == status))
        .toList();
  }

  /** The states of all ranks, as a proc reports them. */
  @Benchmark
  public List<RankReport> writtenByProc() {
    return actors.report(actors.ranks());
  }

  /** The floor of a report that is taken in. */
  @Benchmark
  public int takenInFloor() {
    pass++;
    return fill(changed, (byte) (pass % 2)) + fill(others, (byte) (1 - pass % 2));
  }

  private int fill(Ranks ranks, byte status) {
    int different = 0;
    for (Ranks.Run run : ranks.runs()) {
      for (int rank = run.start(); rank < run.end(); rank++) {
        different += bytes[rank] == status ? 0 : 1;
        bytes[rank] = status;
      }
    }
    return different;
  }

  /** Each of 1,000 runs changes: half of them to one state, half to another. */
  @Benchmark
  public Assignments takenIn() {
    pass++;
    Assignment proc = new Assignment(Ranks.of(0), health.slots().get(0).orElseThrow());
    List<Report> reports =
        List.of(
            RankStatesSamples.report(proc, pass % 2 == 0 ? changed : others, Status.STOPPING),
            RankStatesSamples.report(proc, pass % 2 == 0 ? others : changed, Status.RUNNING));
    health = RankStatesSamples.apply(health, reports);
    return health;
  }
}
