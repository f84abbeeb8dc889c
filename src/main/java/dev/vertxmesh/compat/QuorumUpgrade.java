package dev.vertxmesh.compat;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks how long some host may still follow the quorum rule of the first two releases. */
public final class QuorumUpgrade {

  private static final Logger LOG = LoggerFactory.getLogger(QuorumUpgrade.class);

  /**
   * How long the older rule is still assumed after an upgrade. A host that is partitioned as the
   * upgrade completes keeps that rule, and fences itself later.
   */
  private static final Duration OVERLAP = Duration.ofMinutes(2);

  private volatile Duration completeAt;
  private boolean hadOlderHosts;

  public QuorumUpgrade(Duration now) {
    completeAt = now;
  }

  public void observe(boolean hasOlderHosts, Duration now) {
    if (hasOlderHosts) {
      completeAt = now.plus(OVERLAP);
    }
    if (hasOlderHosts != hadOlderHosts) {
      hadOlderHosts = hasOlderHosts;
      LOG.info(
          hasOlderHosts
              ? "the cluster has hosts of an older version: their failover rules apply"
              : "the cluster has no host of an older version any more");
    }
  }

  /** Whether every host fences itself when its quorum expires. */
  public boolean isComplete(Duration now) {
    return now.compareTo(completeAt) >= 0;
  }
}
