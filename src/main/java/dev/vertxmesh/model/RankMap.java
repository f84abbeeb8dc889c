package dev.vertxmesh.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Internal: an immutable map from ranks to values. The cost of an operation follows the ranks that
 * it concerns, and not the size of the map.
 *
 * <p>It is a tree in which each branch divides its ranks into 32 equal parts. A part whose ranks
 * have equal values is one leaf, so a uniform map is small. A change copies only the branches above
 * it. Each node also knows the least result of some <em>measures</em> among its values, such as the
 * time at which they are due, so that a search skips the nodes without a match.
 */
public final class RankMap<V> {

  private static final int WIDTH = 32;

  private final List<ToLongFunction<V>> measures;
  private final Node<V> root;

  /** How many ranks the root covers: a power of {@link #WIDTH}. */
  private final long span;

  private static final class Node<V> {

    /** The value of all ranks of a leaf; null if they have none, and in a branch. */
    private final V value;

    /** Empty for a leaf. */
    private final List<Node<V>> parts;

    private final long[] least;

    /** The number of leaves that have a value. */
    private final int entries;

    Node(V value, List<Node<V>> parts, long[] least, int entries) {
      this.value = value;
      this.parts = parts;
      this.least = least;
      this.entries = entries;
    }

    boolean isLeaf() {
      return parts.isEmpty();
    }

    /** Each part of a leaf is that leaf. */
    Node<V> part(int index) {
      return isLeaf() ? this : parts.get(index);
    }

    boolean isKnownToEqual(Node<V> other) {
      return this == other || (isLeaf() && other.isLeaf() && Objects.equals(value, other.value));
    }
  }

  private RankMap(List<ToLongFunction<V>> measures, Node<V> root, long span) {
    this.measures = measures;
    this.root = root;
    this.span = span;
  }

  public static <V> RankMap<V> empty() {
    return empty(List.of());
  }

  /** An empty map that can be searched by these measures. */
  public static <V> RankMap<V> empty(List<ToLongFunction<V>> measures) {
    return new RankMap<>(measures, leaf(measures, null), 1);
  }

  private static <V> Node<V> leaf(List<ToLongFunction<V>> measures, V value) {
    long[] least = new long[measures.size()];
    for (int index = 0; index < least.length; index++) {
      least[index] = value == null ? Long.MAX_VALUE : measures.get(index).applyAsLong(value);
    }
    return new Node<>(value, List.of(), least, value == null ? 0 : 1);
  }

  /** Joins the parts, into one leaf if all are equal. */
  private static <V> Node<V> branch(List<Node<V>> parts) {
    Node<V> first = parts.get(0);
    long[] least = Arrays.copyOf(first.least, first.least.length);
    // Ranks usually change in their order, so the last part is the likeliest to differ.
    boolean uniform = first.isLeaf() && first.isKnownToEqual(parts.get(WIDTH - 1));
    int entries = 0;
    for (int index = 0; index < WIDTH; index++) {
      Node<V> part = parts.get(index);
      uniform = uniform && first.isKnownToEqual(part);
      entries += part.entries;
      for (int measure = 0; measure < least.length; measure++) {
        least[measure] = Math.min(least[measure], part.least[measure]);
      }
    }
    return uniform ? first : new Node<>(null, parts, least, entries);
  }

  // Changing

  public RankMap<V> with(Ranks ranks, V value) {
    return put(ranks, Objects.requireNonNull(value));
  }

  public RankMap<V> without(Ranks ranks) {
    return put(ranks, null);
  }

  private RankMap<V> put(Ranks ranks, V value) {
    if (ranks.isEmpty()) {
      return this;
    }
    RankMap<V> wide = covering(ranks.end());
    Node<V> next = put(wide.root, 0, wide.span, ranks, leaf(measures, value));
    return new RankMap<>(measures, next, wide.span);
  }

  private static <V> Node<V> put(Node<V> node, long start, long span, Ranks ranks, Node<V> leaf) {
    if (ranks.covers(start, start + span)) {
      return leaf;
    }
    List<Node<V>> parts =
        new ArrayList<>(node.isLeaf() ? Collections.nCopies(WIDTH, node) : node.parts);
    long size = span / WIDTH;
    for (long rank = ranks.ceiling(start); rank < start + span; ) {
      int index = (int) ((rank - start) / size);
      long from = start + index * size;
      parts.set(index, put(parts.get(index), from, size, ranks, leaf));
      rank = ranks.ceiling(from + size);
    }
    return branch(parts);
  }

  /** Returns an equal map whose root covers the ranks below {@code end}. */
  private RankMap<V> covering(long end) {
    if (end <= span) {
      return this;
    }
    List<Node<V>> parts = new ArrayList<>(Collections.nCopies(WIDTH, leaf(measures, null)));
    parts.set(0, root);
    return new RankMap<>(measures, branch(parts), span * WIDTH).covering(end);
  }

  // Reading

  /** How many entries are stored. Equal neighbours share one. */
  public int entries() {
    return root.entries;
  }

  public Optional<V> get(int rank) {
    if (rank < 0 || rank >= span) {
      return Optional.empty();
    }
    Node<V> node = root;
    for (long size = span / WIDTH; !node.isLeaf(); size /= WIDTH) {
      node = node.part((int) (rank / size % WIDTH));
    }
    return Optional.ofNullable(node.value);
  }

  /** The different values of these ranks, each with its ranks, in the order of their first ones. */
  public Map<V, Ranks> groups(Ranks among) {
    if (among.size() == 1) {
      return get(among.first()).map(value -> Map.of(value, among)).orElse(Map.of());
    }
    Groups<V> groups = new Groups<>(among);
    visit(among, node -> true, groups);
    return groups.build();
  }

  /** Collects the ranks of each value. Neighbours that share a leaf need no look-up. */
  private static final class Groups<V> implements Visitor<V> {
    private final Map<V, Ranks.Builder> byValue = new LinkedHashMap<>();
    private final Ranks among;
    private Node<V> latest;
    private Ranks.Builder latestRanks;

    Groups(Ranks among) {
      this.among = among;
    }

    @Override
    public boolean visit(Node<V> leaf, int start, int end) {
      if (leaf != latest) {
        latest = leaf;
        latestRanks = byValue.computeIfAbsent(leaf.value, first -> Ranks.builder());
      }
      latestRanks.addAll(among, start, end);
      return false;
    }

    Map<V, Ranks> build() {
      Map<V, Ranks> groups = new LinkedHashMap<>();
      byValue.forEach((value, ranks) -> groups.put(value, ranks.build()));
      return groups;
    }
  }

  /** Whether the value of one of these ranks passes {@code test}. */
  public boolean anyMatch(Ranks among, Predicate<V> test) {
    return visit(among, node -> true, (leaf, start, end) -> test.test(leaf.value));
  }

  /** The same, among the values whose measure is at most {@code limit}. */
  public boolean anyMatch(Ranks among, ToLongFunction<V> measure, long limit, Predicate<V> test) {
    int index = measures.indexOf(measure);
    return visit(
        among, node -> node.least[index] <= limit, (leaf, start, end) -> test.test(leaf.value));
  }

  /** Those of the ranks whose measure is at most {@code limit}. */
  public Ranks atMost(Ranks among, ToLongFunction<V> measure, long limit) {
    int index = measures.indexOf(measure);
    Ranks.Builder found = Ranks.builder();
    visit(
        among,
        node -> node.least[index] <= limit,
        (leaf, start, end) -> {
          found.addAll(among, start, end);
          return false;
        });
    return found.build();
  }

  /** The least measure of these ranks; {@link Long#MAX_VALUE} if none of them has a value. */
  public long least(Ranks among, ToLongFunction<V> measure) {
    return least(root, 0, span, among, measures.indexOf(measure), Long.MAX_VALUE);
  }

  private static long least(
      Node<?> node, long start, long span, Ranks among, int measure, long known) {
    if (node.least[measure] >= known || among.ceiling(start) >= start + span) {
      return known;
    }
    if (node.isLeaf()) {
      return node.least[measure];
    }
    // The part with the least measure comes first, because it usually rules out all others.
    int best = 0;
    while (node.part(best).least[measure] > node.least[measure]) {
      best++;
    }
    long size = span / WIDTH;
    long least = known;
    for (int step = 0; step < WIDTH; step++) {
      int index = (best + step) % WIDTH;
      least = least(node.part(index), start + index * size, size, among, measure, least);
    }
    return least;
  }

  /** Receives a leaf with the range that it covers, and returns whether the search is over. */
  private interface Visitor<V> {
    boolean visit(Node<V> leaf, int start, int end);
  }

  /** Visits the leaves that have a value for some of the ranks, within the nodes that pass. */
  private boolean visit(Ranks among, Predicate<Node<V>> enters, Visitor<V> visitor) {
    return among.ceiling(0) < span && visit(root, 0, span, among, enters, visitor);
  }

  private static <V> boolean visit(
      Node<V> node,
      long start,
      long span,
      Ranks among,
      Predicate<Node<V>> enters,
      Visitor<V> visitor) {
    if (node.entries == 0 || !enters.test(node)) {
      return false;
    }
    if (node.isLeaf()) {
      return visitor.visit(node, (int) start, (int) (start + span));
    }
    long size = span / WIDTH;
    for (long rank = among.ceiling(start); rank < start + span; ) {
      int index = (int) ((rank - start) / size);
      long from = start + index * size;
      if (visit(node.part(index), from, size, among, enters, visitor)) {
        return true;
      }
      rank = among.ceiling(from + size);
    }
    return false;
  }

  // Comparing

  /** The ranks whose values differ. It is cheap if one map was derived from the other. */
  public Ranks differences(RankMap<V> other) {
    long both = Math.max(span, other.span);
    Ranks.Builder different = Ranks.builder();
    compare(covering(both).root, other.covering(both).root, 0, both, different);
    return different.build();
  }

  private static <V> void compare(
      Node<V> one, Node<V> other, long start, long span, Ranks.Builder different) {
    if (one.isKnownToEqual(other)) {
      return;
    }
    if (one.isLeaf() && other.isLeaf()) {
      different.addRange((int) start, (int) (start + span));
      return;
    }
    long size = span / WIDTH;
    for (int index = 0; index < WIDTH; index++) {
      compare(one.part(index), other.part(index), start + index * size, size, different);
    }
  }
}
