package dev.vertxmesh;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.protocol.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The ranks that a cast has reached. For a slice, these are the slice's own rank numbers.
 *
 * @param accepted the ranks whose inbox accepted the message
 * @param missed the ranks that did not confirm it, with the reason
 */
public record CastResult(Ranks accepted, List<Missed> missed) {

  /**
   * Ranks that did not confirm a cast.
   *
   * @param problem the reason
   * @param cause the failure or stop of the ranks, if that is the reason; its ranks are those of
   *     the whole mesh
   * @param mayHaveBeenProcessed false only if it is certain that the message has reached no actor,
   *     and will reach none. A retry is then safe
   */
  public record Missed(
      Ranks ranks,
      String problem,
      Optional<MeshEvent> cause,
      FailureKind kind,
      boolean mayHaveBeenProcessed) {}

  public CastResult {
    missed = List.copyOf(missed);
  }

  /** Builds the result of a cast, in the rank numbers of {@code view}. */
  static CastResult of(List<Outcome> outcomes, Region view) {
    Ranks.Builder accepted = Ranks.builder();
    List<Missed> missed = new ArrayList<>();
    for (Outcome outcome : outcomes) {
      if (outcome.kind() == Outcome.Kind.ACCEPTED) {
        accepted.addAll(outcome.ranks());
      } else {
        missed.add(
            new Missed(
                view.viewRanks(outcome.ranks()),
                outcome.describe(),
                outcome.end(),
                outcome.failure(),
                outcome.mayHaveBeenProcessed()));
      }
    }
    return new CastResult(view.viewRanks(accepted.build()), missed);
  }

  /** Whether every rank accepted the message. */
  public boolean isComplete() {
    return missed.isEmpty();
  }
}
