package dev.vertxmesh.service.serving;

import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Evaluates the responses of one replica's HTTP servers on the health path. */
public final class HealthVerdict {

  /** Distinguishes probes from traffic, even in other replicas that a probe reaches by chance. */
  public static final String USER_AGENT = "vertx-mesh-health";

  private static final int NOT_FOUND = 404;

  private HealthVerdict() {}

  /**
   * Judges the statuses. One server must answer 2xx and none 5xx; the others need not know the
   * path.
   *
   * @param statuses at least one
   * @return why the replica is unhealthy; empty if it is healthy
   */
  public static Optional<String> failure(List<Integer> statuses) {
    int worst = Collections.max(statuses);
    boolean healthy = worst / 100 != 5 && statuses.stream().anyMatch(status -> status / 100 == 2);
    boolean unknown = statuses.stream().allMatch(status -> status == NOT_FOUND);
    return healthy
        ? Optional.empty()
        : Optional.of(unknown ? "status 404, so the health path seems wrong" : "status " + worst);
  }
}
