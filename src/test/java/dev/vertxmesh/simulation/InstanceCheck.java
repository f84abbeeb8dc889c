package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.time.Duration;

/** Checks invariants 1 to 3 whenever an instance starts. */
final class InstanceCheck {

  /** How long an actor whose lease has lapsed takes to stop. */
  private static final long STOP_MILLIS = 1_000;

  private static final long BACKLOG_MILLIS = 1_000;

  private final World world;

  InstanceCheck(World world) {
    this.world = world;
  }

  void onChange(Instance instance, Status before) {
    if (before == Status.NOT_EXIST) {
      Intent intent = world.intent(instance.mesh);
      if (instance.isActor && !intent.spec.startsFirst()) {
        checkAlone(instance);
      }
      if (!hasJustResumed(instance.isActor ? instance.proc.jvm : instance.proc.host.jvm)) {
        checkToken(instance);
        checkWanted(instance, intent);
      }
    }
  }

  /** A frozen agent carries out the starts that were sent to it before; they are stopped again. */
  private boolean hasJustResumed(Jvm agent) {
    return agent.resumesAt() > 0 && world.timeline.now() - agent.resumesAt() < BACKLOG_MILLIS;
  }

  private void checkAlone(Instance instance) {
    for (Instance other : world.instances.live(instance.mesh, instance.rank)) {
      if (other != instance) {
        checkPair(other, instance);
      }
    }
  }

  private void checkPair(Instance earlier, Instance later) {
    if (!earlier.isLive() || !later.isLive()) {
      return;
    }
    long wait = Math.max(countsFrom(earlier), countsFrom(later)) - world.timeline.now();
    if (wait > 0) {
      world.timeline.after(Duration.ofMillis(wait), () -> checkPair(earlier, later));
    } else {
      world.fail(Invariant.SINGLE_INSTANCE, "an actor runs twice", earlier + " and " + later);
    }
  }

  /** A frozen process counts from one lease check after it resumes. */
  private static long countsFrom(Instance instance) {
    Proc proc = instance.proc;
    return proc.jvm.resumesAt() + proc.agent.leases.interval().toMillis() + STOP_MILLIS;
  }

  /** A late copy of a refused request may launch a proc, which is stopped before it gets actors. */
  private void checkToken(Instance instance) {
    if (!instance.isActor && world.faults.wasNoisy) {
      return;
    }
    world
        .instances
        .of(instance.mesh, instance.rank)
        .filter(earlier -> earlier != instance && earlier.token >= instance.token)
        .filter(earlier -> instance.isActor || earlier.epoch >= instance.epoch)
        .findFirst()
        .ifPresent(
            earlier ->
                world.fail(
                    Invariant.RISING_TOKENS,
                    (instance.isActor ? "an actor" : "a proc") + " has no higher token",
                    instance + " starts after " + earlier));
  }

  private void checkWanted(Instance instance, Intent intent) {
    if (intent.isStopped(instance.rank)) {
      world.fail(Invariant.STAYS_STOPPED, "a stopped rank starts", instance);
    } else if (intent.isOutside(instance.rank)) {
      world.fail(Invariant.STAYS_STOPPED, "a rank starts outside the extent", instance);
    }
  }
}
