package dev.vertxmesh.model;

import dev.vertxmesh.settings.UserText;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * An immutable set of ranks, stored as runs of consecutive ranks. The cost of an operation depends
 * on the number of runs, not of ranks. A set of many runs is a balanced tree, so that a change of
 * neighbouring ranks shares all other runs with the original.
 */
public final class Ranks {
  private static final int MAX_NAMED = 20;
  private static final int MAX_LEAF_BOUNDS = 128;

  /** The maximum ratio between the run counts of the two halves of a tree. */
  private static final int MAX_IMBALANCE = 3;

  /** A tree is walked, and not copied, for a set that has this many times fewer runs. */
  private static final int MIN_RATIO_TO_WALK = 16;

  private static final Ranks NONE = new Ranks();

  /** The start and end of each run, strictly ascending. A tree stores only its outermost bounds. */
  private final int[] bounds;

  /** The lower and the upper half of a tree, with a gap between them; empty for a leaf. */
  private final List<Ranks> halves;

  private final int boundCount;
  private final int size;

  private Ranks(int... bounds) {
    int ranks = 0;
    for (int run = 0; run < bounds.length; run += 2) {
      ranks += bounds[run + 1] - bounds[run];
    }
    this.bounds = bounds;
    this.halves = List.of();
    this.boundCount = bounds.length;
    this.size = ranks;
  }

  private Ranks(Ranks lower, Ranks upper) {
    this.bounds = new int[] {lower.first(), upper.end()};
    this.halves = List.of(lower, upper);
    this.boundCount = lower.boundCount + upper.boundCount;
    this.size = lower.size + upper.size;
  }

  private static Ranks ofBounds(int[] all, int from, int to) {
    if (to - from <= MAX_LEAF_BOUNDS) {
      return from == to ? NONE : new Ranks(Arrays.copyOfRange(all, from, to));
    }
    int middle = from + (to - from) / 4 * 2;
    return new Ranks(ofBounds(all, from, middle), ofBounds(all, middle, to));
  }

  /**
   * Consecutive ranks.
   *
   * @param start the first, at least 0
   * @param end one more than the last, more than {@code start}
   */
  public record Run(int start, int end) {

    public Run {
      checkRange(start, end);
      if (start == end) {
        throw new IllegalArgumentException(
            "a run from %s to %s is empty: its end is exclusive, so the minimum is %s"
                .formatted(start, end, start + 1L));
      }
    }

    /** How many ranks the run has, at least 1. */
    public int length() {
      return end - start;
    }

    /** The first and the last rank, as in {@code 0-3}, or the only one. */
    @Override
    public String toString() {
      return length() == 1 ? String.valueOf(start) : start + "-" + (end - 1);
    }
  }

  public static Ranks none() {
    return NONE;
  }

  /** The given ranks, in any order; repeats count once. */
  public static Ranks of(int... ranks) {
    Builder builder = builder();
    for (int rank : ranks) {
      builder.add(rank);
    }
    return builder.build();
  }

  /** Returns the ranks of a half-open range, which may be empty. */
  public static Ranks range(int fromInclusive, int toExclusive) {
    checkRange(fromInclusive, toExclusive);
    return fromInclusive == toExclusive ? NONE : new Ranks(fromInclusive, toExclusive);
  }

  public static Builder builder() {
    return new Builder();
  }

  /**
   * Reads ranks and inclusive ranges, separated by commas; the empty text is the empty set.
   *
   * @throws IllegalArgumentException if the text has another form, or a range ends before it starts
   */
  public static Ranks parse(String text) {
    Builder builder = builder();
    UserText.items(text).forEach(term -> addTerm(term, text, builder));
    return builder.build();
  }

  private static void addTerm(String term, String text, Builder builder) {
    int hyphen = term.indexOf('-');
    String from = hyphen < 0 ? term : term.substring(0, hyphen).strip();
    String to = term.substring(hyphen + 1).strip();
    if (!Text.isDigits(from) || !Text.isDigits(to)) {
      throw Text.unreadable(term, text, "a rank or first-last, as in 0-3,8");
    }
    int first = Text.number(from);
    int last = Text.number(to);
    if (last < first) {
      throw new IllegalArgumentException(
          "'%s' ends before it starts: write %s-%s".formatted(term, last, first));
    }
    builder.addRange(first, endAfter(last));
  }

  public Ranks union(Ranks other) {
    return isEmpty() ? other : combine(other, Membership.EITHER);
  }

  public Ranks intersect(Ranks other) {
    if (other.size == 1) {
      return contains(other.first()) ? other : NONE;
    }
    if (size == 1) {
      return other.intersect(this);
    }
    return spans(other) ? other : combine(other, Membership.BOTH);
  }

  public Ranks minus(Ranks other) {
    if (size == 1) {
      return other.contains(first()) ? NONE : this;
    }
    return isEmpty() ? this : combine(other, Membership.ONLY_HERE);
  }

  /** Returns these ranks with {@code by}, which may be negative, added to each. */
  public Ranks shift(int by) {
    if (isEmpty() || by == 0) {
      return this;
    }
    long first = (long) first() + by;
    long end = (long) end() + by;
    if (first < 0 || end > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "cannot shift ranks %s to %s by %s: they must stay within 0 and %s"
              .formatted(first(), end - 1 - by, by, Integer.MAX_VALUE - 1));
    }
    return ofBounds(Arrays.stream(allBounds()).map(bound -> bound + by).toArray(), 0, boundCount);
  }

  public boolean contains(int rank) {
    return !halves.isEmpty() ? halfOf(rank).contains(rank) : isOdd(boundsUpTo(rank));
  }

  /** The lowest rank from {@code rank} on; {@link Long#MAX_VALUE} if there is none. */
  long ceiling(long rank) {
    if (isEmpty() || rank >= end()) {
      return Long.MAX_VALUE;
    }
    if (!halves.isEmpty()) {
      return halves.get(rank < halves.get(0).end() ? 0 : 1).ceiling(rank);
    }
    int passed = boundsUpTo((int) rank);
    return isOdd(passed) ? rank : bounds[passed];
  }

  /** Whether all ranks of a half-open range, which is not empty, are in this set. */
  boolean covers(long start, long end) {
    if (isEmpty() || end > end()) {
      return false;
    }
    if (!halves.isEmpty()) {
      return halfOf((int) start).covers(start, end);
    }
    int passed = boundsUpTo((int) start);
    return isOdd(passed) && end <= bounds[passed];
  }

  private Ranks halfOf(int rank) {
    return halves.get(rank < halves.get(1).first() ? 0 : 1);
  }

  /** How many bounds of a leaf are not above {@code rank}. */
  private int boundsUpTo(int rank) {
    int position = Arrays.binarySearch(bounds, rank);
    return position >= 0 ? position + 1 : -position - 1;
  }

  public boolean containsAll(Ranks other) {
    return other.minus(this).isEmpty();
  }

  public boolean intersects(Ranks other) {
    return !isEmpty()
        && !other.isEmpty()
        && first() < other.end()
        && other.first() < end()
        && !intersect(other).isEmpty();
  }

  public boolean isEmpty() {
    return bounds.length == 0;
  }

  public int size() {
    return size;
  }

  /**
   * The lowest rank.
   *
   * @throws NoSuchElementException if there are none
   */
  public int first() {
    if (isEmpty()) {
      throw new NoSuchElementException(
          "an empty set of ranks has no first rank: check isEmpty() first");
    }
    return bounds[0];
  }

  /** The runs, ascending, with at least one absent rank between neighbours. */
  public List<Run> runs() {
    int[] all = allBounds();
    Run[] runs = new Run[all.length / 2];
    for (int run = 0; run < runs.length; run++) {
      runs[run] = new Run(all[2 * run], all[2 * run + 1]);
    }
    return List.of(runs);
  }

  /** Each rank, ascending. */
  public IntStream stream() {
    int[] all = allBounds();
    if (all.length == 2) {
      return IntStream.range(all[0], all[1]);
    }
    return IntStream.range(0, all.length / 2)
        .flatMap(run -> IntStream.range(all[2 * run], all[2 * run + 1]));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Ranks ranks
        && size == ranks.size
        && boundCount == ranks.boundCount
        && (this == ranks || Arrays.equals(allBounds(), ranks.allBounds()));
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(allBounds());
  }

  /**
   * Formats the ranks for a message: {@code rank 3} or {@code ranks 0-3,8}, abbreviated if long.
   */
  public String named() {
    if (boundCount / 2 <= MAX_NAMED) {
      return (size() == 1 ? "rank " : "ranks ") + this;
    }
    StringJoiner first = new StringJoiner(",", size() + " ranks (", ", …)");
    runs().stream().limit(MAX_NAMED).forEach(run -> first.add(run.toString()));
    return first.toString();
  }

  /** The text form, as in {@code 0-3,8}, with inclusive ends; empty for no ranks. */
  @Override
  public String toString() {
    StringJoiner text = new StringJoiner(",");
    runs().forEach(run -> text.add(run.toString()));
    return text.toString();
  }

  /** Collects ranks and ranges in any order; they may overlap. */
  public static final class Builder {
    private static final Comparator<Run> BY_START = Comparator.comparingInt(Run::start);

    private final List<Run> runs = new ArrayList<>();

    private Builder() {}

    public Builder add(int rank) {
      return addRange(rank, endAfter(rank));
    }

    /** Adds the ranks of a half-open range, which may be empty. */
    public Builder addRange(int fromInclusive, int toExclusive) {
      checkRange(fromInclusive, toExclusive);
      if (fromInclusive < toExclusive && !extendsLast(fromInclusive, toExclusive)) {
        runs.add(new Run(fromInclusive, toExclusive));
      }
      return this;
    }

    public Builder addAll(Ranks ranks) {
      int[] all = ranks.allBounds();
      for (int run = 0; run < all.length; run += 2) {
        addRange(all[run], all[run + 1]);
      }
      return this;
    }

    /** Adds those of the ranks that are in a half-open range, which is not empty. */
    Builder addAll(Ranks ranks, int fromInclusive, int toExclusive) {
      return ranks.covers(fromInclusive, toExclusive)
          ? addRange(fromInclusive, toExclusive)
          : addAll(ranks.intersect(range(fromInclusive, toExclusive)));
    }

    public Ranks build() {
      runs.sort(BY_START);
      int[] bounds = new int[2 * runs.size()];
      int length = 0;
      for (Run run : runs) {
        if (length > 0 && run.start() <= bounds[length - 1]) {
          bounds[length - 1] = Math.max(bounds[length - 1], run.end());
        } else {
          bounds[length++] = run.start();
          bounds[length++] = run.end();
        }
      }
      return ofBounds(bounds, 0, length);
    }

    private boolean extendsLast(int start, int end) {
      if (runs.isEmpty()) {
        return false;
      }
      Run last = runs.get(runs.size() - 1);
      if (start < last.start() || start > last.end()) {
        return false;
      }
      runs.set(runs.size() - 1, new Run(last.start(), Math.max(last.end(), end)));
      return true;
    }
  }

  /** A set operation: whether a rank is in the result, given whether it is in each operand. */
  private enum Membership {
    EITHER(true, true, true),
    BOTH(false, true, false),
    ONLY_HERE(true, false, false),
    ONLY_THERE(false, false, true);

    private final boolean onlyHere;
    private final boolean both;
    private final boolean onlyThere;

    Membership(boolean onlyHere, boolean both, boolean onlyThere) {
      this.onlyHere = onlyHere;
      this.both = both;
      this.onlyThere = onlyThere;
    }

    boolean test(boolean here, boolean there) {
      return here ? (there ? both : onlyHere) : there && onlyThere;
    }

    Membership swapped() {
      return switch (this) {
        case ONLY_HERE -> ONLY_THERE;
        case ONLY_THERE -> ONLY_HERE;
        case EITHER, BOTH -> this;
      };
    }
  }

  /**
   * Applies a set operation. Descends into the larger tree while the other set overlaps only one of
   * its halves, or is much smaller.
   */
  private Ranks combine(Ranks other, Membership membership) {
    if (!other.halves.isEmpty() && other.boundCount > boundCount) {
      return other.combine(this, membership.swapped());
    }
    boolean keepsRest = membership.test(true, false);
    if (other.isEmpty()) {
      return keepsRest ? this : NONE;
    }
    if (other.size == 1 && keepsRest && isUnchangedBy(other.first(), membership)) {
      return this;
    }
    if (other.spans(this) && !membership.test(false, true)) {
      return membership.test(true, true) ? this : NONE;
    }
    if (!halves.isEmpty()) {
      Ranks lower = halves.get(0);
      Ranks upper = halves.get(1);
      if (other.end() <= upper.first()) {
        return join(lower.combine(other, membership), keepsRest ? upper : NONE);
      }
      if (other.first() >= upper.first()) {
        return join(keepsRest ? lower : NONE, upper.combine(other, membership));
      }
      if (other.boundCount <= boundCount / MIN_RATIO_TO_WALK) {
        Ranks below = range(0, upper.first());
        return join(
            lower.combine(other.intersect(below), membership),
            upper.combine(other.minus(below), membership));
      }
    }
    return merge(allBounds(), other.allBounds(), membership);
  }

  private boolean isUnchangedBy(int rank, Membership membership) {
    boolean here = contains(rank);
    return membership.test(here, true) == here;
  }

  /** Joins two halves, and rebuilds the tree if its halves touch, or are out of balance. */
  private static Ranks join(Ranks lower, Ranks upper) {
    if (lower.isEmpty() || upper.isEmpty()) {
      return lower.isEmpty() ? upper : lower;
    }
    int fewer = Math.min(lower.boundCount, upper.boundCount);
    int more = Math.max(lower.boundCount, upper.boundCount);
    return lower.end() < upper.first() && more / MAX_IMBALANCE <= fewer
        ? new Ranks(lower, upper)
        : merge(lower.allBounds(), upper.allBounds(), Membership.EITHER);
  }

  /** Walks the bounds of two sets together, and keeps those at which membership changes. */
  private static Ranks merge(int[] one, int[] other, Membership membership) {
    int[] combined = new int[one.length + other.length];
    int length = 0;
    int here = 0;
    int there = 0;
    while (here < one.length || there < other.length) {
      int bound = Math.min(boundAt(one, here), boundAt(other, there));
      here += here < one.length && one[here] == bound ? 1 : 0;
      there += there < other.length && other[there] == bound ? 1 : 0;
      if (membership.test(isOdd(here), isOdd(there)) != isOdd(length)) {
        combined[length++] = bound;
      }
    }
    return ofBounds(combined, 0, length);
  }

  private static int boundAt(int[] all, int index) {
    return index < all.length ? all[index] : Integer.MAX_VALUE;
  }

  private int[] allBounds() {
    return halves.isEmpty() ? bounds : copyBounds(new int[boundCount], 0);
  }

  private int[] copyBounds(int[] all, int from) {
    if (halves.isEmpty()) {
      System.arraycopy(bounds, 0, all, from, boundCount);
      return all;
    }
    Ranks lower = halves.get(0);
    return halves.get(1).copyBounds(lower.copyBounds(all, from), from + lower.boundCount);
  }

  /** One more than the highest rank of a set that is not empty. */
  int end() {
    return bounds[bounds.length - 1];
  }

  /** Whether this is a single run that has all ranks of {@code other}. */
  private boolean spans(Ranks other) {
    return boundCount == 2 && !other.isEmpty() && first() <= other.first() && other.end() <= end();
  }

  /** A position is inside a run if an odd number of bounds precedes it. */
  private static boolean isOdd(int boundsPassed) {
    return (boundsPassed & 1) == 1;
  }

  private static int endAfter(int rank) {
    if (rank == Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "%s cannot be a rank: the highest is %s".formatted(rank, Integer.MAX_VALUE - 1));
    }
    return rank + 1;
  }

  private static void checkRange(int start, int end) {
    if (start < 0) {
      throw new IllegalArgumentException("%s cannot be a rank: the lowest is 0".formatted(start));
    }
    if (start > end) {
      throw new IllegalArgumentException(
          "a range from %s to %s ends before it starts".formatted(start, end));
    }
  }

  static final class Text {
    private Text() {}

    /**
     * Matches each term of a comma-separated text, in order; the empty text has no terms.
     *
     * @param expected what a term should look like, for the error
     */
    static void forEachTerm(String text, Pattern term, String expected, Consumer<Matcher> reader) {
      for (String candidate : UserText.items(text)) {
        Matcher matcher = term.matcher(candidate);
        if (!matcher.matches()) {
          throw unreadable(candidate, text, expected);
        }
        reader.accept(matcher);
      }
    }

    /** Creates the error for a malformed term. */
    static IllegalArgumentException unreadable(String term, String text, String expected) {
      return new IllegalArgumentException(
          "cannot read '%s' in '%s': expected %s".formatted(term, text, expected));
    }

    /** Whether there are digits, and nothing else. */
    static boolean isDigits(String text) {
      for (int index = 0; index < text.length(); index++) {
        if (text.charAt(index) < '0' || text.charAt(index) > '9') {
          return false;
        }
      }
      return !text.isEmpty();
    }

    /** The number that is written in {@code digits}. */
    static int number(String digits) {
      try {
        return Integer.parseInt(digits);
      } catch (NumberFormatException tooLarge) {
        throw new IllegalArgumentException(
            "%s is too large: the maximum is %s".formatted(digits, Integer.MAX_VALUE), tooLarge);
      }
    }
  }
}
