package dev.vertxmesh.process;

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
 * Ends what an earlier run of a launcher left behind: its processes, and the programs that those
 * started. It finds them by the files that {@link PidFile} describes. Every call blocks.
 *
 * <p>A pid may belong to another process by now, especially after the restart of a container. So
 * only a process with the recorded token in its environment is ended, and none where there is no
 * {@code /proc}.
 */
public final class OrphanReaper {
  private static final Logger LOG = LoggerFactory.getLogger(OrphanReaper.class);
  private static final Duration KILL_LIMIT = Duration.ofSeconds(10);

  private final Path directory;

  /** For a directory of this machine that was given to a {@link ProcessLauncher}. */
  public OrphanReaper(Path directory) {
    this.directory = directory;
  }

  /**
   * Waits for the leftovers to end by themselves, then ends them by KILL. Processes whose launcher
   * lives are left alone.
   *
   * @return the processes that were there, for people
   */
  public List<String> end(Duration grace) {
    List<String> ended = new ArrayList<>();
    long deadline = System.nanoTime() + grace.toNanos();
    for (PidFile file : ofTheDead()) {
      if (isLeft(file)) {
        ended.add(file.toString());
        if (!awaitEnd(file.token(), Duration.ofNanos(Math.max(0, deadline - System.nanoTime())))) {
          kill(file);
        }
      }
      if (awaitEnd(file.token(), KILL_LIMIT)) {
        file.remove(directory);
      } else {
        LOG.error("{} still exists {} after KILL", file, DurationText.spoken(KILL_LIMIT));
      }
    }
    return ended;
  }

  /**
   * Terminates the processes that have this token: TERM, and KILL after the grace.
   *
   * @return whether there were any
   */
  public boolean terminate(String name, String token, Duration grace) {
    List<Long> found = ProcessGroup.carrying(token);
    found.forEach(pid -> ProcessGroup.end(pid, false));
    if (!awaitEnd(token, grace)) {
      ProcessGroup.carrying(token).forEach(pid -> ProcessGroup.end(pid, true));
      if (!awaitEnd(token, KILL_LIMIT)) {
        LOG.error("{} still exists {} after KILL", name, DurationText.spoken(KILL_LIMIT));
      }
    }
    removeCache(directory, name);
    return !found.isEmpty();
  }

  /** Where Vert.x may cache files for this process; removes what it cached for dead ones. */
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

  private List<PidFile> ofTheDead() {
    List<PidFile> found = new ArrayList<>();
    Path folder = PidFile.folder(directory);
    try {
      for (Path file : UserDirectory.list(folder)) {
        if (file.toString().endsWith(PidFile.ENDING)) {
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

  /** Whether that launcher lives; another process may have its pid by now. */
  private static boolean isRunning(long pid, long start) {
    long present = ProcessGroup.start(pid);
    return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent()
        && (present == 0 || present == start);
  }

  private static boolean isLeft(PidFile file) {
    return !ProcessGroup.carrying(file.token()).isEmpty();
  }

  private static boolean awaitEnd(String token, Duration limit) {
    return ProcessGroup.await(
        () -> ProcessGroup.carrying(token).isEmpty(), limit, new CountDownLatch(1));
  }

  private static void kill(PidFile file) {
    List<Long> left = ProcessGroup.carrying(file.token());
    if (ProcessGroup.members(file.pid()).stream().anyMatch(left::contains)) {
      ProcessGroup.signal(file.pid(), ProcessGroup.Signal.KILL);
    }
    left.forEach(pid -> ProcessGroup.end(pid, true));
  }

  /**
   * What a launcher writes to disk about a process while that runs.
   *
   * @param pid of the process, which leads a process group
   * @param token which is in its environment and in that of the programs that it starts
   * @param launcher the pid of its launcher
   * @param launcherStart when the launcher started, as {@link ProcessGroup#start} tells it
   */
  record PidFile(String name, long pid, String token, long launcher, long launcherStart) {
    static final String ENDING = ".json";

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
     * Writes the whole file or nothing; only this user may read it, for it holds the token. Without
     * the file the process runs, but a later run of the host does not find it.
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
      return Json.readNews(PidFile.class, Files.readString(file));
    }

    /** Removes it, and the files that Vert.x cached for the process. */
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
      return folder(directory).resolve(name + "." + pid + ENDING);
    }

    @Override
    public String toString() {
      return name + " (pid " + pid + ")";
    }
  }
}
