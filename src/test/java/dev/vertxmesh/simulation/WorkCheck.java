package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.CastLedger.Cast;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.Optional;

/** Checks invariants 1 and 11 by what the code of actors does, whatever was reported about them. */
final class WorkCheck {

  private final World world;

  WorkCheck(World world) {
    this.world = world;
  }

  void onBegun(Instance actor, Cast cast) {
    onWork(actor);
    if (!actor.isLive()) {
      world.fail(Invariant.INBOX, "a terminated actor begins a message", actor);
    }
    world.casts.onBegun(cast, actor.rank, isJudged(actor) && successorOf(actor).isEmpty());
  }

  /** The code of {@code actor} runs now: a handler, or its stop(). */
  void onWork(Instance actor) {
    if (isJudged(actor) && !actor.isAbandoned) {
      successorOf(actor)
          .filter(next -> InstanceCheck.bothCount(actor, next))
          .ifPresent(
              next ->
                  world.fail(
                      Invariant.SINGLE_INSTANCE,
                      "an actor works beside its successor",
                      actor + " and " + next));
    }
  }

  private boolean isJudged(Instance actor) {
    Intent intent = world.intent(actor.mesh);
    return intent != null && !intent.spec.startsFirst() && !world.losses.hadOutdatedDisk();
  }

  private Optional<Instance> successorOf(Instance actor) {
    return world.instances.live(actor.mesh, actor.rank).stream()
        .filter(other -> other.token > actor.token)
        .findFirst();
  }
}
