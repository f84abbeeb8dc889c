package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.simulation.Command.Request;
import dev.vertxmesh.simulation.Command.Restart;
import dev.vertxmesh.simulation.Command.Roll;
import dev.vertxmesh.simulation.Command.Scale;
import dev.vertxmesh.simulation.Command.Stop;
import dev.vertxmesh.simulation.Command.Terminate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What the operator has asked of one mesh. Commands overlap and outcomes get lost, so it
 * distinguishes what is certain from what is possible.
 */
final class Intent {

  final SpawnMesh spec;
  final String mesh;
  final List<Command> commands = new ArrayList<>();
  private final Optional<Intent> base;
  private Optional<Extent> spawned = Optional.empty();
  private long epoch;

  /** {@code base} is the intent of the mesh that this one runs on. */
  Intent(SpawnMesh spec, Optional<Intent> base) {
    this.base = base;
    this.spec = spec;
    this.mesh = spec.mesh();
  }

  void onSpawned(Extent extent) {
    spawned = Optional.of(extent);
  }

  /**
   * A restart of a mesh that has ended spawns a new one, on all procs and without stopped ranks.
   */
  void onStart(SpawnActors start) {
    if (!start.mesh().equals(mesh) || start.epoch() <= epoch) {
      return;
    }
    if (spawned.isPresent()) {
      spawned = Optional.of(start.extent());
      commands.removeIf(one -> one.isAnswered() && !(one.request instanceof Roll));
    }
    epoch = start.epoch();
  }

  Extent initialExtent() {
    return spawned.orElseThrow();
  }

  boolean isActors() {
    return spec.kind() == MeshKind.ACTORS;
  }

  boolean isPersistent() {
    return spec.persistent().orElse(false);
  }

  boolean hasRestartPolicy() {
    return spec.restart().filter(policy -> policy.isEnabled()).isPresent();
  }

  /** The rank of the proc that an actor of this rank belongs on. */
  int procRank(int rank) {
    return rank / spec.extent().ranks();
  }

  <R extends Request> Stream<Command> commands(Class<R> kind, Predicate<R> test) {
    return commands.stream()
        .filter(command -> kind.isInstance(command.request) && !command.isRefused())
        .filter(command -> test.test(kind.cast(command.request)));
  }

  /** The requests of a kind that may be in force: the last success, and what may follow it. */
  private <R extends Request> Stream<R> inForce(Class<R> kind, R initial) {
    Optional<Command> base =
        commands(kind, any -> true).filter(Command::hasSucceeded).reduce((first, last) -> last);
    Stream<R> requests =
        commands(kind, any -> true)
            .filter(one -> base.isEmpty() || one == base.get() || one.mayFollow(base.get()))
            .map(one -> kind.cast(one.request));
    return base.isPresent() ? requests : Stream.concat(Stream.of(initial), requests);
  }

  /** The numbers of ranks that the mesh may have. */
  IntStream possibleSizes() {
    int initial = spawned.map(Extent::ranks).orElse(Integer.MAX_VALUE);
    return inForce(Scale.class, new Scale(initial)).mapToInt(Scale::ranks);
  }

  boolean isOutside(int rank) {
    return possibleSizes().allMatch(size -> rank >= size);
  }

  boolean mayBeOutside(int rank) {
    return possibleSizes().anyMatch(size -> rank >= size);
  }

  /** Whether a rank may have {@code version} for good: no confirmed roll has replaced it. */
  boolean mayHave(Version version) {
    Version initial = Version.named(isActors() ? spec.type() : spec.classPath().get(0));
    return inForce(Roll.class, new Roll(Optional.of(initial), 1))
        .anyMatch(roll -> roll.version().map(version::equals).orElse(true));
  }

  boolean isRefused(Version version) {
    return commands.stream()
        .filter(Command::isRefused)
        .anyMatch(
            one -> one.request instanceof Roll roll && roll.version().equals(Optional.of(version)));
  }

  /** Whether a stop of the whole mesh has succeeded, and no restart can have spawned it again. */
  boolean isTerminated() {
    return commands(Terminate.class, any -> true)
        .filter(Command::hasSucceeded)
        .anyMatch(
            stop -> commands(Restart.class, any -> true).noneMatch(one -> one.mayFollow(stop)));
  }

  boolean mayBeTerminated() {
    return commands(Terminate.class, any -> true).findAny().isPresent()
        || base.filter(Intent::mayBeTerminated).isPresent();
  }

  /** How many ranks a rolling update may take away at once. */
  int budget() {
    return commands(Roll.class, any -> true)
        .mapToInt(command -> ((Roll) command.request).atMost())
        .max()
        .orElse(1);
  }

  /** Whether a stop of {@code rank} has succeeded, and no command can have undone that. */
  boolean isStopped(int rank) {
    return isTerminated()
        || stops(rank)
            .filter(Command::hasSucceeded)
            .anyMatch(stop -> revivals(rank).noneMatch(revival -> revival.mayFollow(stop)));
  }

  boolean mayBeStopped(int rank) {
    return mayBeTerminated()
        || stops(rank)
            .anyMatch(
                stop ->
                    restarts(rank)
                        .noneMatch(restart -> restart.hasSucceeded() && !stop.mayFollow(restart)));
  }

  /** Whether a restart of {@code rank} may have been in progress at {@code time} or later. */
  boolean mayRestartSince(int rank, long time) {
    return restarts(rank).anyMatch(restart -> restart.mayBeActiveSince(time));
  }

  private Stream<Command> stops(int rank) {
    return commands(Stop.class, stop -> stop.ranks().contains(rank));
  }

  private Stream<Command> restarts(int rank) {
    return commands(Restart.class, restart -> restart.covers(rank));
  }

  /** A rank that is removed and added again is a new rank. */
  private Stream<Command> revivals(int rank) {
    boolean removable =
        rank >= initialExtent().ranks()
            || commands(Scale.class, scale -> rank >= scale.ranks()).findAny().isPresent();
    return Stream.concat(restarts(rank), commands(Scale.class, any -> removable));
  }
}
