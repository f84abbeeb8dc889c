package dev.vertxmesh.model;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A state that a set of ranks shares.
 *
 * @param ranks in the view of the mesh, never empty
 */
public record RankReport(Ranks ranks, ResourceState state) {

  public RankReport {
    if (ranks.isEmpty()) {
      throw new IllegalArgumentException("a report needs at least one rank");
    }
  }

  /** Returns a copy in which a requested stop is marked as part of a migration. */
  public RankReport moving() {
    Optional<MeshEvent> event =
        state
            .event()
            .map(
                end ->
                    end.cause().learned() == Cause.DetectedBy.REQUEST
                        ? end.followedBy(MeshEvent.Next.MOVING)
                        : end);
    return new RankReport(
        ranks, new ResourceState(state.status(), state.incarnation(), state.generation(), event));
  }

  /** Merges equal states into as few reports as possible. */
  public static List<RankReport> together(Stream<RankReport> reports) {
    Map<ResourceState, Ranks> shared = new LinkedHashMap<>();
    reports.forEach(report -> shared.merge(report.state, report.ranks, Ranks::union));
    return shared.entrySet().stream()
        .map(entry -> new RankReport(entry.getValue(), entry.getKey()))
        .toList();
  }

  /**
   * The state of a rank at one moment. States are ordered by incarnation, then by generation.
   *
   * @param incarnation 1 at first, and higher after each restart
   * @param generation counts the changes of the incarnation, from 1
   * @param event the event that terminated it, if any
   */
  public record ResourceState(
      Status status, long incarnation, long generation, Optional<MeshEvent> event) {

    /**
     * The generation of a termination that was observed from outside. It sorts after all others.
     */
    public static final long LAST_GENERATION = Integer.MAX_VALUE;

    public ResourceState {
      event = event == null ? Optional.empty() : event;
    }

    /** A state of a live rank. */
    public static ResourceState of(Status status, long incarnation, long generation) {
      return new ResourceState(status, incarnation, generation, Optional.empty());
    }
  }
}
