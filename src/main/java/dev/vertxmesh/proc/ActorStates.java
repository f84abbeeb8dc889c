package dev.vertxmesh.proc;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.RankTable;
import dev.vertxmesh.model.RankTable.Cell;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The states of the actors of one mesh on one proc: consecutive ranks from {@code first} on. It
 * numbers their changes, so that others can order them.
 */
public final class ActorStates {

  private static final MeshEvent[] NO_EVENTS = {};

  private final int first;
  private final RankTable table;
  private MeshEvent[] events = NO_EVENTS;
  private int live;

  /** The terminations that were reported while the actor kept running, by rank. */
  private Map<Integer, MeshEvent> writtenOff = Map.of();

  /** The states of {@code count} actors that are about to start in that incarnation. */
  public ActorStates(int first, int count, long incarnation) {
    this.first = first;
    this.live = count;
    this.table = new RankTable(count, new Cell(Status.INITIALIZING, incarnation, 1));
  }

  public Ranks ranks() {
    return Ranks.range(first, first + table.size());
  }

  /**
   * Moves running ranks to {@code next}; ranks that have terminated or are in a later state stay as
   * they are. Returns the ranks that moved.
   */
  public Ranks move(Ranks ranks, Status next) {
    Ranks moved = table.update(ranks.shift(-first), stored -> moved(stored, next)).shift(first);
    live -= next.isTerminated() ? moved.size() : 0;
    return moved;
  }

  /** Terminates the live ranks among these with {@code event}, and returns them. */
  public Ranks terminate(Ranks ranks, MeshEvent event) {
    Ranks ended = move(ranks, event.status());
    if (events.length == 0) {
      events = new MeshEvent[table.size()];
    }
    ended.stream().forEach(rank -> events[rank - first] = event);
    return ended;
  }

  /** Drops the terminations of ranks that are never reported again. */
  void forget(Ranks ranks) {
    if (events.length > 0) {
      ranks
          .runs()
          .forEach(run -> Arrays.fill(events, run.start() - first, run.end() - first, null));
    }
  }

  /** Those of {@code ranks} that are here, and have not terminated. */
  Ranks live(Ranks ranks) {
    Ranks.Builder live = Ranks.builder();
    table.forEachRun(
        ranks.intersect(ranks()).shift(-first),
        (start, end, cell) -> {
          if (!cell.status().isTerminated()) {
            live.addRange(first + start, first + end);
          }
        });
    return live.build();
  }

  /**
   * Makes ranks count as terminated for their controller, but leaves their states unchanged.
   * Returns those for which that is new.
   */
  Ranks writeOff(Ranks ranks, MeshEvent event) {
    Ranks added = ranks.minus(writtenOffRanks());
    if (writtenOff.isEmpty()) {
      writtenOff = new TreeMap<>();
    }
    added.stream().forEach(rank -> writtenOff.put(rank, event));
    return added;
  }

  private Ranks writtenOffRanks() {
    Ranks.Builder ranks = Ranks.builder();
    writtenOff.keySet().forEach(ranks::add);
    return ranks.build();
  }

  Ranks writtenOffAndServing() {
    return Ranks.of(
        writtenOffRanks().stream().filter(rank -> !status(rank).isTerminating()).toArray());
  }

  /** As {@link #report}, with the ranks that are written off as terminated. */
  List<RankReport> reportToController(Ranks ranks) {
    if (writtenOff.isEmpty()) {
      return report(ranks);
    }
    Ranks ended = ranks.intersect(writtenOffRanks());
    List<RankReport> reports = report(ranks.minus(ended));
    for (int rank : ended.stream().toArray()) {
      MeshEvent end = writtenOff.get(rank);
      long incarnation = table.get(rank - first).incarnation();
      reports.add(
          new RankReport(
              Ranks.of(rank),
              new ResourceState(
                  end.status(), incarnation, ResourceState.LAST_GENERATION, Optional.of(end))));
    }
    return reports;
  }

  private static Cell moved(Cell stored, Status next) {
    boolean forward = !stored.status().isTerminated() && next.compareTo(stored.status()) > 0;
    return forward ? new Cell(next, stored.incarnation(), stored.generation() + 1) : stored;
  }

  /**
   * Reports {@code ranks}, grouped by equal state. The cost is linear in the number of runs, plus
   * the number of terminated ranks.
   */
  public List<RankReport> report(Ranks ranks) {
    Map<Cell, Ranks.Builder> sameState = new LinkedHashMap<>();
    table.forEachRun(
        ranks.intersect(ranks()).shift(-first),
        (start, end, cell) ->
            sameState
                .computeIfAbsent(cell, fresh -> Ranks.builder())
                .addRange(first + start, first + end));
    List<RankReport> reports = new ArrayList<>();
    sameState.forEach((cell, same) -> addReports(same.build(), cell, reports));
    return reports;
  }

  private void addReports(Ranks sameState, Cell cell, List<RankReport> reports) {
    if (!cell.status().isTerminated()) {
      reports.add(new RankReport(sameState, state(cell, null)));
      return;
    }
    Map<MeshEvent, Ranks.Builder> byEvent = new LinkedHashMap<>();
    for (Ranks.Run run : sameState.runs()) {
      for (int start = run.start(); start < run.end(); ) {
        int end = endOfSameEvent(start, run.end());
        byEvent
            .computeIfAbsent(events[start - first], fresh -> Ranks.builder())
            .addRange(start, end);
        start = end;
      }
    }
    byEvent.forEach(
        (event, ranks) -> reports.add(new RankReport(ranks.build(), state(cell, event))));
  }

  /** Finds the end of a range of consecutive ranks that terminated with the same event. */
  private int endOfSameEvent(int start, int limit) {
    int end = start + 1;
    while (end < limit && events[end - first].equals(events[start - first])) {
      end++;
    }
    return end;
  }

  private static ResourceState state(Cell cell, MeshEvent event) {
    return new ResourceState(
        cell.status(), cell.incarnation(), cell.generation(), Optional.ofNullable(event));
  }

  public Status status(int rank) {
    return table.get(rank - first).status();
  }

  public boolean isAllRunning() {
    return table.count(Status.RUNNING) == table.size();
  }

  public boolean isAllTerminated() {
    return live == 0;
  }
}
