package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file lock that a host holds while it runs. The kernel releases the lock however the host exits,
 * which proves to other hosts on the same machine that the host is dead. Each run of a host locks a
 * different byte. Every method may block.
 *
 * @param path the lock file; empty if the host holds no lock
 */
record HostLock(String path) {

  private static final Logger LOG = LoggerFactory.getLogger(HostLock.class);
  private static final String NAME = "host.lock";

  /**
   * The lock files that this JVM has open. Closing any channel to a file drops all of the JVM's
   * locks on that file, so no file is opened twice.
   */
  private static final Map<Path, Held> HELD = new HashMap<>();

  private record Held(String node, FileChannel channel) {}

  static synchronized HostLock acquire(Path directory, String node) {
    Path file = fileIn(directory);
    if (HELD.containsKey(file)) {
      return new HostLock("");
    }
    try {
      UserDirectory.make(directory);
      HELD.put(file, new Held(node, lock(file, node)));
      return new HostLock(file.toString());
    } catch (IOException failure) {
      LOG.warn(
          "cannot lock {}: a crash of this host is noticed late: {}", file, failure.toString());
      return new HostLock("");
    }
  }

  private static FileChannel lock(Path file, String node) throws IOException {
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      channel.lock(position(node), 1, false);
      return channel;
    } catch (IOException failure) {
      channel.close();
      throw failure;
    }
  }

  /** Whether {@code node} is known to hold its lock in {@code directory}. */
  static boolean isHeld(Path directory, String node) {
    try {
      return !isFree(fileIn(directory), node);
    } catch (IOException unknown) {
      return false;
    }
  }

  /**
   * Whether the host has released its lock. A missing file counts as released only for a loopback
   * address, because any other address may now belong to a new machine.
   */
  static boolean isReleased(Voter host) throws IOException {
    Path file = Path.of(host.lock());
    return file.endsWith(NAME)
        && (Files.notExists(file) ? isLoopback(host.machine()) : isFree(file, host.node()));
  }

  static boolean isLoopback(String address) {
    return address.matches("127\\.[0-9.]+|(0:){7}1|::1|localhost");
  }

  private static synchronized boolean isFree(Path file, String node) throws IOException {
    Held own = HELD.get(file);
    if (own != null) {
      return !own.node().equals(node) && isFree(own.channel(), node);
    }
    try (FileChannel channel = FileChannel.open(file)) {
      return isFree(channel, node);
    }
  }

  private static boolean isFree(FileChannel channel, String node) throws IOException {
    try (FileLock probe = channel.tryLock(position(node), 1, true)) {
      return probe != null;
    }
  }

  private static Path fileIn(Path directory) {
    return directory.resolve(NAME).toAbsolutePath().normalize();
  }

  private static long position(String node) {
    return node.hashCode() & Integer.MAX_VALUE;
  }

  Void release() throws IOException {
    synchronized (HostLock.class) {
      Held own = HELD.remove(Path.of(path));
      if (own != null) {
        own.channel().close();
      }
    }
    return null;
  }
}
