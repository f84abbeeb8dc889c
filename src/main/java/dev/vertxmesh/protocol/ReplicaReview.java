package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Checks;
import java.time.Duration;
import java.util.List;

/**
 * Host → controller of a service's procs: which of these replicas are still needed? The lease of a
 * start-first replica never expires, so its host has to ask.
 */
public record ReplicaReview(String mesh, List<Replica> replicas) {

  /**
   * The lease of a start-first replica, which must not expire: the longest duration that a message
   * allows.
   */
  public static final Duration KEPT_LEASE = Duration.ofDays(365);

  public ReplicaReview {
    mesh = Checks.require("mesh", mesh);
    replicas = List.copyOf(Checks.orElse(replicas, List.of()));
  }

  /**
   * A replica that runs, or has failed and is not replaced yet.
   *
   * @param standIn whether the host has started it in place of the one with that incarnation
   */
  public record Replica(String proc, long epoch, int rank, long incarnation, boolean standIn) {}

  /**
   * The answer, as ids of procs. A replica in no list waits for its replacement.
   *
   * @param assigned the replicas that the controller manages itself
   * @param startFirst those of {@code assigned} that the host is to keep without a controller
   * @param unwanted the replicas that the host is to drain, and not to restart
   */
  public record Verdict(List<String> assigned, List<String> startFirst, List<String> unwanted) {

    public Verdict {
      assigned = List.copyOf(Checks.orElse(assigned, List.of()));
      startFirst = List.copyOf(Checks.orElse(startFirst, List.of()));
      unwanted = List.copyOf(Checks.orElse(unwanted, List.of()));
    }
  }
}
