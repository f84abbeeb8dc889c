package dev.vertxmesh.http;

import dev.vertxmesh.runtime.process.UserDirectory;
import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Locates the Unix-domain sockets on which the hosts of this machine serve the HTTP API for their
 * own user: {@code api/<cluster>/<host>.sock} in the {@linkplain UserDirectory#in directory of that
 * user}, which nobody else can enter. Blocks.
 */
public final class ApiSocket {

  private static final String DIRECTORY = "api";
  private static final String SUFFIX = ".sock";

  /**
   * The maximum length of a socket path. Systems allow 104 or 108 bytes, including the terminating
   * NUL.
   */
  private static final int MAX_PATH_BYTES = 103;

  private static final int MIN_NAME_LENGTH = 10;

  /** The sockets of all processes, each with its path in the last column. */
  private static final Path SOCKETS = Path.of("/proc/net/unix");

  private static final Pattern IN_USE =
      Pattern.compile(" /(.*/mesh-[^/]+)/" + DIRECTORY + "/[^/]+/[^/]+" + SUFFIX + "$");

  private static final Duration STARTUP_GRACE = Duration.ofSeconds(10);

  private ApiSocket() {}

  /** The parent directory of all sockets of this user; it need not exist. */
  public static Path directory() {
    return UserDirectory.in(temporaryDirectory()).resolve(DIRECTORY);
  }

  /** The socket of a host. Long and unusual names are shortened, and told apart by a hash. */
  public static Path of(String cluster, String host) {
    return directory().resolve(fileName(cluster)).resolve(fileName(host) + SUFFIX);
  }

  /**
   * Finds the sockets of running hosts, and removes stale ones. If the default directory has none,
   * also finds hosts with a different {@code java.io.tmpdir} or a private {@code /tmp}, as with
   * systemd's PrivateTmp.
   *
   * @param cluster only hosts of this cluster; of all clusters if empty
   */
  public static List<Path> find(Optional<String> cluster) {
    List<Path> inDefaultDirectory = find(directory(), cluster);
    return inDefaultDirectory.isEmpty()
        ? otherDirectories().stream().flatMap(other -> find(other, cluster).stream()).toList()
        : inDefaultDirectory;
  }

  /** Filters these hosts to those that run on this machine. */
  public static List<String> servedHere(Optional<String> cluster, List<String> hosts) {
    List<Path> sockets = find(cluster);
    return hosts.stream()
        .filter(host -> sockets.stream().anyMatch(one -> one.endsWith(fileName(host) + SUFFIX)))
        .toList();
  }

  private static List<Path> find(Path directory, Optional<String> cluster) {
    if (!UserDirectory.isOwn(directory.getParent())) {
      return List.of();
    }
    return entries(directory)
        .filter(one -> cluster.isEmpty() || isNamed(one, cluster.get()))
        .flatMap(ApiSocket::entries)
        .filter(path -> path.toString().endsWith(SUFFIX))
        .filter(ApiSocket::accepts)
        .toList();
  }

  /**
   * Finds this user's socket directories that are in use anywhere on the machine. A process may
   * have its own mount namespace, which is visible under {@code /proc/<pid>}.
   */
  private static Collection<Path> otherDirectories() {
    Map<Object, Path> found = new LinkedHashMap<>();
    try {
      List<String> inUse =
          new String(Files.readAllBytes(SOCKETS), StandardCharsets.UTF_8)
              .lines()
              .map(IN_USE::matcher)
              .filter(Matcher::find)
              .map(line -> line.group(1))
              .distinct()
              .toList();
      Stream<Path> others =
          ProcessHandle.allProcesses().map(one -> Path.of("/proc/" + one.pid() + "/root"));
      for (Path root : Stream.concat(Stream.of(Path.of("/")), others).toList()) {
        for (String directory : inUse) {
          Path user = root.resolve(directory);
          if (UserDirectory.isOwn(user)) {
            Object file = Files.readAttributes(user, BasicFileAttributes.class).fileKey();
            found.putIfAbsent(file, user.resolve(DIRECTORY));
          }
        }
      }
    } catch (IOException hidden) {
      return found.values();
    }
    return found.values();
  }

  /**
   * Creates the directories of a host's socket, and removes a stale socket.
   *
   * @throws IOException if the directory cannot be made, or another process serves there
   */
  static Path prepare(String cluster, String host) throws IOException {
    UserDirectory.claim(temporaryDirectory());
    Path socket = of(cluster, host);
    Files.createDirectories(socket.getParent());
    if (accepts(socket)) {
      throw new IOException("another process serves at " + socket);
    }
    Files.deleteIfExists(socket);
    return socket;
  }

  /** Removes the socket of a stopping host, and the directory of its cluster if that is empty. */
  static boolean remove(Path socket) {
    try {
      Files.deleteIfExists(socket);
      Files.deleteIfExists(socket.getParent());
      return true;
    } catch (IOException inUse) {
      return false;
    }
  }

  private static Path temporaryDirectory() {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }

  private static String fileName(String name) {
    int others = directory().toString().length() + "//".length() + SUFFIX.length();
    int maxLength = Math.max(MIN_NAME_LENGTH, (MAX_PATH_BYTES - others) / 2);
    if (name.length() <= maxLength && name.matches("[A-Za-z0-9_-][A-Za-z0-9._-]*")) {
      return name;
    }
    String hash = hash(name);
    String start = name.replaceAll("[^A-Za-z0-9_-]", "-");
    int kept = Math.min(start.length(), maxLength - hash.length());
    return start.substring(0, kept) + hash;
  }

  /**
   * Whether a file has this name or a shortened form of it, whose length depends on the directory.
   */
  private static boolean isNamed(Path file, String name) {
    String found = file.getFileName().toString();
    return found.equals(name) || found.endsWith(hash(name));
  }

  private static String hash(String name) {
    return String.format(Locale.ROOT, "-%08x", name.hashCode());
  }

  private static Stream<Path> entries(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList().stream();
    } catch (IOException missing) {
      return Stream.empty();
    }
  }

  /**
   * Whether a host accepts connections on the socket. A refusing socket is removed only if it is
   * old, because a new host may not listen yet.
   */
  private static boolean accepts(Path socket) {
    try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      return channel.connect(UnixDomainSocketAddress.of(socket));
    } catch (ConnectException refused) {
      if (isOld(socket)) {
        remove(socket);
      }
      return false;
    } catch (IOException missing) {
      return false;
    }
  }

  private static boolean isOld(Path socket) {
    try {
      Instant modified = Files.getLastModifiedTime(socket).toInstant();
      return modified.isBefore(Instant.now().minus(STARTUP_GRACE));
    } catch (IOException missing) {
      return false;
    }
  }
}
