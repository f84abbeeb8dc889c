package dev.vertxmesh.platform.machine;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proves that a JVM on the same kernel has exited, also to one that has started afterwards.
 *
 * <p>A missing process is no proof. It may be hidden, or run on a machine that was cloned from the
 * same snapshot, with the same boot id and process namespace. Each JVM therefore locks an empty
 * file in the kernel's memory for as long as it runs. A clone lacks that file, and a hidden or
 * frozen process keeps its lock. The name of the file is the identity of the JVM.
 *
 * <p>A free lock is no proof either, because a JVM loses it if any of its code reads the file. Only
 * the exit of a process of the same user and group is proved, which {@code hidepid} never hides.
 */
public final class ExitProofs {

  private static final Logger LOG = LoggerFactory.getLogger(ExitProofs.class);

  private static final String FORMAT = "vertx-mesh-1";

  /** How long the file of a JVM that has exited is kept, for others that still need the proof. */
  private static final Duration RETENTION = Duration.ofMinutes(10);

  private static Optional<ExitProofs> own = Optional.empty();
  private static final Set<Hold> HOLDS = new HashSet<>();

  private final Path directory;
  private final Pattern identities;
  private final String identity;

  /** Keeps the channel from being collected, which would release the lock. */
  private final FileLock lock;

  /** {@code kernel} names the boot and the process namespace. */
  ExitProofs(Path directory, String kernel) throws IOException {
    this.directory = directory;
    String prefix = FORMAT + "." + kernel;
    this.identities = Pattern.compile(Pattern.quote(prefix) + "\\.([0-9]{1,10})\\.[0-9a-f]+");
    this.identity =
        "%s.%s.%x"
            .formatted(
                prefix, ProcessHandle.current().pid(), UUID.randomUUID().getMostSignificantBits());
    this.lock = FileChannel.open(directory.resolve(identity), CREATE_NEW, WRITE).lock();
  }

  /** One user of the JVM's mark, which exists from the first acquisition to the last release. */
  public static final class Hold {

    private boolean released;

    /** Marks this JVM as running. Empty where that is impossible, as outside of Linux. Blocks. */
    public Optional<ExitProofs> acquire() {
      synchronized (HOLDS) {
        if (released) {
          return Optional.empty();
        }
        HOLDS.add(this);
        return ofJvm();
      }
    }

    /** Ends this hold, also one that has not been acquired yet. */
    public void release() {
      synchronized (HOLDS) {
        released = true;
        if (HOLDS.remove(this) && HOLDS.isEmpty()) {
          own.ifPresent(ExitProofs::close);
          own = Optional.empty();
        }
      }
    }
  }

  private static Optional<ExitProofs> ofJvm() {
    try {
      if (own.isEmpty()) {
        String boot = Processes.kernel().orElseThrow(IOException::new);
        String kernel = boot + "." + Processes.namespace().replaceAll("\\D", "");
        own = Optional.of(new ExitProofs(Path.of("/dev/shm"), kernel));
        own.get().sweep(Instant.now());
      }
      return own;
    } catch (IOException | DirectoryIteratorException unavailable) {
      return own;
    }
  }

  /** Deletes the file before it is unlocked, so that it proves nothing any more. */
  void close() {
    FileChannel channel = lock.channel();
    try (channel) {
      Files.deleteIfExists(directory.resolve(identity));
    } catch (IOException kept) {
      LOG.debug("a later JVM deletes the file {}", identity, kept);
    }
  }

  /** The name by which other JVMs know this one. */
  public Optional<String> identity() {
    return lock.isValid() ? Optional.of(identity) : Optional.empty();
  }

  /** Whether the JVM with that identity has run on this kernel, and has exited. */
  public boolean hasExited(String other) {
    Matcher parts = identities.matcher(other);
    if (!parts.matches()) {
      return false;
    }
    long pid = Long.parseLong(parts.group(1));
    return pid != ProcessHandle.current().pid()
        && Processes.isGone(pid)
        && isAbandoned(directory.resolve(other));
  }

  /** Whether a file of this user is unlocked. A JVM cannot test a lock on two threads at once. */
  private synchronized boolean isAbandoned(Path file) {
    try {
      if (!Files.isRegularFile(file, NOFOLLOW_LINKS)
          || !owner(file).equals(owner(directory.resolve(identity)))) {
        return false;
      }
      try (FileChannel channel = FileChannel.open(file, READ, NOFOLLOW_LINKS)) {
        return channel.tryLock(0, Long.MAX_VALUE, true) != null;
      }
    } catch (IOException | OverlappingFileLockException unknown) {
      return false;
    }
  }

  private static Map<String, Object> owner(Path file) throws IOException {
    return Files.readAttributes(file, "unix:uid,gid", NOFOLLOW_LINKS);
  }

  /**
   * Dates the files that prove an exit by writing to them, and later deletes them. Those of earlier
   * containers prove nothing here, and are deleted at once.
   */
  void sweep(Instant now) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, FORMAT + ".*")) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        if (hasExited(name)) {
          retire(file, now);
        } else if (!name.equals(identity) && predatesJvm(file) && isAbandoned(file)) {
          Files.deleteIfExists(file);
        }
      }
    }
  }

  /** A newer file may be that of a JVM that is about to lock it. */
  private static boolean predatesJvm(Path file) {
    return file.toFile().lastModified() < ManagementFactory.getRuntimeMXBean().getStartTime();
  }

  private static void retire(Path file, Instant now) throws IOException {
    if (Files.size(file) == 0) {
      try (FileChannel channel = FileChannel.open(file, WRITE, NOFOLLOW_LINKS)) {
        channel.write(ByteBuffer.allocate(1));
      }
    } else if (Files.getLastModifiedTime(file).toInstant().plus(RETENTION).isBefore(now)) {
      Files.deleteIfExists(file);
    }
  }
}
