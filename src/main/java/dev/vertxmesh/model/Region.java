package dev.vertxmesh.model;

import dev.vertxmesh.model.Ranks.Text;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A slice of a mesh: an extent of its own, laid over the ranks of the mesh. It numbers its members
 * from 0, in <em>view</em> ranks; the mesh knows them by <em>base</em> ranks, in the same order.
 *
 * @param extent the shape of the slice
 * @param offset the base rank of view rank 0
 * @param strides for each dimension, the distance in base ranks between two adjacent indices; each
 *     is larger than the span of all dimensions inside it
 */
public record Region(Extent extent, int offset, List<Integer> strides) {
  private static final Pattern FORM = Pattern.compile("(?:(\\d+)\\+)?([^+]*)");
  private static final Pattern TERM = Pattern.compile("([^=]*)=(\\d+)/(\\d+)");
  private static final String EXPECTED =
      "[offset+]label=size/stride,..., as in 4+hosts=1/4,procs=4/1";

  public Region {
    strides = List.copyOf(strides);
    if (strides.size() != extent.labels().size()) {
      throw new IllegalArgumentException(
          "a region needs one stride for each dimension of '%s', but strides are %s"
              .formatted(extent, strides));
    }
    if (offset < 0) {
      throw new IllegalArgumentException(
          "a region cannot start at base rank %s: the minimum is 0".formatted(offset));
    }
    checkStrides(extent, offset, strides);
  }

  /** All of a mesh: each view rank is the same base rank. */
  public static Region of(Extent extent) {
    return new Region(extent, 0, extent.strides());
  }

  /**
   * Reads the text form: an offset and {@code +} unless it is 0, then {@code label=size/stride}
   * terms, separated by commas.
   */
  public static Region parse(String text) {
    Matcher form = FORM.matcher(text);
    if (!form.matches()) {
      throw new IllegalArgumentException("cannot read '%s': expected %s".formatted(text, EXPECTED));
    }
    int offset = form.group(1) == null ? 0 : Text.number(form.group(1));
    List<String> labels = new ArrayList<>();
    List<Integer> sizes = new ArrayList<>();
    List<Integer> strides = new ArrayList<>();
    Text.forEachTerm(
        form.group(2),
        TERM,
        EXPECTED,
        term -> {
          labels.add(term.group(1));
          sizes.add(Text.number(term.group(2)));
          strides.add(Text.number(term.group(3)));
        });
    return new Region(new Extent(labels, sizes), offset, strides);
  }

  /** The labels of the dimensions, outermost first. */
  public List<String> labels() {
    return extent.labels();
  }

  /** The sizes of the dimensions, outermost first. */
  public List<Integer> sizes() {
    return extent.sizes();
  }

  /** How many ranks the slice has. */
  public int ranks() {
    return extent.ranks();
  }

  /** Returns the slice at one index of a dimension, which remains with size 1. */
  public Region at(String label, int index) {
    if (index < 0 || index >= extent.size(label)) {
      throw new IllegalArgumentException(
          "%s has no index %s in '%s': its indices are 0 to %s"
              .formatted(label, index, this, extent.size(label) - 1));
    }
    return slice(label, index, index + 1);
  }

  /** The members at the indices {@code from} to {@code to - 1} of a dimension. */
  public Region slice(String label, int from, int to) {
    int dimension = extent.dimension(label);
    int size = extent.size(label);
    if (from < 0 || from >= to || to > size) {
      throw new IllegalArgumentException(
          "cannot slice %s of '%s' from %s to %s: needs 0 <= from < to <= %s"
              .formatted(label, this, from, to, size));
    }
    List<Integer> sizes = new ArrayList<>(sizes());
    sizes.set(dimension, to - from);
    int start = offset + from * strides.get(dimension);
    return new Region(new Extent(labels(), sizes), start, strides);
  }

  /** Converts a rank of the slice to a rank of the mesh. */
  public int baseRank(int viewRank) {
    extent.checkRank(viewRank);
    int baseRank = offset;
    int rest = viewRank;
    for (int dimension = strides.size() - 1; dimension >= 0; dimension--) {
      int size = sizes().get(dimension);
      baseRank += rest % size * strides.get(dimension);
      rest /= size;
    }
    return baseRank;
  }

  /** Converts a rank of the mesh to a rank of the slice; empty if it is outside the slice. */
  public OptionalInt viewRank(int baseRank) {
    if (baseRank < offset) {
      return OptionalInt.empty();
    }
    int viewRank = 0;
    int rest = baseRank - offset;
    for (int dimension = 0; dimension < strides.size(); dimension++) {
      int size = sizes().get(dimension);
      int index = rest / strides.get(dimension);
      if (index >= size) {
        return OptionalInt.empty();
      }
      viewRank = viewRank * size + index;
      rest %= strides.get(dimension);
    }
    return rest == 0 ? OptionalInt.of(viewRank) : OptionalInt.empty();
  }

  /** The ranks of the mesh that the slice covers. */
  public Ranks baseRanks() {
    return baseRanks(Ranks.range(0, ranks()));
  }

  /** Converts ranks of the slice to ranks of the mesh. */
  public Ranks baseRanks(Ranks viewRanks) {
    int block = ranksInOneRun();
    Ranks.Builder baseRanks = Ranks.builder();
    for (Ranks.Run run : viewRanks.runs()) {
      extent.checkRank(run.end() - 1);
      int viewRank = run.start();
      while (viewRank < run.end()) {
        int length = Math.min(block - viewRank % block, run.end() - viewRank);
        int baseRank = baseRank(viewRank);
        baseRanks.addRange(baseRank, baseRank + length);
        viewRank += length;
      }
    }
    return baseRanks.build();
  }

  /** Converts ranks of the mesh to ranks of the slice, and drops those outside the slice. */
  public Ranks viewRanks(Ranks baseRanks) {
    if (ranksInOneRun() == ranks()) {
      return baseRanks.intersect(Ranks.range(offset, offset + ranks())).shift(-offset);
    }
    Ranks.Builder viewRanks = Ranks.builder();
    for (Ranks.Run run : baseRanks.intersect(baseRanks()).runs()) {
      int viewRank = viewRank(run.start()).orElseThrow();
      viewRanks.addRange(viewRank, viewRank + run.length());
    }
    return viewRanks.build();
  }

  /** Whether {@code other}, a slice of the same mesh, contains every rank of this slice. */
  public boolean isWithin(Region other) {
    return other.baseRanks().containsAll(baseRanks());
  }

  /** Whether this slice covers every rank of a mesh of the given size. */
  public boolean isWhole(int ranksOfMesh) {
    return ranks() == ranksOfMesh && offset == 0 && baseRank(ranks() - 1) == ranksOfMesh - 1;
  }

  /** The text form, as in {@code 4+hosts=1/4,procs=4/1}. */
  @Override
  public String toString() {
    return IntStream.range(0, strides.size())
        .mapToObj(
            dimension ->
                labels().get(dimension)
                    + "="
                    + sizes().get(dimension)
                    + "/"
                    + strides.get(dimension))
        .collect(Collectors.joining(",", offset == 0 ? "" : offset + "+", ""));
  }

  /** The length of the blocks of view ranks that map to consecutive base ranks. */
  private int ranksInOneRun() {
    int block = 1;
    for (int dimension = strides.size() - 1;
        dimension >= 0 && strides.get(dimension) == block;
        dimension--) {
      block *= sizes().get(dimension);
    }
    return block;
  }

  private static void checkStrides(Extent extent, int offset, List<Integer> strides) {
    long span = 0;
    for (int dimension = strides.size() - 1; dimension >= 0; dimension--) {
      int stride = strides.get(dimension);
      if (stride <= span) {
        throw new IllegalArgumentException(
            "stride %s of %s in '%s' is too small: the dimensions inside it span %s base ranks, so it is at least %s"
                .formatted(stride, extent.labels().get(dimension), extent, span + 1, span + 1));
      }
      span += (extent.sizes().get(dimension) - 1L) * stride;
      if (offset + span >= Integer.MAX_VALUE) {
        throw new IllegalArgumentException(
            "offset %s and strides %s of '%s' exceed the highest possible base rank, %s"
                .formatted(offset, strides, extent, Integer.MAX_VALUE - 1));
      }
    }
  }
}
