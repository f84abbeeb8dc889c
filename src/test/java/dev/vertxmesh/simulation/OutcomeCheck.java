package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.simulation.Command.Restart;
import dev.vertxmesh.simulation.Command.Roll;
import dev.vertxmesh.simulation.Command.Scale;
import dev.vertxmesh.simulation.Command.Stop;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Checks invariant 4 when a command reports success. What the answer says about ranks is always
 * checked. That nothing else has suffered is checked if the command ran undisturbed: otherwise a
 * fault or another command may be the cause.
 */
final class OutcomeCheck {

  private final World world;
  private final Instances instances;

  OutcomeCheck(World world) {
    this.world = world;
    this.instances = world.instances;
  }

  void check(Command command, Intent intent) {
    if (!command.hasSucceeded()) {
      return;
    }
    if (command.request instanceof Roll roll) {
      checkRoll(command, roll, intent);
    } else if (command.request instanceof Restart restart) {
      checkRestart(command, restart, intent);
    } else if (command.request instanceof Stop stop) {
      checkStop(command, stop, intent);
    } else if (command.request instanceof Scale scale) {
      checkScale(command, scale, intent);
    }
  }

  private void checkRoll(Command command, Roll roll, Intent intent) {
    if (roll.version().isPresent() && intent.isLast(command)) {
      Version version = roll.version().get();
      for (int rank : command.state().running().stream().toArray()) {
        require(
            intent.mayBeStopped(rank)
                || intent.mayBeOutside(rank)
                || instances.of(intent.mesh, rank).anyMatch(one -> one.version.equals(version)),
            "a roll leaves a rank in another version",
            intent.mesh + "/" + rank);
      }
    }
    if (isUndisturbed(command)) {
      requireStillRunning(command, "a roll", any -> true);
      List<Instance> serving = serving(intent.mesh);
      Optional<Version> version =
          roll.version().or(() -> serving.stream().map(one -> one.version).findAny());
      for (Instance instance : serving) {
        require(instance.version.equals(version.get()), "a roll leaves an old version", instance);
      }
      if (!intent.isActors()) {
        for (Instance actor : servingActors()) {
          require(
              version.equals(Optional.of(actor.proc.instance.version)),
              "a roll leaves an actor on an old proc",
              actor);
        }
      }
    }
  }

  private void checkRestart(Command command, Restart restart, Intent intent) {
    for (int rank : command.state().running().stream().filter(restart::covers).toArray()) {
      require(
          intent.mayBeStopped(rank)
              || intent.mayBeOutside(rank)
              || instances
                  .of(intent.mesh, rank)
                  .anyMatch(
                      one ->
                          one.hasRun()
                              && !command.runningBefore.contains(one)
                              && one.readyAt() >= command.issuedAt),
          "a restart leaves a rank as it was",
          intent.mesh + "/" + rank);
    }
    if (isUndisturbed(command)) {
      requireStillRunning(command, "a restart", one -> one == intent || one.hasRestartPolicy());
    }
  }

  private void checkStop(Command command, Stop stop, Intent intent) {
    if (!world.faults.hasIsolatedSince(command.issuedAt)) {
      stop.ranks().stream()
          .filter(intent::isStopped)
          .boxed()
          .flatMap(rank -> instances.live(intent.mesh, rank).stream())
          .forEach(live -> require(isDraining(live), "a stop leaves an instance", live));
    }
  }

  private void checkScale(Command command, Scale scale, Intent intent) {
    if (!intent.isLast(command)) {
      return;
    }
    Extent extent = command.state().extent();
    require(extent.ranks() == scale.ranks(), "a scaling reports another extent", extent);
    if (!world.faults.hasIsolatedSince(command.issuedAt)) {
      instances.live(intent.mesh).stream()
          .filter(live -> live.rank >= scale.ranks())
          .forEach(live -> require(isDraining(live), "a scaling leaves a surplus instance", live));
    }
    if (isUndisturbed(command)) {
      requireStillRunning(command, "a scaling", any -> true);
      IntStream.range(0, scale.ranks())
          .filter(rank -> instances.latest(intent.mesh, rank).isEmpty())
          .filter(rank -> !intent.mayBeStopped(rank))
          .forEach(rank -> require(false, "a scaling omits a rank", intent.mesh + "/" + rank));
    }
  }

  void checkDrain(Command command, Host host) {
    if (!command.hasSucceeded()) {
      return;
    }
    for (Instance before : command.runningBefore) {
      require(before.proc.host != host || !before.isLive(), "a drain leaves an instance", before);
    }
    if (isUndisturbed(command) && world.hostsUp().size() > 1) {
      requireStillRunning(command, "a drain", Intent::hasRestartPolicy);
    }
  }

  /**
   * Of two start-first actors of one rank, their proc reports only the one that serves. The other
   * takes no requests, but may still be finishing its own.
   */
  private boolean isDraining(Instance live) {
    return live.status() == Status.STOPPING
        && live.isActor
        && world.intent(live.mesh).spec.startsFirst()
        && instances
            .of(live.mesh, live.rank)
            .anyMatch(
                other ->
                    other != live && other.proc == live.proc && other.wasLiveSince(live.startedAt));
  }

  private boolean isUndisturbed(Command command) {
    return world.faults.isCalmSince(command.issuedAt)
        && world.operator.commands().stream()
            .noneMatch(other -> other != command && other.mayBeActiveSince(command.issuedAt));
  }

  /** Requires that the ranks that ran before the command run now, unless it has removed them. */
  private void requireStillRunning(Command command, String kind, Predicate<Intent> concerned) {
    for (Instance before : command.runningBefore) {
      Intent intent = world.intent(before.mesh);
      if (concerned.test(intent) && isWanted(before) && isWanted(before.proc.instance)) {
        require(
            instances.runs(before.mesh, before.rank) || isMigrating(before.proc.instance),
            kind + " leaves " + (before.isActor ? "an actor" : "a proc") + " down",
            before.mesh + "/" + before.rank);
      }
    }
  }

  private boolean isWanted(Instance instance) {
    Intent intent = world.intent(instance.mesh);
    return !intent.mayBeStopped(instance.rank) && !intent.mayBeOutside(instance.rank);
  }

  /** Rebalancing may be moving the actors of a proc at this very moment. */
  private boolean isMigrating(Instance proc) {
    return instances.live(proc.mesh, proc.rank).stream().map(Instance::machine).distinct().count()
        > 1;
  }

  /** The newest running instance of each rank; the request to stop another may be on its way. */
  private List<Instance> serving(String mesh) {
    Map<Integer, Instance> newest = new TreeMap<>();
    instances.running(mesh).forEach(instance -> newest.put(instance.rank, instance));
    return List.copyOf(newest.values());
  }

  private List<Instance> servingActors() {
    return world.intents().stream()
        .filter(Intent::isActors)
        .flatMap(intent -> serving(intent.mesh).stream())
        .toList();
  }

  private void require(boolean holds, String summary, Object detail) {
    if (!holds) {
      world.fail(Invariant.TRUE_SUCCESS, summary, detail);
    }
  }
}
