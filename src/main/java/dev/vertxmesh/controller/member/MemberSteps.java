package dev.vertxmesh.controller.member;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Sends the hosts or procs of a mesh the requests to start and stop instances. */
public interface MemberSteps {

  /** The timeout of one attempt, after which an unanswered request is sent again. */
  Duration ATTEMPT = Duration.ofSeconds(5);

  /** Splits the ranks into groups, each of which one request can start. */
  List<Ranks> startedTogether(Ranks ranks);

  /** Asks a member to start an instance; completes with the reports derived from its reply. */
  Future<List<Report>> start(Placed placed);

  /** Asks a member to stop an instance; completes with the reports derived from its reply. */
  Future<List<Report>> stop(Placed placed);

  /**
   * Called before a user's request stops these ranks, as opposed to a stop that follows a failure
   * or the loss of the owner.
   */
  default void onStopRequested(Ranks ranks) {}

  /** The owned hosts that were asked to shut down, and are not known to have done so. */
  default Ranks unconfirmedShutdowns() {
    return Ranks.none();
  }

  /** Whether a successor may send this start again, although it may have been carried out. */
  boolean isRepeatable(Placed placed);

  /** Classifies a failure which proves that {@code member} has not started an instance. */
  Evidence refusal(Member member, Throwable failure);

  /** The timeout for a start that makes no progress. */
  Duration startLimit();

  /** Why the mesh cannot kill or start its ranks; empty if it can. */
  default Optional<String> whyNotKillable() {
    return Optional.empty();
  }
}
