package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Evidence.Route;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects that an update has lost the user sessions that replicas kept in memory. The clients then
 * get 401 or 403 and log in again, so some route succeeds more often than usual.
 */
final class Sessions {

  private static final int MIN_COUNT = 3;
  private static final double DENIAL_FACTOR = 1.5;

  /** At least this share of the additional denials is followed by a login. */
  private static final double MIN_LOGIN_SHARE = 0.25;

  private static final int STANDARD_DEVIATIONS = 2;

  private final Usage baseline = new Usage();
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
    baseline.add(reference);
  }

  void add(Evidence before, Evidence after) {
    baseline.add(before);
    fresh.add(after);
  }

  /** Whether the new version denies more requests than usual. */
  boolean areLost() {
    return fresh.denied >= MIN_COUNT && fresh.denied > DENIAL_FACTOR * expected(baseline.denied);
  }

  /** Whether the clients that were denied seem to log in again. */
  boolean areRenewed() {
    double needed =
        Math.max(MIN_COUNT, MIN_LOGIN_SHARE * (fresh.denied - expected(baseline.denied)));
    return fresh.denied > 0
        && fresh.successes.keySet().stream().anyMatch(route -> surplus(route) >= needed);
  }

  private double surplus(String route) {
    double expected = expected(baseline.successes.getOrDefault(route, 0L));
    return fresh.successes.get(route) - expected - STANDARD_DEVIATIONS * Math.sqrt(expected);
  }

  private double expected(long usualCount) {
    return (double) usualCount * fresh.requests / Math.max(1, baseline.requests);
  }
}
