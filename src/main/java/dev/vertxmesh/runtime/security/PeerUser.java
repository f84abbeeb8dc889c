package dev.vertxmesh.runtime.security;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether a process of this user is at the other end of a loopback connection. Linux lists
 * the user of each socket; on other systems every process passes, which is logged once. Other
 * addresses always pass: only mutual TLS can identify a remote peer.
 */
public final class PeerUser {

  private static final Logger LOG = LoggerFactory.getLogger(PeerUser.class);

  private static final String ESTABLISHED = " 01";
  private static final String LISTENING = " 0A";
  private static final String ANY_IPV4 = "0".repeat(8);
  private static final String ANY_IPV6 = "0".repeat(32);

  private static final String IPV4_IN_IPV6 =
      hexWords(new byte[] {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1});
  private static final List<Path> SOCKETS =
      Stream.of("/proc/self/net/tcp", "/proc/self/net/tcp6")
          .map(Path::of)
          .filter(Files::isReadable)
          .toList();

  /** Matches a socket of this user, and captures both endpoints and the state. */
  private static final Optional<Pattern> ROW =
      user()
          .map(id -> " *\\d+: (\\S++ \\S++ (?:01|0A))(?: +\\S++){3} +" + id + " .*")
          .map(Pattern::compile);

  /**
   * Reads the socket tables on a dedicated thread, because applications can block those of the
   * common pool.
   */
  private static final Executor READER =
      read -> {
        Thread thread = new Thread(read, "mesh-sockets");
        thread.setDaemon(true);
        thread.start();
      };

  /** The most recently requested read of the socket tables. */
  private static CompletableFuture<Set<String>> latestRead =
      CompletableFuture.completedFuture(Set.of());

  private static boolean readStarted = true;

  private PeerUser() {}

  private static Optional<String> user() {
    try {
      String ids =
          Files.readAllLines(Path.of("/proc/self/status")).stream()
              .filter(line -> line.startsWith("Uid:") && !SOCKETS.isEmpty())
              .findFirst()
              .orElseThrow(() -> new IOException("no list of sockets"));
      return Optional.of(ids.split("\\s+", -1)[2]);
    } catch (IOException notLinux) {
      LOG.warn(
          "This system does not report which user owns a connection: other users of this"
              + " machine can join the cluster, unless it has keys (mesh.cluster.keys)");
      return Optional.empty();
    }
  }

  /** Whether this system reports the user of a connection. */
  public static boolean isKnown() {
    return ROW.isPresent();
  }

  /** Whether the client is on this machine, and a process of this user, at whichever address. */
  public static CompletionStage<Boolean> hasConnectedLocally(
      InetSocketAddress own, InetSocketAddress client) {
    return isKnown()
        ? sockets().thenApply(sockets -> isListed(sockets, own, client))
        : CompletableFuture.completedFuture(
            client.getAddress().isLoopbackAddress()
                || client.getAddress().equals(own.getAddress()));
  }

  private static boolean isListed(
      Set<String> sockets, InetSocketAddress own, InetSocketAddress client) {
    return sockets.contains(text(client) + " " + text(own) + ESTABLISHED);
  }

  /** Whether the client that has connected is a process of this user. */
  public static CompletionStage<Boolean> hasConnected(
      InetSocketAddress own, InetSocketAddress client) {
    return isOwn(own, sockets -> isListed(sockets, own, client));
  }

  /** Whether a process of this user listens there. Blocks. */
  public static boolean listensAt(InetSocketAddress server) {
    String port = ":%04X".formatted(server.getPort());
    String listening = port + " " + ANY_IPV4 + ":0000" + LISTENING;
    return isOwn(
            server,
            sockets ->
                sockets.contains(hexWords(server.getAddress().getAddress()) + listening)
                    || sockets.contains(ANY_IPV4 + listening))
        .join();
  }

  private static CompletableFuture<Boolean> isOwn(
      InetSocketAddress endpoint, Function<Set<String>, Boolean> check) {
    return endpoint.getAddress().isLoopbackAddress() && ROW.isPresent()
        ? sockets().thenApply(check)
        : CompletableFuture.completedFuture(true);
  }

  /** This user's sockets. One read serves all requests that were made before it began. */
  static synchronized CompletableFuture<Set<String>> sockets() {
    if (readStarted || latestRead.isCompletedExceptionally()) {
      readStarted = false;
      latestRead = latestRead.handleAsync((before, failure) -> read(), READER);
    }
    return latestRead;
  }

  private static synchronized void markReadStarted() {
    readStarted = true;
  }

  /** Reads twice: a socket that is being closed may seem to be root's for a moment. */
  private static Set<String> read() {
    markReadStarted();
    Set<String> sockets = readTables();
    sockets.retainAll(readTables());
    return sockets;
  }

  private static Set<String> readTables() {
    Set<String> sockets = new HashSet<>();
    for (Path table : SOCKETS) {
      try (Stream<String> rows = Files.lines(table)) {
        rows.map(ROW.orElseThrow()::matcher)
            .filter(Matcher::matches)
            .map(row -> row.group(1).replace(IPV4_IN_IPV6, "").replace(ANY_IPV6, ANY_IPV4))
            .forEach(sockets::add);
      } catch (IOException | UncheckedIOException failure) {
        LOG.warn("{} cannot be read: connections are refused", table, failure);
      }
    }
    return sockets;
  }

  /** Formats an address as in the socket table, where IPv4 addresses may be IPv6-mapped. */
  private static String text(InetSocketAddress address) {
    return hexWords(address.getAddress().getAddress()) + ":%04X".formatted(address.getPort());
  }

  private static String hexWords(byte[] bytes) {
    IntBuffer words = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).asIntBuffer();
    StringBuilder text = new StringBuilder();
    while (words.hasRemaining()) {
      text.append("%08X".formatted(words.get()));
    }
    return text.toString();
  }
}
