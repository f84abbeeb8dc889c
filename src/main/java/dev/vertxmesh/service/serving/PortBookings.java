package dev.vertxmesh.service.serving;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Books shared ports per mesh, across all hosts and clusters of this user in this network
 * namespace. The kernel alone would let unrelated meshes split the connections of one port between
 * them.
 *
 * <p>A booking is a shared lock on one byte of the port's file, at a position derived from the
 * mesh's name, so it expires with its process. The file contains the name of the last group to book
 * the port; the name is valid only while that group's byte is locked. File locks belong to the JVM,
 * hence the static state. Booking and releasing block.
 */
public final class PortBookings {

  private static final Map<Integer, Booking> BOOKINGS = new HashMap<>();

  /** The other groups that had booked a port when this JVM last asked for it. */
  private static final Map<Integer, String> HOLDERS = new ConcurrentHashMap<>();

  private static final int MAX_NAME_LENGTH = 1024;

  private static final Path NAMESPACE = Path.of("/proc/self/ns/net");

  private record Booking(String group, FileChannel file, AtomicInteger sockets) {}

  private PortBookings() {}

  /**
   * Whether {@code group} may share the port; if so, {@link #release} must follow.
   *
   * @param temporary the host's directory for temporary files, below which the bookings are kept
   * @throws IOException if the bookings cannot be read; nothing is booked then
   */
  public static synchronized boolean book(Path temporary, int port, String group)
      throws IOException {
    if (!BOOKINGS.containsKey(port)) {
      acquire(temporary, port, group).ifPresent(booking -> BOOKINGS.put(port, booking));
    }
    Booking booking = BOOKINGS.get(port);
    if (booking == null || !booking.group().equals(group)) {
      return false;
    }
    booking.sockets().incrementAndGet();
    return true;
  }

  /**
   * Returns a suffix for a port-conflict message that names the mesh holding the port; empty if it
   * is unknown.
   */
  public static String describeHolder(int port) {
    String group = HOLDERS.get(port);
    if (group == null) {
      return "";
    }
    String[] names = group.split("/", 2);
    return "; %s uses that port"
        .formatted(names.length == 1 ? group : names[1] + " of cluster " + names[0]);
  }

  public static synchronized void release(int port) {
    if (BOOKINGS.get(port).sockets().decrementAndGet() == 0) {
      close(BOOKINGS.remove(port).file());
    }
  }

  private static void close(FileChannel file) {
    try {
      file.close();
    } catch (IOException failure) {
      // The kernel drops the locks even if closing reports an error.
    }
  }

  private static Optional<Booking> acquire(Path temporary, int port, String group)
      throws IOException {
    Path directory = UserDirectory.make(UserDirectory.claim(temporary).resolve(".ports"));
    FileChannel file = open(directory.resolve(port + ".net" + namespace() + ".lock"));
    boolean locked = false;
    // Byte 0 of the second file is a mutex between processes.
    try (FileChannel mutex = open(directory.resolve(port + ".lock"))) {
      mutex.lock(0, 1, false);
      locked = lock(file, port, group);
      return locked ? Optional.of(new Booking(group, file, new AtomicInteger())) : Optional.empty();
    } finally {
      if (!locked) {
        close(file);
      }
    }
  }

  private static FileChannel open(Path file) throws IOException {
    return FileChannel.open(
        file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  /** The number of this network namespace; empty on a system that has none. */
  private static String namespace() {
    try {
      return Files.readSymbolicLink(NAMESPACE).toString().replaceAll("\\D", "");
    } catch (IOException notLinux) {
      return "";
    }
  }

  private static long position(String group) {
    return 2
        + (UUID.nameUUIDFromBytes(group.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits()
            >>> 2);
  }

  /** Locks the position of {@code group} if no other is locked. */
  private static boolean lock(FileChannel file, int port, String group) throws IOException {
    HOLDERS.remove(port);
    if (lock(file, position(group))) {
      writeGroupName(file, group);
      return true;
    }
    holder(file).ifPresent(other -> HOLDERS.put(port, other));
    return false;
  }

  private static boolean lock(FileChannel file, long position) throws IOException {
    try (FileLock before = file.tryLock(1, position - 1, false);
        FileLock after = file.tryLock(position + 1, Long.MAX_VALUE - position - 1, false)) {
      return before != null && after != null && file.tryLock(position, 1, true) != null;
    }
  }

  private static void writeGroupName(FileChannel file, String group) {
    try {
      file.truncate(0).write(StandardCharsets.UTF_8.encode(group), 0);
    } catch (IOException full) {
      // The booking holds without the name, which only explains a conflict.
    }
  }

  private static Optional<String> holder(FileChannel file) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(MAX_NAME_LENGTH);
    file.read(content, 0);
    String group = StandardCharsets.UTF_8.decode(content.flip()).toString();
    return isLocked(file, group) ? Optional.of(group) : Optional.empty();
  }

  private static boolean isLocked(FileChannel file, String group) throws IOException {
    try (FileLock free = file.tryLock(position(group), 1, false)) {
      return free == null;
    }
  }
}
