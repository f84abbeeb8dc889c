package dev.vertxmesh;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.protocol.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Which ranks a cast has reached. Ranks are those of the view that cast: of a slice, its own.
 *
 * @param accepted the ranks whose inbox took the message
 * @param missed the ranks that it did not reach, with the reason
 */
public record CastResult(Ranks accepted, List<Missed> missed) {

  /**
   * Ranks that a cast did not reach.
   *
   * @param ranks which
   * @param problem why, as a sentence
   * @param cause the end of the ranks, if that is why; its ranks are those of the whole mesh
   */
  public record Missed(Ranks ranks, String problem, Optional<MeshEvent> cause) {}

  public CastResult {
    missed = List.copyOf(missed);
  }

  /** The result of a cast by {@code view}. */
  static CastResult of(List<Outcome> outcomes, Region view) {
    Ranks.Builder accepted = Ranks.builder();
    List<Missed> missed = new ArrayList<>();
    for (Outcome outcome : outcomes) {
      if (outcome.kind() == Outcome.Kind.ACCEPTED) {
        accepted.addAll(outcome.ranks());
      } else {
        missed.add(new Missed(view.viewRanks(outcome.ranks()), outcome.describe(), outcome.end()));
      }
    }
    return new CastResult(view.viewRanks(accepted.build()), missed);
  }

  /** Whether every rank took it. */
  public boolean isComplete() {
    return missed.isEmpty();
  }
}
