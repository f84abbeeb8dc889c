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
 * on the number of runs, not of ranks.
 */
public final class Ranks {
  private static final int MOST_NAMED = 20;
  private static final Ranks NONE = new Ranks();

  /** Start and end of each run in turn, strictly ascending. */
  private final int[] bounds;

  private Ranks(int... bounds) {
    this.bounds = bounds;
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
            "a run from %s to %s is empty: its end is exclusive, so the least is %s"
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
    Text.forEachTerm(text, term -> addTerm(term, text, builder));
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
    return combine(other, (here, there) -> here || there);
  }

  public Ranks intersect(Ranks other) {
    return combine(other, (here, there) -> here && there);
  }

  public Ranks minus(Ranks other) {
    return combine(other, (here, there) -> here && !there);
  }

  /** Each rank moved up by a number, or down by a negative one. */
  public Ranks shift(int by) {
    if (isEmpty() || by == 0) {
      return this;
    }
    long first = (long) bounds[0] + by;
    long end = (long) bounds[bounds.length - 1] + by;
    if (first < 0 || end > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "cannot shift ranks %s to %s by %s: they must stay within 0 and %s"
              .formatted(first(), end - 1 - by, by, Integer.MAX_VALUE - 1));
    }
    return new Ranks(Arrays.stream(bounds).map(bound -> bound + by).toArray());
  }

  public boolean contains(int rank) {
    int position = Arrays.binarySearch(bounds, rank);
    int boundsUpToRank = position >= 0 ? position + 1 : -position - 1;
    return isOdd(boundsUpToRank);
  }

  public boolean containsAll(Ranks other) {
    return other.minus(this).isEmpty();
  }

  public boolean intersects(Ranks other) {
    return !isEmpty()
        && !other.isEmpty()
        && bounds[0] < other.bounds[other.bounds.length - 1]
        && other.bounds[0] < bounds[bounds.length - 1]
        && !intersect(other).isEmpty();
  }

  public boolean isEmpty() {
    return bounds.length == 0;
  }

  public int size() {
    int size = 0;
    for (int run = 0; run < bounds.length; run += 2) {
      size += bounds[run + 1] - bounds[run];
    }
    return size;
  }

  /**
   * The lowest rank.
   *
   * @throws NoSuchElementException if there are none
   */
  public int first() {
    if (isEmpty()) {
      throw new NoSuchElementException("there is no first of no ranks: ask isEmpty() before");
    }
    return bounds[0];
  }

  /** The runs, ascending, with at least one absent rank between neighbours. */
  public List<Run> runs() {
    Run[] runs = new Run[bounds.length / 2];
    for (int run = 0; run < runs.length; run++) {
      runs[run] = new Run(bounds[2 * run], bounds[2 * run + 1]);
    }
    return List.of(runs);
  }

  /** Each rank, ascending. */
  public IntStream stream() {
    return IntStream.range(0, bounds.length / 2)
        .flatMap(run -> IntStream.range(bounds[2 * run], bounds[2 * run + 1]));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Ranks ranks && Arrays.equals(bounds, ranks.bounds);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bounds);
  }

  /**
   * Formats the ranks for a message: {@code rank 3} or {@code ranks 0-3,8}, abbreviated if long.
   */
  public String named() {
    if (runs().size() <= MOST_NAMED) {
      return (size() == 1 ? "rank " : "ranks ") + this;
    }
    StringJoiner first = new StringJoiner(",", size() + " ranks (", ", …)");
    runs().stream().limit(MOST_NAMED).forEach(run -> first.add(run.toString()));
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
      ranks.runs().forEach(run -> addRange(run.start(), run.end()));
      return this;
    }

    public Ranks build() {
      runs.sort(Comparator.comparingInt(Run::start));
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
      return length == 0 ? NONE : new Ranks(Arrays.copyOf(bounds, length));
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

  /** Whether a rank belongs to a combination of two sets, told whether it is in each. */
  @FunctionalInterface
  private interface Membership {
    boolean test(boolean here, boolean there);
  }

  /** Walks the bounds of both sets together, and keeps those at which membership changes. */
  private Ranks combine(Ranks other, Membership membership) {
    int[] combined = new int[bounds.length + other.bounds.length];
    int length = 0;
    int here = 0;
    int there = 0;
    while (here < bounds.length || there < other.bounds.length) {
      int bound = Math.min(boundAt(here), other.boundAt(there));
      here += here < bounds.length && bounds[here] == bound ? 1 : 0;
      there += there < other.bounds.length && other.bounds[there] == bound ? 1 : 0;
      if (membership.test(isOdd(here), isOdd(there)) != isOdd(length)) {
        combined[length++] = bound;
      }
    }
    return length == 0 ? NONE : new Ranks(Arrays.copyOf(combined, length));
  }

  private int boundAt(int index) {
    return index < bounds.length ? bounds[index] : Integer.MAX_VALUE;
  }

  /** After an odd number of bounds one is inside a run. */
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

    /** Reads each term of a comma-separated text, in order; commas and blanks do no harm. */
    static void forEachTerm(String text, Consumer<String> reader) {
      UserText.items(text).forEach(reader);
    }

    /**
     * Matches each term of a comma-separated text, in order; the empty text has no terms.
     *
     * @param expected what a term should look like, for the error
     */
    static void forEachTerm(String text, Pattern term, String expected, Consumer<Matcher> reader) {
      forEachTerm(
          text,
          candidate -> {
            Matcher matcher = term.matcher(candidate);
            if (!matcher.matches()) {
              throw unreadable(candidate, text, expected);
            }
            reader.accept(matcher);
          });
    }

    /** What to say of a term that has another form. */
    static IllegalArgumentException unreadable(String term, String text, String expected) {
      return new IllegalArgumentException(
          "cannot read '%s' in '%s': expected %s".formatted(term, text, expected));
    }

    /** Whether there are digits, and nothing else. */
    static boolean isDigits(String text) {
      return !text.isEmpty() && text.chars().allMatch(each -> each >= '0' && each <= '9');
    }

    /** The number that is written in {@code digits}. */
    static int number(String digits) {
      try {
        return Integer.parseInt(digits);
      } catch (NumberFormatException tooLarge) {
        throw new IllegalArgumentException(
            "%s is too large: the most is %s".formatted(digits, Integer.MAX_VALUE), tooLarge);
      }
    }
  }
}
