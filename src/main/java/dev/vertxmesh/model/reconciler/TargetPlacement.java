package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import java.util.Optional;

/** Places each block of actors on its proc. They move only when that proc is replaced. */
record TargetPlacement(Draft draft) implements Placement {

  private static final long MAX_RETRY_DELAY = 1_000;

  @Override
  public Optional<Member> place(Ranks ranks, Slot slot, boolean planned) {
    Optional<Target> target = draft.targetOf(ranks);
    if (target.isPresent() && slot.is(Reason.SPAWN)) {
      return target.map(Target::member);
    }
    if (target.filter(one -> one.isUsable() && !draft.isLost(one.member())).isEmpty()) {
      draft.await(
          ranks, draft.wording("its proc", "its JVM") + " does not run yet", Obstacle.TEMPORARY);
      return Optional.empty();
    }
    if (target.get().state() == Target.State.TRIAL
        && Starts.isRejectedBy(slot, target.get().member())) {
      draft.await(
          ranks, Vocabulary.withoutLog(slot.rejection().orElseThrow().cause()), Obstacle.TEMPORARY);
      return Optional.empty();
    }
    return target.map(Target::member);
  }

  @Override
  public boolean recounts() {
    return draft.desired.restarts().stream().anyMatch(one -> one.reason().equals(Recount.REASON));
  }

  @Override
  public Ranks restartable(Ranks ranks) {
    return ranks.intersect(draft.desired.shape().ranks());
  }

  @Override
  public Slot onRefused(Slot slot, Member proc, Cause cause) {
    return slot.with(
        slot.history(), draft.now + Math.min(MAX_RETRY_DELAY, draft.policy.retryDelay()));
  }
}
