package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.slf4j.LoggerFactory;

/** The violations of many seeds, grouped by invariant and kind, and the states that they missed. */
final class Batch {

  private static final int DETAILS = 12;
  private static final int SEEDS_NAMED = 8;
  private static final String FIRST = "simulation.first";
  private static final String COUNT = "simulation.seeds";
  private static final String KINDS = "simulation.kinds";

  /**
   * So many seeds of hosts, or of applications, must reach each of their dangerous states. A range
   * that is chosen by hand needs more, because only one run in a hundred reaches some.
   */
  private static final int ENOUGH_SEEDS =
      Long.getLong(FIRST) == null && Long.getLong(COUNT) == null ? 100 : 2_000;

  final Coverage coverage;
  private final List<Seed> seeds;
  private final List<Failure> failures;

  private record Failure(Seed seed, Invariant invariant, String summary, long time, String story) {}

  private Batch(List<Seed> seeds, List<Failure> failures, Coverage coverage) {
    this.coverage = coverage;
    this.seeds = seeds;
    this.failures = failures;
  }

  static Batch of(LongStream numbers) {
    return of(numbers.mapToObj(Seed::of).toList());
  }

  /** Runs the seeds on all processors, without a log, and prints what they have covered. */
  static Batch of(List<Seed> seeds) {
    Coverage coverage = new Coverage();
    AtomicInteger next = new AtomicInteger();
    List<Failure> failures =
        SimulationLog.muted(
            () ->
                seeds.parallelStream()
                    .map(any -> take(seeds, next.getAndIncrement()))
                    .map(seed -> run(seed, new RandomRun(seed, false), coverage))
                    .flatMap(Optional::stream)
                    .sorted(Comparator.comparingLong(failure -> failure.seed().number()))
                    .toList());
    System.out.println("What " + seeds.size() + " seeds have covered:\n" + coverage);
    return new Batch(seeds, failures, coverage);
  }

  /** Seeds begin in their order, so that the output of an interrupted search shows its extent. */
  private static Seed take(List<Seed> seeds, int index) {
    if (index > 0 && index % 500 == 0) {
      System.out.println("At seed " + seeds.get(index));
    }
    return seeds.get(index);
  }

  /**
   * Runs a range of seeds, which {@code simulation.first} and {@code simulation.seeds} override.
   * {@code simulation.kinds} selects among those of applications.
   */
  static Batch range(long defaultFirst, long defaultCount) {
    long first = Long.getLong(FIRST, defaultFirst);
    long count = Long.getLong(COUNT, defaultCount);
    System.out.printf("Running -Dsimulation.first=%s -Dsimulation.seeds=%s%n", first, count);
    String kinds = System.getProperty(KINDS, ".*");
    return of(
        LongStream.range(first, first + count)
            .filter(seed -> seed >= 0 || ApplicationRuns.Kind.of(seed).name().matches(kinds)));
  }

  /** Runs one seed, and prints all its messages and the log. */
  static Batch replay(Seed seed) {
    RandomRun run = new RandomRun(seed, true);
    try (SimulationLog log = new SimulationLog(run.world.history)) {
      log.open();
      Coverage coverage = new Coverage();
      return new Batch(List.of(seed), run(seed, run, coverage).stream().toList(), coverage);
    }
  }

  private static Optional<Failure> run(Seed seed, RandomRun run, Coverage total) {
    Optional<Violation> found = run.run();
    total.add(seed, run.world.coverage);
    return found.map(violation -> failure(seed, run.world, violation));
  }

  private static Failure failure(Seed seed, World world, Violation violation) {
    if (violation.getCause() != null) {
      LoggerFactory.getLogger(Batch.class).error("an exception escaped", violation.getCause());
    }
    String story =
        "-Dsimulation.seed=%s\n%s\n=> %s"
            .formatted(seed, world.history.summary(DETAILS), violation.getMessage());
    System.out.println(story);
    return new Failure(seed, violation.invariant, violation.summary, world.timeline.now(), story);
  }

  boolean hasFailures() {
    return !failures.isEmpty() || !missedStates().isEmpty();
  }

  private List<Danger> missedStates() {
    long ofHosts = seeds.stream().filter(seed -> seed.kind().isEmpty()).count();
    List<Danger> expected = new ArrayList<>();
    if (ofHosts >= ENOUGH_SEEDS) {
      expected.addAll(Danger.Seeds.HOSTS.states());
    }
    if (seeds.size() - ofHosts >= ENOUGH_SEEDS && System.getProperty(KINDS) == null) {
      expected.addAll(Danger.Seeds.APPLICATIONS.states());
    }
    return expected.stream().filter(state -> coverage.runsThatReached(state) == 0).toList();
  }

  /** An overview of the kinds of violation, and then the shortest example of each. */
  String report() {
    StringBuilder overview =
        new StringBuilder(failures.size() + " of " + seeds.size() + " seeds failed\n");
    for (Danger missed : missedStates()) {
      overview.append(
          "No seed reached the state in which %s. Make the faults that lead there more likely.\n"
              .formatted(missed.text));
    }
    StringBuilder examples = new StringBuilder();
    for (Invariant invariant : Invariant.values()) {
      Map<String, List<Failure>> kinds =
          failures.stream()
              .filter(failure -> failure.invariant() == invariant)
              .collect(Collectors.groupingBy(Failure::summary, TreeMap::new, Collectors.toList()));
      if (!kinds.isEmpty()) {
        overview.append(invariant.text).append('\n');
      }
      kinds.forEach(
          (summary, alike) -> {
            List<Seed> some = alike.stream().map(Failure::seed).limit(SEEDS_NAMED).toList();
            Failure shortest = Collections.min(alike, Comparator.comparingLong(Failure::time));
            overview.append("  %s: %s, seeds %s\n".formatted(summary, alike.size(), some));
            examples.append('\n').append(shortest.story()).append('\n');
          });
    }
    return overview.append(examples).toString();
  }
}
