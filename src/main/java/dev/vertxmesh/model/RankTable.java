package dev.vertxmesh.model;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * A {@link Cell} for each rank, in chunks of 1,024. A uniform chunk is stored as one cell. Any
 * other chunk has a reference per rank, and ranks that changed together share their cell.
 */
public final class RankTable {

  /** The stored state of one rank. */
  public record Cell(Status status, long incarnation, long generation) {

    /** Written out, because linking the first generated one would delay an application's start. */
    @Override
    public boolean equals(Object other) {
      return other instanceof Cell cell
          && status == cell.status
          && incarnation == cell.incarnation
          && generation == cell.generation;
    }

    @Override
    public int hashCode() {
      return Objects.hash(status, incarnation, generation);
    }
  }

  /** How many ranks a chunk has. */
  static final int CHUNK = 1024;

  /** Each chunk holds either a single cell, or one cell per rank. */
  private final Cell[][] chunks;

  private final int size;
  private final Map<Status, Integer> counts = new EnumMap<>(Status.class);

  /** A table of {@code size} ranks, each of them {@code initial}. */
  public RankTable(int size, Cell initial) {
    if (size < 1) {
      throw new IllegalArgumentException("a mesh of " + size + " ranks: at least 1 is needed");
    }
    this.size = size;
    this.chunks = new Cell[(size + CHUNK - 1) / CHUNK][];
    Arrays.fill(chunks, new Cell[] {initial});
    counts.put(initial.status(), size);
  }

  public int size() {
    return size;
  }

  public Ranks ranks() {
    return Ranks.range(0, size);
  }

  public int count(Status status) {
    return counts.getOrDefault(status, 0);
  }

  public Cell get(int rank) {
    if (rank < 0 || rank >= size) {
      requireWithin(Ranks.of(rank));
    }
    return cell(rank);
  }

  private Cell cell(int rank) {
    Cell[] chunk = chunks[rank / CHUNK];
    return chunk.length == 1 ? chunk[0] : chunk[rank % CHUNK];
  }

  /**
   * Replaces the cell of each of {@code ranks} with the result of {@code change}.
   *
   * @return the ranks whose status or incarnation has changed
   * @throws IllegalArgumentException if one of the ranks is not in the table; nothing is changed
   */
  public Ranks update(Ranks ranks, UnaryOperator<Cell> change) {
    Ranks.Builder changed = Ranks.builder();
    forEachRun(
        ranks,
        (start, end, before) -> {
          Cell after = change.apply(before);
          if (!after.equals(before)) {
            fill(start, end, after);
            counts.merge(before.status(), start - end, Integer::sum);
            counts.merge(after.status(), end - start, Integer::sum);
            if (before.status() != after.status() || before.incarnation() != after.incarnation()) {
              changed.addRange(start, end);
            }
          }
        });
    return changed.build();
  }

  private void fill(int start, int end, Cell cell) {
    for (int from = start; from < end; from = endOfChunk(from)) {
      int index = from / CHUNK;
      int to = Math.min(end, endOfChunk(from));
      if (to - from == Math.min(CHUNK, size - index * CHUNK)) {
        chunks[index] = new Cell[] {cell};
      } else {
        if (chunks[index].length == 1) {
          Cell uniform = chunks[index][0];
          chunks[index] = new Cell[Math.min(CHUNK, size - index * CHUNK)];
          Arrays.fill(chunks[index], uniform);
        }
        Arrays.fill(chunks[index], from % CHUNK, (to - 1) % CHUNK + 1, cell);
        compactIfUniform(index * CHUNK, Math.min(size, (index + 1) * CHUNK), cell);
      }
    }
  }

  /** Stores a chunk as a single cell if all its ranks are equal again. */
  private void compactIfUniform(int start, int end, Cell cell) {
    if (cell.equals(cell(start)) && cell.equals(cell(end - 1)) && endOf(start, end, cell) == end) {
      chunks[start / CHUNK] = new Cell[] {cell};
    }
  }

  private static int endOfChunk(int rank) {
    return rank - rank % CHUNK + CHUNK;
  }

  /** Calls {@code visitor} for each run of equal cells in {@code ranks}, in rank order. */
  public void forEachRun(Ranks ranks, RunVisitor visitor) {
    requireWithin(ranks);
    for (Ranks.Run run : ranks.runs()) {
      for (int start = run.start(); start < run.end(); ) {
        Cell cell = cell(start);
        int end = endOf(start, run.end(), cell);
        visitor.visit(start, end, cell);
        start = end;
      }
    }
  }

  /** The end of the run of {@code cell} from {@code start} on, at most {@code limit}. */
  private int endOf(int start, int limit, Cell cell) {
    int end = start;
    while (end < limit && cell.equals(cell(end))) {
      end = chunks[end / CHUNK].length == 1 ? endOfChunk(end) : end + 1;
    }
    return Math.min(end, limit);
  }

  /** Receives a run of ranks, its end exclusive, and the cell that they share. */
  public interface RunVisitor {
    void visit(int start, int end, Cell cell);
  }

  private void requireWithin(Ranks ranks) {
    if (!ranks().containsAll(ranks)) {
      Ranks outside = ranks.minus(ranks());
      throw new IllegalArgumentException(
          outside.named() + " is not in a mesh of " + size + " ranks");
    }
  }
}
