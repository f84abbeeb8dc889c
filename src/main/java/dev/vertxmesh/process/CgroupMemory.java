package dev.vertxmesh.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tells whether the kernel has killed a process of our control group for lack of memory, by {@code
 * oom_kill} in {@code memory.oom_control} (version 1) or {@code memory.events} (version 2). If
 * neither can be read, it has not. Every call blocks.
 */
final class CgroupMemory {

  private static final String COUNT = "oom_kill ";

  private final Path root;

  /** How many were killed before the first start, or have explained the end of a process. */
  private Optional<Long> explained = Optional.empty();

  /** Of the machine whose {@code proc} and {@code sys} are in {@code root}. */
  CgroupMemory(Path root) {
    this.root = root;
  }

  /** To be called before each start. */
  synchronized void begin() {
    if (explained.isEmpty()) {
      explained = count();
    }
  }

  /** Whether it has killed one more: each explains the end of one process. */
  synchronized boolean explainsEnd() {
    Optional<Long> killed = count();
    if (explained.isEmpty() || killed.isEmpty() || killed.get() <= explained.get()) {
      explained = killed;
      return false;
    }
    explained = Optional.of(explained.get() + 1);
    return true;
  }

  /** Of this process's own group, which the processes that it starts are in as well. */
  private Optional<Long> count() {
    return counter(root.resolve("proc/self/cgroup"))
        .flatMap(file -> ProcessGroup.number(file, COUNT));
  }

  private Optional<Path> counter(Path groups) {
    try (Stream<String> lines = Files.lines(groups)) {
      return lines
          .map(line -> line.split(":", 3))
          .filter(parts -> parts.length == 3)
          .flatMap(parts -> counter(List.of(parts[1].split(",")), parts[2]).stream())
          .findFirst();
    } catch (IOException | UncheckedIOException gone) {
      return Optional.empty();
    }
  }

  /**
   * The file of a group. In a container the mount may begin at the group, or above it: the nearest
   * that is there.
   *
   * @param controllers one empty name in version 2
   */
  private Optional<Path> counter(List<String> controllers, String group) {
    boolean version1 = controllers.contains("memory");
    if (!version1 && !controllers.contains("")) {
      return Optional.empty();
    }
    Path mount = root.resolve(version1 ? "sys/fs/cgroup/memory" : "sys/fs/cgroup");
    return Stream.iterate(Path.of(group), Objects::nonNull, Path::getParent)
        .map(at -> mount.resolve(Path.of("/").relativize(at)))
        .map(at -> at.resolve(version1 ? "memory.oom_control" : "memory.events"))
        .filter(Files::isReadable)
        .findFirst();
  }
}
