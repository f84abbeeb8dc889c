package dev.vertxmesh.runtime.process;

import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.settings.DurationText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Terminates the processes that an earlier run of a launcher left behind, and their descendants.
 * Finds them through their {@link PidFile}s. Every call blocks.
 *
 * <p>A pid may have been reused, especially after a container restart. A process is therefore
 * terminated only if its environment has the recorded token, and never on a system without {@code
 * /proc}.
 */
public final class OrphanReaper {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanReaper.class);
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

  private final Path directory;

  /** Creates a reaper for the directory of a {@link ProcessLauncher}. */
  public OrphanReaper(Path directory) {
    this.directory = directory;
  }

  /**
   * Waits for orphans to exit, and kills them after the grace period. Skips processes whose
   * launcher is still running.
   *
   * @return a description of each orphan found
   */
  public List<String> reap(Duration grace) {
    List<String> orphans = new ArrayList<>();
    long deadline = System.nanoTime() + grace.toNanos();
    for (PidFile file : orphanedPidFiles()) {
      if (hasProcesses(file)) {
        orphans.add(file.toString());
        if (!awaitExit(file.token(), Duration.ofNanos(Math.max(0, deadline - System.nanoTime())))) {
          kill(file);
        }
      }
      if (awaitExit(file.token(), KILL_TIMEOUT)) {
        file.remove(directory);
      } else {
        LOG.error(
            "{} still exists {} after KILL", file, DurationText.formatForDisplay(KILL_TIMEOUT));
      }
    }
    return orphans;
  }

  /**
   * Terminates the processes that have this token: TERM, and KILL after the grace.
   *
   * @return whether there were any
   */
  public boolean terminate(String name, String token, Duration grace) {
    List<Long> found = ProcessGroup.pidsWithToken(token);
    found.forEach(pid -> ProcessGroup.terminate(pid, false));
    if (!awaitExit(token, grace)) {
      ProcessGroup.pidsWithToken(token).forEach(pid -> ProcessGroup.terminate(pid, true));
      if (!awaitExit(token, KILL_TIMEOUT)) {
        LOG.error(
            "{} still exists {} after KILL", name, DurationText.formatForDisplay(KILL_TIMEOUT));
      }
    }
    removeCache(directory, name);
    return !found.isEmpty();
  }

  /**
   * Returns the Vert.x file cache path for this process, and deletes the caches of dead processes.
   */
  public Path emptyCache(String name) {
    long own = ProcessHandle.current().pid();
    Path folder = PidFile.folder(directory);
    Pattern caches =
        Pattern.compile(Pattern.quote(name + ".") + "([0-9]{1,18})\\" + LaunchPlan.CACHE + "-.*");
    try {
      UserDirectory.list(folder).stream()
          .map(file -> caches.matcher(file.getFileName().toString()))
          .filter(Matcher::matches)
          .map(cache -> Long.valueOf(cache.group(1)))
          .filter(pid -> pid == own || ProcessHandle.of(pid).isEmpty())
          .forEach(pid -> removeCache(directory, name + "." + pid));
    } catch (IOException unreadable) {
      LOG.warn("Cannot look for Vert.x cache directories in {}", folder, unreadable);
    }
    return folder.resolve(name + "." + own + LaunchPlan.CACHE);
  }

  private static void removeCache(Path directory, String name) {
    Path folder = PidFile.folder(directory);
    try {
      for (Path file : UserDirectory.list(folder)) {
        if (file.getFileName().toString().startsWith(name + LaunchPlan.CACHE + "-")) {
          UserDirectory.delete(file);
        }
      }
    } catch (IOException | UncheckedIOException failure) {
      LOG.warn("Cannot remove the Vert.x cache of '{}' in {}", name, folder, failure);
    }
  }

  private List<PidFile> orphanedPidFiles() {
    List<PidFile> found = new ArrayList<>();
    Path folder = PidFile.folder(directory);
    try {
      for (Path file : UserDirectory.list(folder)) {
        if (file.toString().endsWith(PidFile.SUFFIX)) {
          try {
            PidFile read = PidFile.read(file);
            if (!isRunning(read.launcher(), read.launcherStart())) {
              found.add(read);
            }
          } catch (IOException | RequestRejectedException unreadable) {
            LOG.warn("{} is not a pid file: {}", file, unreadable.getMessage());
          }
        }
      }
    } catch (IOException failure) {
      LOG.warn("Cannot look for orphaned processes in {}", folder, failure);
    }
    return found;
  }

  /** Whether that launcher is still running. Compares the start time, because pids are reused. */
  private static boolean isRunning(long pid, long start) {
    long present = ProcessGroup.start(pid);
    return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent()
        && (present == 0 || present == start);
  }

  private static boolean hasProcesses(PidFile file) {
    return !ProcessGroup.pidsWithToken(file.token()).isEmpty();
  }

  private static boolean awaitExit(String token, Duration limit) {
    return ProcessGroup.await(
        () -> ProcessGroup.pidsWithToken(token).isEmpty(), limit, new CountDownLatch(1));
  }

  private static void kill(PidFile file) {
    List<Long> left = ProcessGroup.pidsWithToken(file.token());
    if (ProcessGroup.members(file.pid()).stream().anyMatch(left::contains)) {
      ProcessGroup.signal(file.pid(), ProcessGroup.Signal.KILL);
    }
    left.forEach(pid -> ProcessGroup.terminate(pid, true));
  }

  /**
   * The record that a launcher keeps on disk for each running process.
   *
   * @param pid the pid of the process, which leads a process group
   * @param token the token in the environment of the process and its descendants
   * @param launcher the pid of its launcher
   * @param launcherStart the launcher's start time, from {@link ProcessGroup#start}
   */
  record PidFile(String name, long pid, String token, long launcher, long launcherStart) {
    static final String SUFFIX = ".json";

    PidFile {
      Objects.requireNonNull(name, "name");
      Objects.requireNonNull(token, "token");
    }

    static PidFile of(String name, long pid, String token) {
      long own = ProcessHandle.current().pid();
      return new PidFile(name, pid, token, own, ProcessGroup.start(own));
    }

    static Path folder(Path directory) {
      return directory.resolve("jvms");
    }

    /**
     * Writes the file atomically and owner-only, because it contains the token. If that fails, the
     * process still runs, but a later run of the host cannot find it.
     *
     * @return the file
     */
    Path write(Path directory) {
      try {
        Path folder = UserDirectory.make(folder(directory));
        Path draft = Files.createTempFile(folder, name, ".draft");
        try {
          Files.writeString(draft, Json.toBuffer(this).toString());
          Files.move(draft, file(directory), StandardCopyOption.ATOMIC_MOVE);
        } finally {
          Files.deleteIfExists(draft);
        }
      } catch (IOException failure) {
        LOG.warn("Cannot write the pid file of '{}' in {}", name, directory, failure);
      }
      return file(directory);
    }

    static PidFile read(Path file) throws IOException {
      return Json.readLenient(PidFile.class, Files.readString(file));
    }

    /** Removes the pid file, and the files that Vert.x cached for the process. */
    void remove(Path directory) {
      delete(directory);
      removeCache(directory, name);
    }

    void delete(Path directory) {
      try {
        Files.deleteIfExists(file(directory));
      } catch (IOException failure) {
        LOG.warn("Cannot remove the pid file of '{}' in {}", name, directory, failure);
      }
    }

    Path file(Path directory) {
      return folder(directory).resolve(name + "." + pid + SUFFIX);
    }

    @Override
    public String toString() {
      return name + " (pid " + pid + ")";
    }
  }
}
