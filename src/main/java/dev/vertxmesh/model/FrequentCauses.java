package dev.vertxmesh.model;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Internal: counts the causes of many failures, and names the most frequent ones. Messages that
 * differ only in their numbers and ids count as one. If most still differ, as when each names its
 * tenant, the class of the exception decides.
 */
public final class FrequentCauses {

  /** How many ranks must be down together for their failures to be told as one outage. */
  public static final int OUTAGE = 20;

  private static final int MAX_NAMED = 3;
  private static final int MAX_CHARACTERS = 200;

  /** Further texts or classes count as other causes, so that a long outage takes no more memory. */
  private static final int MAX_TALLIES = 1_000;

  private final Map<String, Tally> byText = new LinkedHashMap<>();
  private final Map<String, Tally> byClass = new LinkedHashMap<>();
  private long total;

  private record Tally(Cause cause, String example, long count, boolean varies) {

    Tally plus(Tally other) {
      return new Tally(
          cause, example, count + other.count, varies || !example.equals(other.example));
    }

    @Override
    public String toString() {
      return count + (varies ? " like '" : " with '") + LogText.escape(example) + "'";
    }
  }

  public void add(Cause cause, int count) {
    String message = cause.message();
    String example =
        message.length() <= MAX_CHARACTERS ? message : message.substring(0, MAX_CHARACTERS) + "…";
    String text = withoutIds(example);
    Tally tally = new Tally(cause, example, count, false);
    count(byText, text, tally);
    count(byClass, cause.thrown().map(Cause.ExceptionInfo::type).orElse(text), tally);
    total += count;
  }

  private static void count(Map<String, Tally> tallies, String key, Tally tally) {
    if (tallies.size() < MAX_TALLIES || tallies.containsKey(key)) {
      tallies.merge(key, tally, Tally::plus);
    }
  }

  /** How many failures were added. */
  public long total() {
    return total;
  }

  /** Replaces each word that has a digit. It runs for each rank, so a pattern is too slow. */
  private static String withoutIds(String message) {
    StringBuilder text = new StringBuilder(message.length());
    int wordStart = 0;
    boolean isId = false;
    for (int index = 0; index < message.length(); index++) {
      char next = message.charAt(index);
      if (!Character.isLetterOrDigit(next) && next != '_' && next != '-') {
        isId = false;
        wordStart = text.append(next).length();
      } else if (!isId && Character.isDigit(next)) {
        isId = true;
        text.setLength(wordStart);
        text.append('#');
      } else if (!isId) {
        text.append(next);
      }
    }
    return text.toString();
  }

  /** One failure with the most frequent cause; empty if none was added. */
  public Optional<Cause> example() {
    return mostFrequent(byText).stream().findFirst().map(Tally::cause);
  }

  /** As in "950 like 'no route to pump-7'; 50 with 'the disk is full'". */
  @Override
  public String toString() {
    List<Tally> named = mostFrequent(byText);
    if (2 * sum(named) < total) {
      named = mostFrequent(byClass);
    }
    String text = named.stream().map(Tally::toString).collect(Collectors.joining("; "));
    return sum(named) < total ? text + "; " + (total - sum(named)) + " with other causes" : text;
  }

  private static List<Tally> mostFrequent(Map<String, Tally> tallies) {
    return tallies.values().stream()
        .sorted(Comparator.comparingLong(Tally::count).reversed())
        .limit(MAX_NAMED)
        .toList();
  }

  private static long sum(List<Tally> tallies) {
    return tallies.stream().mapToLong(Tally::count).sum();
  }
}
