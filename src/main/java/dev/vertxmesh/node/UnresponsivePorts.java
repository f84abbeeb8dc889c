package dev.vertxmesh.node;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.hazelcast.config.Config;
import com.hazelcast.config.TcpIpConfig;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Finds what listens where members are looked for and does not answer as they do: another program,
 * or a frozen member. Every join waits for it, with a thread of Hazelcast that keeps a core busy.
 */
public final class UnresponsivePorts {

  private static final byte[] GREETING = "HZC".getBytes(StandardCharsets.US_ASCII);
  private static final int CONNECT_MILLISECONDS = 300;
  private static final int ANSWER_MILLISECONDS = 1000;

  /** For all addresses together, also those that cannot be resolved. */
  private static final int LIMIT_MILLISECONDS = 2000;

  /** As many as a member without a port has addresses. */
  private static final int THREADS = 20;

  private UnresponsivePorts() {}

  /**
   * Those that would delay a host with these settings, as {@code host:port}. Blocks for up to two
   * seconds; what it has not reached by then is left out.
   *
   * @throws IllegalArgumentException if the cluster configuration cannot be read
   */
  public static List<String> of(Settings settings) {
    return among(HazelcastConfigs.load(ClusterOptions.host(settings)));
  }

  /**
   * Those among the members that the configuration names; none if it finds them otherwise. A member
   * that is still joining does not answer itself.
   */
  static List<String> among(Config config) {
    Object own = config.getUserContext().get(SecureHazelcast.OWN_ADDRESS);
    TcpIpConfig tcp = config.getNetworkConfig().getJoin().getTcpIpConfig();
    if (!tcp.isEnabled()) {
      return List.of();
    }
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      List<CompletableFuture<Optional<String>>> looks =
          tcp.getMembers().stream()
              .flatMap(member -> HazelcastConfigs.withPorts(member, config))
              .map(Optional::of)
              .map(one -> supplyAsync(() -> one.filter(there -> isSilent(there, own)), threads))
              .map(
                  look ->
                      look.completeOnTimeout(Optional.empty(), LIMIT_MILLISECONDS, MILLISECONDS))
              .toList();
      return looks.stream().map(CompletableFuture::join).flatMap(Optional::stream).toList();
    } finally {
      threads.shutdownNow();
    }
  }

  private static boolean isSilent(String address, Object own) {
    int colon = address.lastIndexOf(':');
    try (Socket socket = new Socket()) {
      int port = Integer.parseInt(address.substring(colon + 1));
      InetSocketAddress there = new InetSocketAddress(address.substring(0, colon), port);
      if (there.equals(own)) {
        return false;
      }
      socket.connect(there, CONNECT_MILLISECONDS);
      socket.setSoTimeout(ANSWER_MILLISECONDS);
      socket.getOutputStream().write(GREETING);
      return isSilent(socket.getInputStream());
    } catch (IOException | IllegalArgumentException nobody) {
      return false;
    }
  }

  private static boolean isSilent(InputStream answer) throws IOException {
    try {
      answer.read();
      return false;
    } catch (SocketTimeoutException silent) {
      return true;
    }
  }
}
