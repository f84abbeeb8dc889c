package dev.vertxmesh.simulation;

import dev.vertxmesh.runtime.quorum.Rosters;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What hosts may have taken with them: the records of resident meshes with their memory, and those
 * of persistent ones only with a majority of the disks.
 */
final class Losses {

  private final World world;
  private final Set<String> erasedSeats = new HashSet<>();
  private final Map<Path, Set<String>> damagedSeats = new TreeMap<>();
  private final Map<String, Long> exitedAt = new TreeMap<>();
  private boolean residentMeshes;
  private boolean outdatedDisk;
  private long disksLostAt = Long.MIN_VALUE;

  /** The partitions during which a host of the majority has exited, by their beginning. */
  private final Set<Long> partitions = new HashSet<>();

  Losses(World world) {
    this.world = world;
  }

  /** The last host that shuts down stops the resident meshes that it controls. */
  void onShutdownWithoutSuccessor() {
    residentMeshes = true;
  }

  /** After its restart, a host of the majority can form a quorum with one that was cut off. */
  void onExit(Host host) {
    boolean isLast =
        world.hosts().stream()
            .noneMatch(
                other ->
                    other != host
                        && other.isUp()
                        && other.isInFirstCluster()
                        && other.member.side.controllers.get(Spec.POOL).isPresent());
    residentMeshes |= isLast;
    long since = world.cluster.wholeAt();
    exitedAt.put(host.machine.name, world.timeline.now());
    // The hosts of the majority may have lost their quorum before they exit.
    boolean wasInMajority = host.quorum().holds() || mostHostsExitedSince(since);
    world.coverage.reachIf(Danger.EXIT_IN_PARTITION, wasInMajority && world.cluster.isSplit());
    // Hazelcast may not have noticed the partition yet.
    boolean leavesOnlyMinority =
        mostHostsExitedSince(since)
            && world.hostsUp().stream()
                .filter(other -> other != host)
                .noneMatch(other -> world.network.passesMessages(host.machine, other.machine));
    // A registry that outlives all hosts lacks what it could not store while it was not whole.
    if (isLast || leavesOnlyMinority || (world.cluster.isSplit() && wasInMajority)) {
      partitions.add(since);
      commands(false).forEach(command -> command.doubtSince(since));
    }
  }

  private boolean mostHostsExitedSince(long time) {
    return 2 * exitedAt.values().stream().filter(exit -> exit >= time).count()
        > world.machines().size();
  }

  /** Precedes the loss of a disk. */
  void onDiskLost(Machine machine) {
    machine.disk.voters().ifPresent(stored -> erasedSeats.add(stored.host().seat()));
    review(erasedSeats);
    damagedSeats.values().forEach(this::review);
  }

  /** Precedes the damage of a file, which counts like the loss of that disk for this one mesh. */
  void onFileDamaged(Machine machine, Path file) {
    Set<String> seats = damagedSeats.computeIfAbsent(file.getFileName(), any -> new HashSet<>());
    machine.disk.voters().ifPresent(stored -> seats.add(stored.host().seat()));
    review(seats);
  }

  boolean includeFiles() {
    return !damagedSeats.isEmpty();
  }

  private void review(Set<String> damaged) {
    Predicate<String> isLost = seat -> erasedSeats.contains(seat) || damaged.contains(seat);
    List<List<String>> lists =
        Rosters.listsInForce(
            world.machines().stream().flatMap(one -> one.disk.voters().stream()).toList());
    if (lists.stream()
        .anyMatch(seats -> 2 * seats.stream().filter(isLost).count() >= seats.size())) {
      world.history.step("no majority of the disks is left");
      world.coverage.reach(Danger.MOST_DISKS_LOST);
      disksLostAt = world.timeline.now();
      commands(true).forEach(command -> command.doubtSince(0));
    }
  }

  /** Precedes a start from an outdated disk, whose state runs until the other hosts return. */
  void onOutdatedDisk() {
    world.coverage.reach(Danger.OUTDATED_DISK);
    outdatedDisk = true;
  }

  boolean hadOutdatedDisk() {
    return outdatedDisk;
  }

  private Stream<Command> commands(boolean persistent) {
    return world.intents().stream()
        .filter(intent -> intent.isPersistent() == persistent)
        .flatMap(intent -> intent.commands.stream());
  }

  boolean includeMostDisks() {
    return disksLostAt >= 0;
  }

  /** Whether a disk was lost, or a file damaged. */
  boolean includeAnyDisk() {
    return !erasedSeats.isEmpty() || includeFiles();
  }

  /** Whether a controller of {@code mesh} may act on a state that lacks a confirmed command. */
  boolean mayUndoCommandsTo(String mesh) {
    Intent intent = world.intent(mesh);
    return (intent == null || intent.isPersistent())
        ? includeMostDisks() || outdatedDisk
        : residentMeshes || !partitions.isEmpty();
  }

  boolean mayInclude(Intent intent) {
    return intent.isPersistent() ? includeMostDisks() : residentMeshes;
  }

  /** Whether a later controller may lack the record of {@code instance}. */
  boolean mayInclude(Instance instance) {
    return world.intent(instance.mesh).isPersistent()
        ? instance.startedAt <= disksLostAt
        : partitions.contains(instance.partition);
  }
}
