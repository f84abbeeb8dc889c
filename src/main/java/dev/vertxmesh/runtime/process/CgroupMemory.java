package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Detects whether the kernel's OOM killer has killed a process in our cgroup, by reading {@code
 * oom_kill} in {@code memory.oom_control} (version 1) or {@code memory.events} (version 2). Reports
 * no kill if neither file is readable. Every call blocks.
 */
final class CgroupMemory {

  private static final String COUNT = "oom_kill ";

  private final Path root;

  /** The number of OOM kills that predate the first launch or are already attributed to an exit. */
  private Optional<Long> attributedKills = Optional.empty();

  /** Reads the {@code proc} and {@code sys} file systems below {@code root}. */
  CgroupMemory(Path root) {
    this.root = root;
  }

  /** Records the baseline count. Call it before each launch. */
  synchronized void begin() {
    if (attributedKills.isEmpty()) {
      attributedKills = count();
    }
  }

  /**
   * Claims an OOM kill that is not yet attributed to an exit, and returns whether there was one.
   */
  synchronized boolean claimOomKill() {
    Optional<Long> killed = count();
    if (attributedKills.isEmpty() || killed.isEmpty() || killed.get() <= attributedKills.get()) {
      attributedKills = killed;
      return false;
    }
    attributedKills = Optional.of(attributedKills.get() + 1);
    return true;
  }

  /** The OOM kill count of this process's cgroup, which its children share. */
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
   * Finds the counter file of a cgroup or its nearest ancestor: in a container, the mount may be
   * rooted at the cgroup or above it.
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
