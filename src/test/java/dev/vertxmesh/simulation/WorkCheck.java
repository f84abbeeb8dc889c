package dev.vertxmesh.simulation;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.proc.lifecycle.InboxMessage;
import dev.vertxmesh.protocol.LifecycleMessages.Incident;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Checks invariants 1 and 11 by what the code of actors does, whatever was reported about them. */
final class WorkCheck {

  private final World world;
  private final Map<String, Long> lastProcessed = new HashMap<>();

  /** How many casts each proc has confirmed, and neither processed nor reported as dropped. */
  private final Map<Proc, Integer> open = new LinkedHashMap<>();

  /** An incident is sent to two controllers. */
  private final IdentityHashMap<Object, Boolean> incidents = new IdentityHashMap<>();

  private long sent;
  private int processed;
  private int dropped;

  /** A confirmed cast. Numbers rise in the order of sending. */
  static final class Cast extends InboxMessage {
    final long number;

    Cast(long number) {
      this.number = number;
    }

    @Override
    protected boolean isCast() {
      return true;
    }

    @Override
    protected boolean expire() {
      return false;
    }

    @Override
    protected void refuse(MeshEvent end, long epoch, boolean mayResend) {
      throw new AssertionError("cast " + number + " is refused after its confirmation");
    }
  }

  WorkCheck(World world) {
    this.world = world;
  }

  int processed() {
    return processed;
  }

  int dropped() {
    return dropped;
  }

  Cast castTo(Instance actor) {
    open.merge(actor.proc, 1, Integer::sum);
    return new Cast(++sent);
  }

  void onBegun(Instance actor, Cast cast) {
    open.merge(actor.proc, -1, Integer::sum);
    processed++;
    onWork(actor);
    if (!actor.isLive()) {
      world.fail(Invariant.INBOX, "a terminated actor begins a message", actor);
    }
    if (isJudged(actor) && successorOf(actor).isEmpty()) {
      Long before = lastProcessed.put(actor.mesh + "/" + actor.rank, cast.number);
      if (before != null && before >= cast.number) {
        world.fail(Invariant.INBOX, "a cast is processed again or out of order", actor);
      }
    }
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

  void onSent(Object request, Future<?> answer) {
    if (request instanceof Incident incident && incidents.put(request, true) == null) {
      MeshEvent event = incident.event();
      int casts = event.cause().dropped().orElse(0);
      dropped += casts;
      world
          .instances
          .of(event.mesh(), event.ranks().first())
          .filter(
              actor -> actor.epoch == incident.epoch() && actor.incarnation == event.incarnation())
          .forEach(actor -> open.merge(actor.proc, -casts, Integer::sum));
    }
  }

  /** A proc that exits by itself has accounted for every cast. */
  void onGracefulExit(Proc proc) {
    if (open.getOrDefault(proc, 0) != 0) {
      world.fail(Invariant.INBOX, "casts are lost uncounted", open.get(proc) + " on " + proc);
    }
  }

  /** Whether the procs that run have processed or counted every cast. */
  boolean isSettled() {
    return open.entrySet().stream()
        .allMatch(casts -> casts.getValue() == 0 || !casts.getKey().jvm.isAlive());
  }
}
