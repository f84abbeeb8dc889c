package dev.vertxmesh.protocol;

import static java.util.Comparator.comparing;
import static java.util.function.BinaryOperator.maxBy;
import static java.util.function.BinaryOperator.minBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** What a JVM reports about its stores of durable entities. No state or argument is part of it. */
public final class StoreMessages {

  private StoreMessages() {}

  /**
   * One store, as one JVM sees it.
   *
   * @param store the same in all JVMs that use those rows
   * @param writes for each name that this JVM keeps there
   * @param backlogs for each name that has a due or a failing call; absent if they are unknown
   * @param problem why they are unknown
   * @param age that of the backlogs
   */
  public record StoreReport(
      String store,
      Map<String, Writes> writes,
      Optional<Map<String, Backlog>> backlogs,
      String problem,
      @JsonProperty("age-ms") Duration age) {

    public static final Comparator<StoreReport> BEST_FIRST =
        comparing((StoreReport report) -> report.backlogs.isEmpty())
            .thenComparing(StoreReport::age);

    public Optional<Backlog> backlogOf(String name) {
      return backlogs.map(byName -> byName.getOrDefault(name, new Backlog(Duration.ZERO, 0)));
    }

    /**
     * Chooses for each name the report that knows its backlog best. All reports of one store count
     * the same rows, so the latest one is taken, and none are added up.
     */
    public static Map<String, StoreReport> byName(Collection<StoreReport> reports) {
      Map<String, StoreReport> latest = new TreeMap<>();
      reports.forEach(report -> latest.merge(report.store, report, minBy(BEST_FIRST)));
      Map<String, StoreReport> chosen = new TreeMap<>();
      for (StoreReport report : latest.values()) {
        for (String name : report.backlogs.orElse(Map.of()).keySet()) {
          chosen.merge(
              name, report, maxBy(comparing(one -> one.backlogOf(name).orElseThrow().failing())));
        }
      }
      for (StoreReport report : reports) {
        report.writes.keySet().forEach(name -> chosen.putIfAbsent(name, latest.get(report.store)));
      }
      return chosen;
    }
  }

  /**
   * The turns of one name that have written in one JVM.
   *
   * @param failed how many were not stored, or are uncertain
   * @param recent how many of both have ended in about the last minute
   * @param recentNanos how long those have waited for the store in total
   */
  public record Writes(long stored, long failed, long recent, long recentNanos) {}

  /** For how long the oldest due call of a name has been due, and how many calls have failed. */
  public record Backlog(@JsonProperty("oldest-due-ms") Duration oldestDue, long failing) {}

  /** API → any proc agent of a JVM: asks for the first {@link FailingCalls} to a name. */
  public record ListFailingCalls(String store, String name) {}

  /** The reply to {@link ListFailingCalls}, oldest first. */
  public record FailingCalls(List<FailingCall> calls) {}

  /** A stored call whose latest attempt has failed, and the time of its next one. */
  public record FailingCall(
      long number,
      String id,
      Optional<String> label,
      String method,
      int attempts,
      String cause,
      Instant due) {}

  /** API → any proc agent of a JVM: discards a failing call, or else makes it due. */
  public record ResolveCall(String store, long number, boolean discard) {}
}
