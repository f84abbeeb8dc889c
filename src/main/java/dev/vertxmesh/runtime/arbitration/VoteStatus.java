package dev.vertxmesh.runtime.arbitration;

import java.util.List;
import java.util.Optional;

/**
 * A member's part in the vote that is also needed while some JVMs have no arbiter.
 *
 * @param clusters the cluster ids of the voters on which its tenure depends, if it does
 * @param needed whether it knows of a voter without the arbiter, or may lack the writes of one
 */
public record VoteStatus(List<String> clusters, boolean needed) {

  /** What the vote means for a JVM now. */
  public enum Weight {
    /** It lacks the majority that it needs, and yields to any other member. */
    MINORITY,
    NEUTRAL,
    /**
     * It has the majority of voters that have run without the arbiter, and needs no wait for a new
     * record.
     */
    MAJORITY
  }

  public static final VoteStatus NONE = new VoteStatus(List.of(), false);

  public VoteStatus {
    clusters = List.copyOf(clusters);
  }

  Optional<String> cluster() {
    return clusters.stream().findFirst();
  }
}
