package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.util.Optional;

/**
 * The rules for start-first replicas of a service that have kept serving while their host was lost.
 * When the host returns, such a replica gets its rank back if the rank is down, or runs on a host
 * with more replicas. Otherwise it is drained once its replacement is ready. The actor of a
 * clustered replica shares the fate of its proc.
 */
final class KeptReplicas {

  private static final String RETURNED = "its host is back, and it has kept running";

  private final Draft draft;

  KeptReplicas(Draft draft) {
    this.draft = draft;
  }

  /** Whether these rules apply to {@code leftover}. */
  boolean covers(InstanceState leftover) {
    return draft.policy.keepsReplicas() && leftover.stop().isEmpty();
  }

  /** Applies a report that does not prove the termination of {@code leftover}. */
  void apply(Placed leftover, Report report) {
    Ranks ranks = leftover.ranks();
    Instance replica = leftover.instance();
    if (draft.isLost(replica.member())) {
      return;
    }
    if (report.evidence() == Evidence.UNCONFIRMED) {
      draft.forget(ranks, replica);
      draft.retire(ranks, replica, Stop.killed("it did not start in time"));
    } else if (report.evidence() == Evidence.REPLACED) {
      Ranks surplus = ranks.minus(ranksToReinstate(leftover));
      if (!surplus.isEmpty()) {
        draft.forget(surplus, replica);
        draft.retire(surplus, replica, replaced());
      }
    } else if (!report.status().isTerminated()
        && report.status().compareTo(replica.status()) >= 0) {
      Placed current = new Placed(ranks, replica.with(report.status()));
      draft.forget(ranks, replica);
      draft.track(ranks, current.instance());
      if (report.evidence() == Evidence.CURRENT) {
        reinstate(current, ranksToReinstate(current));
      }
    }
  }

  /**
   * Reinstates the actors of a kept proc that has got its rank back, if their ranks have moved
   * meanwhile.
   */
  void followProcs() {
    for (Placed leftover : draft.leftovers().select(this::covers)) {
      Instance actor = leftover.instance();
      if (draft.hasActors() && !draft.isLost(actor.member())) {
        Ranks moved =
            draft
                .slots()
                .select(
                    leftover.ranks(), slot -> slot.current().incarnation() != actor.incarnation());
        reinstate(leftover, ranksToReinstate(leftover).intersect(moved));
      }
    }
  }

  /** The ranks that {@code leftover} gets back if it is still running. */
  Ranks ranksToReinstate(Placed leftover) {
    Instance replica = leftover.instance();
    if (replica.status().isTerminating()) {
      return Ranks.none();
    }
    Ranks.Builder wanted = Ranks.builder();
    for (int rank : leftover.ranks().stream().toArray()) {
      Ranks one = Ranks.of(rank);
      Ranks fitting =
          draft
              .slots()
              .select(
                  one,
                  slot ->
                      !slot.isIntentionallyDown()
                          && slot.version() == replica.version()
                          && (draft.hasProcs()
                              ? isBetter(replica, slot)
                              : isOnItsProc(one, replica, slot)));
      wanted.addAll(fitting);
    }
    return wanted.build();
  }

  /**
   * Whether a kept proc should take its rank back. A proc that predates a requested restart never
   * does.
   */
  private boolean isBetter(Instance proc, Slot slot) {
    if (proc.incarnation() < slot.renewedAt()) {
      return false;
    }
    if (slot.hasFailed() || slot.is(Reason.FAILURE)) {
      return true;
    }
    return slot.change().isEmpty()
        && slot.current().isServing()
        && draft.policy.rebalances()
        && !draft.rollout().isRunning()
        && !draft.isDraining(proc.member())
        && ranksOn(slot.current().member()) > ranksOn(proc.member());
  }

  private int ranksOn(Member host) {
    return draft
        .slots()
        .count(
            slot -> slot.latest().isAlive() && slot.latest().member().name().equals(host.name()));
  }

  private boolean isOnItsProc(Ranks ranks, Instance actor, Slot slot) {
    String proc = actor.member().name();
    return !(slot.current().isAlive() && slot.current().member().name().equals(proc))
        && draft
            .targetOf(ranks)
            .filter(Target::isUsable)
            .filter(target -> target.member().name().equals(proc))
            .isPresent();
  }

  private void reinstate(Placed leftover, Ranks back) {
    Instance replica = leftover.instance();
    if (back.isEmpty() || replica.status() != Status.RUNNING) {
      return;
    }
    draft.forget(back, replica);
    draft.durable = true;
    draft.update(
        back,
        (ranks, slot) ->
            draft.hasProcs() && slot.change().isEmpty() && slot.current().isServing()
                ? migrateTo(replica, ranks, slot)
                : replaceBy(replica, ranks, slot));
  }

  /**
   * Migrates the rank back to the kept proc. The current proc keeps serving until the actor on the
   * kept proc is known to serve.
   */
  private Slot migrateTo(Instance proc, Ranks ranks, Slot slot) {
    draft.announce(Kind.MOVING, ranks, RETURNED);
    Change back = Change.of(Reason.REBALANCE, RETURNED, slot.version(), 0, draft.now);
    return slot.with(back.replacing(proc.incarnation() - 1).with(Optional.of(proc)));
  }

  private Slot replaceBy(Instance replica, Ranks ranks, Slot slot) {
    draft.announce(slot.current().isServing() ? Kind.MOVED : Kind.RESTARTED, ranks, RETURNED);
    draft.retire(ranks, slot.current(), replaced());
    slot.replacement().ifPresent(next -> draft.retire(ranks, next, replaced()));
    return slot.with(replica).settled(Outcome.NONE);
  }

  private Stop replaced() {
    return Stop.replaced("another replica serves in its place", draft.policy.stopDeadline());
  }
}
