package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.SimulatedDisk.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Earlier contents of the disks, to which a random run can reset one of them. */
final class Snapshots {

  private final World world;
  private final List<Taken> taken = new ArrayList<>();

  private record Taken(Machine machine, long time, Snapshot content) {}

  Snapshots(World world) {
    this.world = world;
  }

  /** Remembers the disk of each host that is up. */
  void take() {
    for (Host host : world.hostsUp()) {
      taken.add(new Taken(host.machine, world.timeline.now(), host.machine.disk.snapshot()));
    }
  }

  /**
   * Resets the disk of a host that is down: to a snapshot, or to a backup with or without the
   * present voter list. Returns its machine, or nothing if that would destroy the only copy of a
   * command, or if the run has lost a disk or a file already.
   */
  Optional<Machine> restoreOne() {
    List<Taken> usable =
        taken.stream()
            .filter(one -> !world.losses.includeAnyDisk() && isDispensable(one.machine))
            .toList();
    if (usable.isEmpty()) {
      return Optional.empty();
    }
    Taken one = world.timeline.chance(0.4) ? usable.get(0) : world.timeline.pick(usable);
    String what = " of " + one.machine + " from " + one.time + " ms";
    world.losses.onOutdatedDisk();
    world.host(one.machine.name).powerOff();
    one.machine.jars.clear();
    switch (world.timeline.random.nextInt(4)) {
      case 0 -> {
        world.history.step("restore a backup" + what + ", and delete the voter list");
        one.machine.disk.restore(one.content.withoutVoters());
      }
      case 1 -> {
        world.history.step("restore a backup" + what);
        one.machine.disk.restoreFiles(one.content);
      }
      default -> {
        world.history.step("restore the snapshot" + what);
        one.machine.disk.restore(one.content);
      }
    }
    return Optional.of(one.machine);
  }

  private boolean isDispensable(Machine machine) {
    List<Machine> others = world.faults.others(machine);
    return !world.host(machine.name).jvm.isAlive()
        && machine.disk.meshFiles().stream()
            .allMatch(
                file -> others.stream().anyMatch(other -> other.disk.covers(machine.disk, file)));
  }
}
