package dev.vertxmesh.model;

import dev.vertxmesh.model.Ranks.Text;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The shape of a mesh: labelled dimensions and their sizes, outermost first. In {@code
 * hosts=2,procs=4} rank 5 is host 1, proc 1.
 *
 * @param labels one for each dimension: a letter, then letters, digits, {@code _} or {@code -}, at
 *     most 64 characters; no label twice; at most 16
 * @param sizes one for each label, each at least 1; their product is at most {@link
 *     Integer#MAX_VALUE}
 */
public record Extent(List<String> labels, List<Integer> sizes) {
  private static final int MAX_DIMENSIONS = 16;
  private static final Pattern LABEL = Pattern.compile("[A-Za-z][A-Za-z0-9_-]{0,63}");
  private static final Pattern TERM = Pattern.compile("([^=]*?)\\s*=\\s*(\\d+)");
  private static final Extent UNITY = new Extent(List.of(), List.of());

  public Extent {
    labels = List.copyOf(labels);
    sizes = List.copyOf(sizes);
    if (labels.size() != sizes.size()) {
      throw new IllegalArgumentException(
          "an extent needs one size for each label, but labels are %s and sizes are %s"
              .formatted(labels, sizes));
    }
    if (labels.size() > MAX_DIMENSIONS) {
      throw new IllegalArgumentException(
          "an extent has at most %s dimensions, but %s were given: %s"
              .formatted(MAX_DIMENSIONS, labels.size(), labels));
    }
    checkLabels(labels);
    checkSizes(labels, sizes);
  }

  public static Extent unity() {
    return UNITY;
  }

  public static Extent of(String label, int size) {
    return new Extent(List.of(label), List.of(size));
  }

  /**
   * Parses comma-separated {@code label=size} terms; the empty string has one rank and no
   * dimension.
   */
  public static Extent parse(String text) {
    List<String> labels = new ArrayList<>();
    List<Integer> sizes = new ArrayList<>();
    Text.forEachTerm(
        text,
        TERM,
        "label=size, as in hosts=2,procs=4",
        term -> {
          labels.add(term.group(1));
          sizes.add(Text.number(term.group(2)));
        });
    return new Extent(labels, sizes);
  }

  public Extent and(String label, int size) {
    return concat(of(label, size));
  }

  /**
   * Returns this extent's dimensions followed by those of {@code inner}.
   *
   * @throws IllegalArgumentException if they share a label, or the result has too many dimensions
   *     or ranks
   */
  public Extent concat(Extent inner) {
    List<String> shared = labels.stream().filter(inner.labels::contains).toList();
    if (!shared.isEmpty()) {
      throw new IllegalArgumentException(
          "cannot join '%s' and '%s': both have %s; rename the dimension in one of them"
              .formatted(this, inner, String.join(", ", shared)));
    }
    return new Extent(
        Stream.concat(labels.stream(), inner.labels.stream()).toList(),
        Stream.concat(sizes.stream(), inner.sizes.stream()).toList());
  }

  /** The first dimension larger than 1; the last if there is none. */
  public String largest() {
    return labels.stream()
        .filter(label -> size(label) > 1)
        .findFirst()
        .orElseGet(() -> labels.get(labels.size() - 1));
  }

  /**
   * Returns a copy with another size of one dimension, in which every rank keeps its number.
   *
   * @throws IllegalArgumentException if there is no such dimension, or one before it is larger than
   *     1
   */
  public Extent resized(String label, int size) {
    int dimension = dimension(label);
    if (sizes.subList(0, dimension).stream().anyMatch(before -> before > 1)) {
      throw new IllegalArgumentException(
          "scaling %s in '%s' would renumber the ranks; scale %s instead"
              .formatted(label, this, largest()));
    }
    List<Integer> changed = new ArrayList<>(sizes);
    changed.set(dimension, size);
    return new Extent(labels, changed);
  }

  /** How many ranks there are: the product of the sizes, at least 1. */
  public int ranks() {
    int ranks = 1;
    for (int size : sizes) {
      ranks *= size;
    }
    return ranks;
  }

  public int size(String label) {
    return sizes.get(dimension(label));
  }

  /**
   * The index of a rank in each dimension, in the order of the labels.
   *
   * @throws IllegalArgumentException if there is no such rank
   */
  public List<Integer> coordinates(int rank) {
    checkRank(rank);
    List<Integer> coordinates = new ArrayList<>();
    int rest = rank;
    for (int stride : strides()) {
      coordinates.add(rest / stride);
      rest %= stride;
    }
    return List.copyOf(coordinates);
  }

  /** Formats the coordinates of a rank: {@code {hosts: 0/2, procs: 1/4}}. */
  public String place(int rank) {
    List<Integer> coordinates = coordinates(rank);
    return IntStream.range(0, labels.size())
        .mapToObj(at -> labels.get(at) + ": " + coordinates.get(at) + "/" + sizes.get(at))
        .collect(Collectors.joining(", ", "{", "}"));
  }

  /**
   * The rank at the given coordinates.
   *
   * @param coordinates an index for each dimension, in the order of the labels
   */
  public int rank(int... coordinates) {
    if (coordinates.length != labels.size()) {
      throw new IllegalArgumentException(
          "'%s' takes %s coordinates, but %s were given"
              .formatted(this, labels.size(), coordinates.length));
    }
    int rank = 0;
    for (int dimension = 0; dimension < coordinates.length; dimension++) {
      int size = sizes.get(dimension);
      int coordinate = coordinates[dimension];
      if (coordinate < 0 || coordinate >= size) {
        throw new IllegalArgumentException(
            "%s has no index %s in '%s': its indices are 0 to %s"
                .formatted(labels.get(dimension), coordinate, this, size - 1));
      }
      rank = rank * size + coordinate;
    }
    return rank;
  }

  /** The text form, as in {@code hosts=2,procs=4}; empty without dimensions. */
  @Override
  public String toString() {
    return IntStream.range(0, labels.size())
        .mapToObj(dimension -> labels.get(dimension) + "=" + sizes.get(dimension))
        .collect(Collectors.joining(","));
  }

  int dimension(String label) {
    int dimension = labels.indexOf(label);
    if (dimension < 0) {
      throw new IllegalArgumentException(
          "there is no dimension '%s' in '%s': its dimensions are %s"
              .formatted(label, this, labels));
    }
    return dimension;
  }

  /** For each dimension, the distance in ranks between two adjacent indices. */
  List<Integer> strides() {
    Integer[] strides = new Integer[sizes.size()];
    int stride = 1;
    for (int dimension = strides.length - 1; dimension >= 0; dimension--) {
      strides[dimension] = stride;
      stride *= sizes.get(dimension);
    }
    return List.of(strides);
  }

  /** Refuses a rank that this extent does not have. */
  void checkRank(int rank) {
    if (rank < 0 || rank >= ranks()) {
      throw new IllegalArgumentException(
          "there is no rank %s in '%s': its ranks are 0 to %s".formatted(rank, this, ranks() - 1));
    }
  }

  private static void checkLabels(List<String> labels) {
    Set<String> seen = new HashSet<>();
    for (String label : labels) {
      if (!LABEL.matcher(label).matches()) {
        throw new IllegalArgumentException(
            "'%s' cannot be a label: a label is a letter, then letters, digits, _ or -, at most 64 in all"
                .formatted(label));
      }
      if (!seen.add(label)) {
        throw new IllegalArgumentException(
            "label '%s' occurs twice in %s: each dimension needs a label of its own"
                .formatted(label, labels));
      }
    }
  }

  private static void checkSizes(List<String> labels, List<Integer> sizes) {
    long ranks = 1;
    for (int dimension = 0; dimension < sizes.size(); dimension++) {
      int size = sizes.get(dimension);
      if (size < 1) {
        throw new IllegalArgumentException(
            "%s=%s leaves an extent without ranks: a size is at least 1"
                .formatted(labels.get(dimension), size));
      }
      ranks *= size;
      if (ranks > Integer.MAX_VALUE) {
        throw new IllegalArgumentException(
            "labels %s with sizes %s have too many ranks: the maximum is %s"
                .formatted(labels, sizes, Integer.MAX_VALUE));
      }
    }
  }
}
