package dev.vertxmesh.simulation;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** What outlasts a run of a host: its configuration and its disk. */
final class Machine {

  static final int AMPLE_CAPACITY = 16;

  final String name;
  int capacity = AMPLE_CAPACITY;
  List<Integer> java = List.of(17);

  /** Whether it has what the actors with {@link Defect#NEEDS_VARIABLE} need. */
  boolean hasVariable = true;

  final SimulatedDisk disk;

  /** The uploaded jars from which its host starts procs. They are not in the state directory. */
  final Set<String> jars = new HashSet<>();

  /** The actor classes on the class path of its host. */
  List<String> classes = Version.NAMES;

  private List<String> classPathEntries = Version.NAMES;

  Machine(Timeline timeline, String name) {
    this.disk = new SimulatedDisk(timeline, Path.of("/state", name));
    this.name = name;
  }

  List<String> classPathEntries() {
    return classPathEntries;
  }

  void removeEntry(Version version) {
    classPathEntries =
        classPathEntries.stream().filter(entry -> !entry.equals(version.name())).toList();
  }

  /** Whether there is anything that it cannot run. */
  boolean isLimited() {
    return capacity < AMPLE_CAPACITY
        || !hasVariable
        || classPathEntries.size() < Version.NAMES.size();
  }

  @Override
  public String toString() {
    return name;
  }
}
