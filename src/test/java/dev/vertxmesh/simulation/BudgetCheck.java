package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks invariant 5 whenever a running actor is asked to stop. Actors that are away because their
 * proc is being replaced count against the budget of the proc mesh, and the others against their
 * own, which for a start-first mesh is zero. Ranks that a command has named do not count, and
 * neither do those of a host that must be empty by a deadline.
 */
final class BudgetCheck {

  /** After so long, a rank that has not returned is a matter of convergence. */
  private static final long LONGEST_ABSENCE_MILLIS = 30_000;

  private final World world;
  private final List<Absence> absences = new ArrayList<>();

  private record Absence(Instance actor, long since, boolean followsProc) {}

  BudgetCheck(World world) {
    this.world = world;
  }

  void onChange(Instance instance, Status before) {
    if (instance.isRunning() || instance.status().isFailure()) {
      absences.removeIf(away -> endsWith(away.actor(), instance));
    } else if (instance.isActor
        && before == Status.RUNNING
        && !world.instances.runs(instance.mesh, instance.rank)
        && !isAmbiguous(instance)
        && !world.faults.hasIsolatedSince(world.timeline.now())) {
      absences.add(new Absence(instance, world.timeline.now(), isReplaced(instance.proc.instance)));
      absences.removeIf(this::isExempt);
      check(world.intent(instance.mesh));
    }
  }

  /** A planned absence is over once the rank runs, or it or its proc fails. */
  private static boolean endsWith(Instance away, Instance changed) {
    return isOfRank(away, changed)
        || (changed.status().isFailure() && isOfRank(away.proc.instance, changed));
  }

  private static boolean isOfRank(Instance one, Instance other) {
    return one.rank == other.rank && one.mesh.equals(other.mesh);
  }

  private boolean isReplaced(Instance proc) {
    return !proc.isRunning() || world.instances.live(proc.mesh, proc.rank).size() > 1;
  }

  /** An actor on the newer of two procs may return to the older, or get an update of its own. */
  private boolean isAmbiguous(Instance actor) {
    Instance proc = actor.proc.instance;
    List<Instance> procs = world.instances.live(proc.mesh, proc.rank);
    return procs.size() > 1
        && procs.stream().noneMatch(other -> other.incarnation > proc.incarnation)
        && world
            .intent(actor.mesh)
            .commands(Command.Roll.class, any -> true)
            .anyMatch(roll -> roll.mayBeActiveSince(world.timeline.now()));
  }

  private boolean isExempt(Absence absence) {
    Instance actor = absence.actor();
    return world.timeline.now() - absence.since() > LONGEST_ABSENCE_MILLIS
        || isNamed(actor, absence.since())
        || isNamed(actor.proc.instance, absence.since())
        || isEvacuated(actor.proc.host, absence.since())
        || (!world.intent(actor.mesh).hasRestartPolicy() && !actor.proc.instance.isRunning());
  }

  private boolean isNamed(Instance instance, long since) {
    Intent intent = world.intent(instance.mesh);
    return intent.mayBeStopped(instance.rank)
        || intent.mayBeOutside(instance.rank)
        || intent.mayRestartSince(instance.rank, since);
  }

  private boolean isEvacuated(Host host, long since) {
    return !host.isUp()
        || world.mayHaveStoppedMeshes()
        || world.operator.commands().stream()
            .anyMatch(
                command ->
                    command.request.equals(new Command.Drain(host))
                        && command.mayBeActiveSince(since));
  }

  private void check(Intent actors) {
    List<Absence> away =
        absences.stream().filter(absence -> absence.actor().mesh.equals(actors.mesh)).toList();
    List<Instance> own =
        away.stream().filter(absence -> !absence.followsProc()).map(Absence::actor).toList();
    if (own.size() > (actors.spec.startsFirst() ? 0 : actors.budget())) {
      world.fail(Invariant.BUDGET, "too many actors are away", own);
    }
    List<Integer> procs =
        away.stream()
            .filter(Absence::followsProc)
            .map(absence -> absence.actor().proc.instance.rank)
            .distinct()
            .toList();
    if (procs.size() > world.intent(actors.spec.on().orElseThrow()).budget()) {
      world.fail(
          Invariant.BUDGET,
          "the actors of too many procs are away",
          actors.mesh + " on procs " + procs);
    }
  }
}
