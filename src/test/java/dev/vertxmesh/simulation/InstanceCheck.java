package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.HeldLeases;
import dev.vertxmesh.simulation.Coverage.Check;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.function.IntPredicate;

/** Checks invariants 1 to 3 and 8 whenever an instance starts. */
final class InstanceCheck {

  /** How long an actor whose lease has lapsed takes to stop. */
  private static final long STOP_MILLIS = 1_000;

  private final World world;
  private final IdentityHashMap<Object, Start> starts = new IdentityHashMap<>();

  /** A host may accept the duplicate of a request that it has refused. That proc gets no actors. */
  private final IdentityHashMap<Object, Long> refusedAt = new IdentityHashMap<>();

  /** When a start was sent, and which of its ranks were not wanted even then. */
  private record Start(long sentAt, Ranks unwanted) {}

  InstanceCheck(World world) {
    this.world = world;
  }

  void onSent(Object request, Future<?> answer) {
    if (request instanceof SpawnActors actors) {
      starts.put(request, start(actors.mesh(), actors.ranks()));
    } else if (request instanceof SpawnProcs procs) {
      starts.put(request, start(procs.mesh(), procs.ranks()));
      answer.onFailure(
          failure ->
              ErrorCode.of(failure)
                  .ifPresent(code -> refusedAt.put(request, world.timeline.now())));
    }
  }

  private Start start(String mesh, Ranks ranks) {
    Intent intent = world.intent(mesh);
    IntPredicate unwanted =
        rank -> intent != null && (intent.isStopped(rank) || intent.isOutside(rank));
    return new Start(world.timeline.now(), Ranks.of(ranks.stream().filter(unwanted).toArray()));
  }

  /**
   * No agent can rule out a freeze between its last check and the start, so a start that has waited
   * in a frozen agent is judged as of the time when it was sent.
   */
  void onChange(Instance instance, Status before) {
    if (before != Status.NOT_EXIST) {
      return;
    }
    if (instance.isActor && !world.intent(instance.mesh).spec.startsFirst()) {
      requireAlone(world, instance);
    }
    if (refusedAt.getOrDefault(instance.proc.request, Long.MAX_VALUE)
        <= instance.proc.instance.startedAt) {
      if (instance.isActor) {
        world.fail(Invariant.RISING_TOKENS, "an actor starts on a refused proc", instance);
      }
      return;
    }
    Jvm agent = instance.isActor ? instance.proc.jvm : instance.proc.host.jvm;
    Start sent = starts.get(instance.request);
    Start start =
        agent.resumesAt() > sent.sentAt() ? sent : start(instance.mesh, Ranks.of(instance.rank));
    checkToken(instance, start.sentAt());
    if (world.intent(instance.mesh).isRefused(instance.version)) {
      world.fail(Invariant.SETTLED, "a refused version runs", instance);
    }
    if (start.unwanted().contains(instance.rank)) {
      world.fail(Invariant.STAYS_STOPPED, "a stopped or removed rank starts", instance);
    }
  }

  /** Checks invariant 1 for an instance that has just started. */
  static void requireAlone(World world, Instance instance) {
    for (Instance other : world.instances.live(instance.mesh, instance.rank)) {
      if (other != instance) {
        checkPair(world, other, instance);
      }
    }
  }

  private static void checkPair(World world, Instance earlier, Instance later) {
    if (!earlier.isLive() || !later.isLive()) {
      return;
    }
    long wait = Math.max(countsFrom(earlier), countsFrom(later)) - world.timeline.now();
    if (wait > 0) {
      world.timeline.after(Duration.ofMillis(wait), () -> checkPair(world, earlier, later));
    } else {
      world.fail(
          Invariant.SINGLE_INSTANCE,
          (later.isActor ? "an actor" : "a proc") + " runs twice",
          earlier + " and " + later);
    }
  }

  static boolean bothCount(Instance one, Instance other) {
    return Math.max(countsFrom(one), countsFrom(other)) <= one.proc.world.timeline.now();
  }

  /** A frozen process counts from one lease check and one stop after it resumes. */
  private static long countsFrom(Instance instance) {
    Proc proc = instance.proc;
    return proc.jvm.resumesAt()
        + HeldLeases.interval(proc.request.lease()).toMillis()
        + STOP_MILLIS
        + instance.slowMillis;
  }

  private void checkToken(Instance instance, long time) {
    world.coverage.count(
        Check.TOKENS,
        world.instances.of(instance.mesh, instance.rank).noneMatch(world.losses::mayInclude));
    world
        .instances
        .of(instance.mesh, instance.rank)
        .filter(earlier -> earlier != instance && earlier.token >= instance.token)
        .filter(earlier -> earlier.startedAt <= time || earlier.token == instance.token)
        .filter(earlier -> !world.losses.mayInclude(earlier))
        .filter(earlier -> instance.isActor || earlier.epoch >= instance.epoch)
        .findFirst()
        .ifPresent(
            earlier ->
                world.fail(
                    Invariant.RISING_TOKENS,
                    (instance.isActor ? "an actor" : "a proc") + " has no higher token",
                    instance + " starts after " + earlier));
  }
}
