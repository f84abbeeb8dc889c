package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.simulation.Command.Restart;
import dev.vertxmesh.simulation.Command.Roll;
import dev.vertxmesh.simulation.Command.Scale;
import dev.vertxmesh.simulation.Command.Stop;
import dev.vertxmesh.simulation.Command.Terminate;
import dev.vertxmesh.simulation.Coverage.Check;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks invariant 4 when a command reports success: what the answer says about its ranks, and that
 * the other ranks still run, except those that a fault or another command may have taken down.
 */
final class OutcomeCheck {

  private final World world;
  private final Instances instances;

  /** Whether the check of the present answer has left out a rank. */
  private boolean exempted;

  OutcomeCheck(World world) {
    this.world = world;
    this.instances = world.instances;
  }

  void check(Command command, Intent intent) {
    if (!command.isConfirmed()) {
      return;
    }
    exempted = false;
    if (command.request instanceof Roll roll) {
      checkRoll(command, roll, intent);
    } else if (command.request instanceof Restart restart) {
      checkRestart(command, restart, intent);
    } else if (command.request instanceof Stop stop) {
      checkStop(command, stop, intent);
    } else if (command.request instanceof Scale scale) {
      checkScale(command, scale, intent);
    } else if (command.request instanceof Terminate && intent.isTerminated()) {
      requireGone(command, instances.live(intent.mesh).stream(), "a stop leaves an instance");
    }
    world.coverage.count(Check.ANSWER, !exempted);
  }

  /** A mesh that has not ended keeps its name, also while all hosts restart. */
  void checkSecondSpawn(Intent intent) {
    boolean mayHaveEnded =
        intent.mayBeTerminated()
            || world.losses.mayInclude(intent)
            || world.network.events(intent.mesh).stream()
                .anyMatch(event -> event.kind() == MeshEvent.Kind.GAVE_UP);
    if (mayHaveEnded) {
      intent.commands.forEach(command -> command.doubtSince(0));
    } else {
      world.fail(Invariant.DURABLE, "a second spawn replaces a mesh", intent.mesh);
    }
  }

  private void checkRoll(Command command, Roll roll, Intent intent) {
    if (roll.version().isPresent()) {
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
    requireStillRunning(command, "a roll", any -> true);
    if (isUndisturbed(command)) {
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
    requireStillRunning(command, "a restart", one -> one == intent || one.hasRestartPolicy());
  }

  private void checkStop(Command command, Stop stop, Intent intent) {
    requireGone(
        command,
        stop.ranks().stream()
            .filter(rank -> judges(intent.isStopped(rank)))
            .boxed()
            .flatMap(rank -> instances.live(intent.mesh, rank).stream()),
        "a stop leaves an instance");
  }

  /** A controller does not wait for an instance on a host that it has lost. */
  private void requireGone(Command command, Stream<Instance> live, String summary) {
    live.filter(one -> judges(!world.faults.hasIsolated(one, command.issuedAt)))
        .forEach(one -> require(isDraining(one), summary, one));
  }

  private boolean judges(boolean judged) {
    exempted |= !judged;
    return judged;
  }

  private void checkScale(Command command, Scale scale, Intent intent) {
    Extent extent = command.state().extent();
    require(extent.ranks() == scale.ranks(), "a scaling reports another extent", extent);
    requireGone(
        command,
        instances.live(intent.mesh).stream()
            .filter(live -> live.rank >= scale.ranks() && judges(intent.isOutside(live.rank))),
        "a scaling leaves a surplus instance");
    requireStillRunning(command, "a scaling", any -> true);
    if (isUndisturbed(command)) {
      IntStream.range(0, scale.ranks())
          .filter(rank -> instances.latest(intent.mesh, rank).isEmpty())
          .filter(rank -> !intent.mayBeStopped(rank))
          .forEach(rank -> require(false, "a scaling omits a rank", intent.mesh + "/" + rank));
    }
  }

  /** {@code others} were up when the drain began. Without one in reach, it can only stop ranks. */
  void checkDrain(Command command, Host host, List<Host> others) {
    if (!command.hasSucceeded()) {
      return;
    }
    for (Instance before : command.runningBefore) {
      require(before.proc.host != host || !before.isLive(), "a drain leaves an instance", before);
    }
    // Near its deadline a drain stops what has not migrated.
    boolean inTime = command.duration().compareTo(Operator.DEADLINE.minusSeconds(10)) < 0;
    boolean hasPlace =
        others.stream()
            .anyMatch(other -> other.isUp() && !world.faults.hasIsolated(other, command.issuedAt));
    if (hasPlace && inTime) {
      requireStillRunning(command, "a drain", Intent::hasRestartPolicy);
    } else {
      world.coverage.count(Check.BYSTANDERS, false);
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
    return isAlone(command) && command.runningBefore.stream().noneMatch(one -> isHit(one, command));
  }

  private boolean isAlone(Command command) {
    return world.operator.commands().stream()
        .noneMatch(other -> other != command && other.mayBeActiveSince(command.issuedAt));
  }

  /** Whether a failure, a fault or a shutdown has met this rank or its proc during the command. */
  private boolean isHit(Instance before, Command command) {
    return Stream.of(before, before.proc.instance)
        .flatMap(one -> instances.of(one.mesh, one.rank))
        .filter(one -> one.wasLiveSince(command.issuedAt))
        .anyMatch(
            one ->
                one.status().isFailure()
                    || one.isOrphaned
                    || one.proc.host.isLeaving()
                    || world.faults.hasIsolated(one, command.issuedAt));
  }

  /** A partition that isolates the controller makes a proc count as failed, like one of its own. */
  private boolean isTakenForLost(Instance proc, Command command) {
    return world.hosts().stream().anyMatch(host -> world.faults.hasIsolated(host, command.issuedAt))
        && world.network.eventsSince(proc.mesh, command.issuedAt).stream()
            .anyMatch(
                event ->
                    event.ranks().contains(proc.rank)
                        && event.cause().learned() == DetectedBy.MEMBER_LEFT);
  }

  /** Whether another command may be replacing this rank or its proc right now. */
  private boolean isChangedByOthers(Instance before, Command command) {
    Intent own = world.intent(before.mesh);
    Intent procs = world.intent(before.proc.instance.mesh);
    return world.operator.commands().stream()
        .filter(other -> other != command && other.mayBeActiveSince(command.issuedAt))
        .anyMatch(
            other ->
                other.request instanceof Command.Drain
                    || own.commands.contains(other)
                    || procs.commands.contains(other));
  }

  /** Requires that the ranks that ran before the command run now, unless it has removed them. */
  private void requireStillRunning(Command command, String kind, Predicate<Intent> concerned) {
    boolean judged = true;
    for (Instance before : command.runningBefore) {
      if (concerned.test(world.intent(before.mesh))
          && isWanted(before)
          && isWanted(before.proc.instance)
          && !instances.runs(before.mesh, before.rank)) {
        judged = false;
        require(
            isMigrating(before.proc.instance)
                || isHit(before, command)
                || isTakenForLost(before.proc.instance, command)
                || isChangedByOthers(before, command),
            kind + " leaves " + (before.isActor ? "an actor" : "a proc") + " down",
            before.mesh + "/" + before.rank);
      }
    }
    world.coverage.count(Check.BYSTANDERS, judged);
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
