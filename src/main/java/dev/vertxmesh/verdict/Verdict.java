package dev.vertxmesh.verdict;

import java.util.List;

/**
 * How a version compares with the one before it, while both served.
 *
 * @param requests how many requests of the new version were compared
 * @param findings in what the new version is worse; empty unless the result is {@code WORSE}
 */
public record Verdict(Result result, long requests, List<Finding> findings) {

  public enum Result {
    WORSE,
    NOT_WORSE,
    TOO_LITTLE_TRAFFIC
  }

  /**
   * One row of the evidence.
   *
   * @param subject a route, an address, a port, or the event loop
   * @param before what the old version did, as in {@code 0 of 41 failed}
   * @param after what the new version did
   */
  public record Finding(String subject, String before, String after) {}

  public Verdict {
    findings = List.copyOf(findings);
  }
}
