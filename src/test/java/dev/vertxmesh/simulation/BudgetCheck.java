package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.simulation.Coverage.Check;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks invariant 5 whenever a running actor is asked to stop. Actors that are away because their
 * proc is being replaced count against the budget of the proc mesh, and the others against their
 * own, which for a start-first mesh is zero. Ranks that a command has named do not count, and
 * neither do those of a host that must be empty by a deadline.
 */
final class BudgetCheck {

  /** After so long, a rank that has not returned is a matter of convergence. */
  private static final long LONGEST_ABSENCE_MILLIS = 30_000;

  /** From the decision on a stop until it is stored and sent, without and with faults. */
  private static final long DECISION_MILLIS = 50;

  private static final long SLOW_DECISION_MILLIS = 2_000;

  private static final Set<String> UNPLANNED =
      Set.of("its host was lost", "it did not start in time");

  private final World world;
  private final List<SentStop> stops = new ArrayList<>();
  private final List<Absence> absences = new ArrayList<>();

  /** Whose budget an absence uses. It is either one if both meshes are changing the actor. */
  private enum Account {
    ACTORS,
    PROCS,
    EITHER
  }

  private record SentStop(StopRanks request, long time) {}

  private record Absence(Instance actor, long since, Account account) {
    int procRank() {
      return actor.proc.instance.rank;
    }
  }

  BudgetCheck(World world) {
    this.world = world;
  }

  void onSent(Object request, Future<?> answer) {
    if (request instanceof StopRanks stop) {
      stops.add(new SentStop(stop, world.timeline.now()));
    }
  }

  private Stream<SentStop> stopsOf(Instance instance) {
    return stops.stream()
        .filter(
            sent ->
                sent.request().mesh().equals(instance.mesh)
                    && sent.request().ranks().contains(instance.rank)
                    && sent.request().covers(instance.epoch, instance.incarnation));
  }

  /**
   * A fault has hidden it from its controller, which has counted it as failed and now removes it.
   */
  private boolean countsAsFailed(Instance instance) {
    return world.faults.hasIsolatedAny()
        && stopsOf(instance).anyMatch(sent -> UNPLANNED.contains(sent.request().reason()));
  }

  void onChange(Instance instance, Status before) {
    if (instance.isRunning() || instance.status().isFailure()) {
      absences.removeIf(away -> endsWith(away.actor(), instance));
    } else if (instance.isActor
        && before == Status.RUNNING
        && !world.instances.runs(instance.mesh, instance.rank)
        && !instance.isOrphaned
        && world.coverage.count(
            Check.BUDGET,
            !world.coverage.reachIf(Danger.STOP_OUTLASTS_SUCCESSOR, hasLostItsSuccessor(instance))
                && !countsAsFailed(instance)
                && !countsAsFailed(instance.proc.instance))) {
      absences.add(new Absence(instance, world.timeline.now(), accountOf(instance)));
      absences.removeIf(this::isExempt);
      check(world.intent(instance.mesh));
    }
  }

  /** Its replacement, or that of its proc, ran when the stop was decided, and has failed. */
  private boolean hasLostItsSuccessor(Instance actor) {
    long sent = stopsOf(actor).mapToLong(SentStop::time).min().orElse(world.timeline.now());
    long decided =
        Math.min(
            storingSince(actor.mesh, sent),
            sent - (world.faults.hasIsolatedAny() ? SLOW_DECISION_MILLIS : DECISION_MILLIS));
    return successorOf(actor, decided).isPresent()
        || successorOf(actor.proc.instance, decided)
            .filter(proc -> proc.status().isFailure())
            .isPresent();
  }

  /** A stop is stored first, so it waits for the write that gives its record a majority. */
  private long storingSince(String mesh, long sent) {
    long justBefore = sent - DECISION_MILLIS;
    return world.machines().stream()
        .flatMap(machine -> machine.disk.writesOf(mesh))
        .filter(write -> write.syncedAt() >= justBefore && write.syncedAt() <= sent)
        .map(SimulatedDisk.Write::submittedAt)
        .filter(since -> !mostDisksWrote(mesh, since, justBefore))
        .reduce(sent, Math::min);
  }

  private boolean mostDisksWrote(String mesh, long from, long to) {
    long disks =
        world.machines().stream()
            .filter(
                machine ->
                    machine
                        .disk
                        .writesOf(mesh)
                        .anyMatch(
                            write ->
                                write.submittedAt() >= from - world.network.latencyMillis
                                    && write.syncedAt() < to))
            .count();
    return 2 * disks > world.machines().size();
  }

  private Optional<Instance> successorOf(Instance old, long liveSince) {
    return world
        .instances
        .latest(old.mesh, old.rank)
        .filter(latest -> latest != old && latest.hasRun() && latest.wasLiveSince(liveSince));
  }

  /** A planned absence is over once the rank runs, or it or its proc fails. */
  private static boolean endsWith(Instance away, Instance changed) {
    return isOfRank(away, changed)
        || (changed.status().isFailure() && isOfRank(away.proc.instance, changed));
  }

  private static boolean isOfRank(Instance one, Instance other) {
    return one.rank == other.rank && one.mesh.equals(other.mesh);
  }

  private Account accountOf(Instance actor) {
    Instance proc = actor.proc.instance;
    if (proc.isRunning() && world.instances.live(proc.mesh, proc.rank).size() == 1) {
      return Account.ACTORS;
    }
    boolean isUpdated =
        world
            .intent(actor.mesh)
            .commands(Command.Roll.class, any -> true)
            .anyMatch(roll -> roll.mayBeActiveSince(world.timeline.now()));
    return isUpdated && proc.isRunning() ? Account.EITHER : Account.PROCS;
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
        || world.intents().stream().anyMatch(world.losses::mayInclude)
        || world.operator.commands().stream()
            .anyMatch(
                command ->
                    command.request.equals(new Command.Drain(host))
                        && command.mayBeActiveSince(since));
  }

  /** Charges the procs with their own absences, and then with as many others as they can cover. */
  private void check(Intent actors) {
    List<Absence> away =
        absences.stream().filter(absence -> absence.actor().mesh.equals(actors.mesh)).toList();
    int procBudget = world.intent(actors.spec.on().orElseThrow()).budget();
    Set<Integer> procs = new TreeSet<>(countByProc(away, Account.PROCS).keySet());
    if (procs.size() > procBudget) {
      world.fail(
          Invariant.BUDGET,
          "the actors of too many procs are away",
          actors.mesh + " on procs " + procs);
    }
    Map<Integer, Long> optional = countByProc(away, Account.EITHER);
    optional.keySet().removeAll(procs);
    procs.addAll(
        optional.keySet().stream()
            .sorted(Comparator.comparing(optional::get).reversed())
            .limit(Math.max(0, procBudget - procs.size()))
            .toList());
    List<Instance> own =
        away.stream()
            .filter(one -> one.account() == Account.ACTORS || !procs.contains(one.procRank()))
            .map(Absence::actor)
            .toList();
    if (own.size() > (actors.spec.startsFirst() ? 0 : actors.budget())) {
      world.fail(Invariant.BUDGET, "too many actors are away", own);
    }
  }

  private static Map<Integer, Long> countByProc(List<Absence> away, Account account) {
    return away.stream()
        .filter(absence -> absence.account() == account)
        .collect(Collectors.groupingBy(Absence::procRank, TreeMap::new, Collectors.counting()));
  }
}
