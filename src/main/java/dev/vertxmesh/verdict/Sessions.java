package dev.vertxmesh.verdict;

import dev.vertxmesh.verdict.Evidence.Route;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects that an update has lost the user sessions that replicas kept in memory. The clients then
 * get 401 or 403 and log in again, so some route succeeds more often than usual.
 */
final class Sessions {

  private static final int FEWEST = 3;
  private static final double MORE_DENIALS = 1.5;

  /** At least this share of the additional denials is followed by a login. */
  private static final double LOGINS = 0.25;

  private static final int STANDARD_DEVIATIONS = 2;

  private final Usage usual = new Usage();
  private final Usage fresh = new Usage();

  private static final class Usage {
    private final Map<String, Long> successes = new HashMap<>();
    private long requests;
    private long denied;

    void add(Evidence evidence) {
      for (Route route : evidence.routes()) {
        successes.merge(route.name(), route.successes(), Long::sum);
        requests += route.requests();
        denied += route.denied().orElse(0L);
      }
    }
  }

  void begin(Evidence reference) {
    usual.add(reference);
  }

  void add(Evidence before, Evidence after) {
    usual.add(before);
    fresh.add(after);
  }

  /** Whether the new version denies more requests than usual. */
  boolean areLost() {
    return fresh.denied >= FEWEST && fresh.denied > MORE_DENIALS * expected(usual.denied);
  }

  /** Whether the clients that were denied seem to log in again. */
  boolean areRenewed() {
    double needed = Math.max(FEWEST, LOGINS * (fresh.denied - expected(usual.denied)));
    return fresh.denied > 0
        && fresh.successes.keySet().stream().anyMatch(route -> surplus(route) >= needed);
  }

  private double surplus(String route) {
    double expected = expected(usual.successes.getOrDefault(route, 0L));
    return fresh.successes.get(route) - expected - STANDARD_DEVIATIONS * Math.sqrt(expected);
  }

  private double expected(long usualCount) {
    return (double) usualCount * fresh.requests / Math.max(1, usual.requests);
  }
}
