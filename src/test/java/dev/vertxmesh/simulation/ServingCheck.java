package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Checks invariant 9 for the service of {@link Deployments}. A replica is the proc of a standalone
 * service, or the actor of a clustered one.
 */
final class ServingCheck {

  private final World world;
  private final BooleanSupplier isJudged;
  private final Set<Version> stopFirst = new HashSet<>();

  /** The replicas that have given way to another one, and so replace none themselves. */
  private final Set<Instance> replaced = new HashSet<>();

  /** A command may have removed the ranks from this one on. */
  private int firstRemoved = Integer.MAX_VALUE;

  ServingCheck(World world, BooleanSupplier isJudged) {
    this.world = world;
    this.isJudged = isJudged;
    world.instances.watch(this::onChange);
  }

  /** A command has asked for so many replicas; a failed one returns to an earlier number. */
  void onScale(int replicas) {
    firstRemoved = Math.min(firstRemoved, replicas);
  }

  /** A command has asked to stop the service. */
  void onStop() {
    onScale(0);
  }

  /** A command has asked for a version that never runs beside another replica of its rank. */
  void onStopFirst(Version version) {
    stopFirst.add(version);
  }

  static boolean isReplica(Instance instance) {
    return instance.isActor
        ? instance.mesh.equals(Deployments.SERVICE)
        : instance.mesh.equals(Deployments.PROCS) && instance.proc.request.isStandalone();
  }

  private void onChange(Instance replica, Status before) {
    if (before != Status.RUNNING
        || !isReplica(replica)
        || replica.isDoomed()
        || isHitByFault(replica)
        || stopFirst.contains(replica.version)) {
      return;
    }
    if (replica.isOrphaned) {
      world.fail(Invariant.KEEPS_SERVING, "a lease ends a replica", replica);
    } else if (isJudged.getAsBoolean() && !isDrained(replica) && !isCommanded(replica)) {
      if (others(replica).noneMatch(other -> other.hasRun() && !replaced.contains(other))) {
        world.fail(Invariant.KEEPS_SERVING, "a replica ends without a ready replacement", replica);
      }
      replaced.add(replica);
    }
  }

  private static boolean isHitByFault(Instance replica) {
    Instance proc = replica.proc.instance;
    return proc.endsWithHost || (replica.status() == Status.FAILED && !proc.isSignalled);
  }

  /** A reload drains what cannot be adopted. */
  private static boolean isDrained(Instance replica) {
    Host host = replica.proc.host;
    return host.isLeaving() && (replica.isActor || !host.isReloadingWith(replica));
  }

  private boolean isCommanded(Instance replica) {
    return replica.rank >= firstRemoved || !stopFirst.isEmpty();
  }

  /** The other replicas of its rank that have existed at the same time, or later. */
  private Stream<Instance> others(Instance replica) {
    return Stream.of(Deployments.SERVICE, Deployments.PROCS)
        .flatMap(mesh -> world.instances.of(mesh, replica.rank))
        .filter(
            other -> other != replica && isReplica(other) && other.wasLiveSince(replica.startedAt));
  }
}
