package dev.vertxmesh.simulation;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Counts how often each check has judged what it concerns, and how often it had to exempt it. */
final class Coverage {

  enum Check {
    TOKENS("2. starts compared with all earlier tokens"),
    ANSWER("4. successful commands for which no instance that was left had to be excused"),
    BYSTANDERS("4. successful commands for which no rank that was down had to be excused"),
    BUDGET("5. requested stops of actors that counted against a budget"),
    SURVIVAL("7. confirmed commands that had to survive"),
    REFUSAL("8. failed commands that had to be void, or settled");

    final String text;

    Check(String text) {
      this.text = text;
    }
  }

  private final Map<Check, Long> concerned = new EnumMap<>(Check.class);
  private final Map<Check, Long> judged = new EnumMap<>(Check.class);
  private final Map<Danger, Long> reached = new EnumMap<>(Danger.class);
  private final Map<Danger, Seed> examples = new EnumMap<>(Danger.class);

  /** Notes that this run has reached a state. */
  void reach(Danger danger) {
    reached.put(danger, 1L);
  }

  /** Returns {@code isReached}. */
  boolean reachIf(Danger danger, boolean isReached) {
    if (isReached) {
      reach(danger);
    }
    return isReached;
  }

  long runsThatReached(Danger danger) {
    return reached.getOrDefault(danger, 0L);
  }

  /** Returns {@code isJudged}. */
  boolean count(Check check, boolean isJudged) {
    concerned.merge(check, 1L, Long::sum);
    judged.merge(check, isJudged ? 1L : 0L, Long::sum);
    return isJudged;
  }

  synchronized void add(Seed seed, Coverage other) {
    other.reached.keySet().forEach(danger -> examples.putIfAbsent(danger, seed));
    other.concerned.forEach((check, count) -> concerned.merge(check, count, Long::sum));
    other.judged.forEach((check, count) -> judged.merge(check, count, Long::sum));
    other.reached.forEach((danger, runs) -> reached.merge(danger, runs, Long::sum));
  }

  double share(Check check) {
    return judged.getOrDefault(check, 0L) / (double) concerned.getOrDefault(check, 1L);
  }

  private String describe(Danger danger) {
    String example = examples.containsKey(danger) ? ", as in seed " + examples.get(danger) : "";
    return "%13s runs  %s%s".formatted(runsThatReached(danger), danger.text, example);
  }

  @Override
  public String toString() {
    Stream<String> checks =
        Stream.of(Check.values())
            .map(
                check ->
                    String.format(
                        Locale.ROOT,
                        "%5.1f %% of %7d  %s",
                        100 * share(check),
                        concerned.getOrDefault(check, 0L),
                        check.text));
    Stream<String> dangers = Stream.of(Danger.values()).map(this::describe);
    return Stream.concat(checks, dangers).collect(Collectors.joining("\n"));
  }
}
