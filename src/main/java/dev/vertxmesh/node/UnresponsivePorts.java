package dev.vertxmesh.node;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.hazelcast.config.Config;
import com.hazelcast.config.TcpIpConfig;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Finds discovery ports whose listener does not answer as a member: another program, or a frozen
 * member. Every join waits for such a port, while a Hazelcast thread keeps a core busy.
 */
public final class UnresponsivePorts {

  private static final byte[] GREETING = "HZC".getBytes(StandardCharsets.US_ASCII);
  private static final int CONNECT_MILLISECONDS = 300;
  private static final int ANSWER_MILLISECONDS = 1000;

  /** The time limit for all addresses together, including those that cannot be resolved. */
  private static final int LIMIT_MILLISECONDS = 2000;

  /** One thread for each address that is tried for a member without a port. */
  private static final int THREADS = 20;

  private UnresponsivePorts() {}

  /**
   * Returns the ports that would delay a host with these settings, as {@code host:port}. Blocks for
   * up to two seconds; addresses not probed by then are left out.
   *
   * @throws IllegalArgumentException if the cluster configuration cannot be read
   */
  public static List<String> of(Settings settings) {
    return among(HazelcastConfigs.load(ClusterOptions.host(settings)));
  }

  /**
   * Returns the unresponsive ports in the configured member list; none with other discovery
   * methods. This node's own port is skipped, because it does not answer while joining.
   */
  static List<String> among(Config config) {
    Object ownAddress = config.getUserContext().get(SecureHazelcast.OWN_ADDRESS);
    TcpIpConfig tcp = config.getNetworkConfig().getJoin().getTcpIpConfig();
    List<String> members = tcp.isEnabled() ? tcp.getMembers() : List.of();
    return among(
        members.stream().flatMap(member -> HazelcastConfigs.withPorts(member, config)).toList(),
        ownAddress);
  }

  /** Greets each address as a member without keys would, and returns those that do not answer. */
  static List<String> among(List<String> addresses, Object ownAddress) {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      List<CompletableFuture<Optional<String>>> probes =
          addresses.stream()
              .map(Optional::of)
              .map(
                  one ->
                      supplyAsync(
                          () -> one.filter(candidate -> isUnresponsive(candidate, ownAddress)),
                          threads))
              .map(
                  probe ->
                      probe.completeOnTimeout(Optional.empty(), LIMIT_MILLISECONDS, MILLISECONDS))
              .toList();
      return probes.stream().map(CompletableFuture::join).flatMap(Optional::stream).toList();
    } finally {
      threads.shutdownNow();
    }
  }

  private static boolean isUnresponsive(String address, Object ownAddress) {
    int colon = address.lastIndexOf(':');
    // The search for a proxy would count against the timeout, and members use none.
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      int port = Integer.parseInt(address.substring(colon + 1));
      InetSocketAddress candidate = new InetSocketAddress(address.substring(0, colon), port);
      if (candidate.equals(ownAddress)) {
        return false;
      }
      socket.connect(candidate, CONNECT_MILLISECONDS);
      socket.setSoTimeout(ANSWER_MILLISECONDS);
      socket.getOutputStream().write(GREETING);
      return isUnresponsive(socket.getInputStream());
    } catch (IOException | IllegalArgumentException notListening) {
      return false;
    }
  }

  private static boolean isUnresponsive(InputStream answer) throws IOException {
    try {
      answer.read();
      return false;
    } catch (SocketTimeoutException timeout) {
      return true;
    }
  }
}
