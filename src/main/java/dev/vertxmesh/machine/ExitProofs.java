package dev.vertxmesh.machine;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Proves that a JVM on the same kernel has exited, also to one that has started afterwards.
 *
 * <p>A missing process is no proof. It may be hidden, or run on a machine that was cloned from the
 * same snapshot, with the same boot id and process namespace. Each JVM therefore locks an empty
 * file in the kernel's memory for as long as it runs. A clone lacks that file, and a hidden or
 * frozen process keeps its lock. The name of the file is the identity of the JVM.
 */
public final class ExitProofs {

  private static final String FORMAT = "vertx-mesh-1";

  /** How long the file of a JVM that has exited is kept, for others that still need the proof. */
  private static final Duration RETENTION = Duration.ofMinutes(10);

  private static Optional<ExitProofs> own = Optional.empty();

  private final Path directory;
  private final String kernel;
  private final Pattern identities;
  private final String identity;

  /** Keeps the channel from being collected, which would release the lock. */
  private final FileLock lock;

  /** {@code kernel} names the boot and the process namespace. */
  ExitProofs(Path directory, String kernel) throws IOException {
    this.directory = directory;
    this.kernel = FORMAT + "." + kernel;
    this.identities = Pattern.compile(Pattern.quote(this.kernel) + "\\.([0-9]{1,10})\\.[0-9a-f]+");
    this.identity =
        "%s.%s.%x"
            .formatted(
                this.kernel,
                ProcessHandle.current().pid(),
                UUID.randomUUID().getMostSignificantBits());
    this.lock = FileChannel.open(directory.resolve(identity), CREATE_NEW, WRITE).lock();
  }

  /** Marks this JVM as running. Empty where that is impossible, as outside of Linux. Blocks. */
  public static synchronized Optional<ExitProofs> ofJvm() {
    try {
      if (own.isEmpty()) {
        String boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id"));
        String kernel =
            boot.replaceAll("\\W", "") + "." + Processes.namespace().replaceAll("\\D", "");
        own = Optional.of(new ExitProofs(Path.of("/dev/shm"), kernel));
        own.get().sweep(Instant.now());
      }
      return own;
    } catch (IOException | DirectoryIteratorException unavailable) {
      return own;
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
    // The process is looked for first, because a JVM loses its lock if it opens its own file.
    long pid = Long.parseLong(parts.group(1));
    return pid != ProcessHandle.current().pid()
        && (Processes.isMissing(pid) || Processes.isZombie(pid))
        && isUnlocked(directory.resolve(other));
  }

  /** A JVM cannot test a lock on two threads at once. */
  private synchronized boolean isUnlocked(Path file) {
    if (!Files.isRegularFile(file, NOFOLLOW_LINKS)) {
      return false;
    }
    try (FileChannel channel = FileChannel.open(file, READ, NOFOLLOW_LINKS)) {
      return channel.tryLock(0, Long.MAX_VALUE, true) != null;
    } catch (IOException unknown) {
      return false;
    }
  }

  /** Dates the files of JVMs that have exited by writing to them, and later deletes them. */
  void sweep(Instant now) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, kernel + ".*")) {
      for (Path file : files) {
        if (Files.isWritable(file) && hasExited(file.getFileName().toString())) {
          retire(file, now);
        }
      }
    }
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
