package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.service.serving.HealthVerdict;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Requests one path from one listener of this JVM, in plain HTTP or with TLS. For one thread at a
 * time.
 *
 * <p>The kernel spreads the connections of a shared port by a hash of their addresses. So a probe
 * counts only if this JVM accepted it, and a source port that reached this JVM is reused.
 */
public final class Prober {

  /** Reads as much of a response as its caller needs. */
  @FunctionalInterface
  public interface Reader {
    ProbeResponse read(Socket socket) throws IOException;
  }

  /** A probe that this JVM has not accepted by then has probably reached another replica. */
  private static final Duration ACCEPT_TIME = Duration.ofMillis(50);

  private static final int OTHER_REPLICA_TIMEOUT_MS = 500;
  private static final int MAX_ATTEMPTS = 200;
  private static final Duration SEARCH_TIME = Duration.ofSeconds(10);
  private static final int BAD_REQUEST = 400;

  private final Listener listener;
  private final Listener.Probe probe;
  private final byte[] request;
  private final Reader reader;
  private SSLSocketFactory tls;
  private boolean answered;
  private boolean secure;
  private int sourcePort;

  public Prober(Listener listener, ProbeUrl url, String accept, Reader reader) {
    this.listener = listener;
    this.probe = listener.newProbe();
    this.reader = reader;
    String host = url.authority().orElse("localhost:" + listener.port());
    this.request =
        "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: %s\r\nAccept: %s\r\nConnection: close\r\n\r\n"
            .formatted(url.path(), host, HealthVerdict.USER_AGENT, accept)
            .getBytes(StandardCharsets.UTF_8);
  }

  /** Whether the listener has ever given an HTTP response. */
  public boolean hasAnswered() {
    return answered;
  }

  /** Whether the response that is being read comes from this JVM, and not from another replica. */
  public boolean isReadingOwnResponse() {
    return probe.hasArrived();
  }

  /** Makes the request. Blocks. */
  public ProbeResponse get(int timeoutMs) throws IOException {
    try {
      ProbeResponse response = answered ? request(secure, timeoutMs) : detectTls(timeoutMs);
      answered = true;
      return response;
    } catch (SocketTimeoutException slow) {
      throw new IOException("no response within " + timeoutMs + " ms", slow);
    }
  }

  /** Tries plain HTTP first, so that a plain application never loads TLS. */
  private ProbeResponse detectTls(int timeoutMs) throws IOException {
    try {
      ProbeResponse plain = request(false, timeoutMs);
      // Tomcat and Jetty answer a plain request on a TLS port with 400.
      return plain.status() == BAD_REQUEST ? tryTls(timeoutMs).orElse(plain) : plain;
    } catch (SocketTimeoutException slow) {
      // A TLS server would have refused the request at once.
      throw slow;
    } catch (IOException plain) {
      return tryTls(timeoutMs).orElseThrow(() -> plain);
    }
  }

  private Optional<ProbeResponse> tryTls(int timeoutMs) {
    try {
      ProbeResponse response = request(true, timeoutMs);
      secure = true;
      return Optional.of(response);
    } catch (IOException noTls) {
      return Optional.empty();
    }
  }

  private ProbeResponse request(boolean withTls, int timeoutMs) throws IOException {
    long deadline = System.nanoTime() + SEARCH_TIME.toNanos();
    for (int attemptsLeft = MAX_ATTEMPTS;
        attemptsLeft > 0 && System.nanoTime() - deadline < 0;
        attemptsLeft--) {
      InetSocketAddress address = listener.probeAddress();
      try (Socket socket = new Socket(Proxy.NO_PROXY)) {
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(address.getAddress(), sourcePort));
        probe.expect(socket.getLocalSocketAddress());
        boolean useFullTimeout = true;
        try {
          socket.connect(address, timeoutMs);
          // Use a short timeout if the probe reached another replica, which may be frozen.
          useFullTimeout = probe.await(ACCEPT_TIME);
          ProbeResponse response =
              exchange(socket, withTls, useFullTimeout ? timeoutMs : OTHER_REPLICA_TIMEOUT_MS);
          if (probe.hasArrived()) {
            sourcePort = listener.isShared() ? socket.getLocalPort() : 0;
            return response;
          }
        } catch (IOException failed) {
          // Retry if the listener has moved to its public port meanwhile.
          if (useFullTimeout && probe.hasArrived() && address.equals(listener.probeAddress())) {
            sourcePort = 0;
            throw failed;
          }
        }
      } catch (BindException sourcePortTaken) {
        // The next attempt uses another source port.
      }
      sourcePort = 0;
    }
    throw new ProtocolException("this replica accepts no connection");
  }

  private ProbeResponse exchange(Socket plain, boolean withTls, int limitMs) throws IOException {
    plain.setSoTimeout(limitMs);
    try (Socket socket =
        withTls ? tls().createSocket(plain, null, plain.getPort(), false) : plain) {
      socket.getOutputStream().write(request);
      return reader.read(socket);
    }
  }

  private SSLSocketFactory tls() throws IOException {
    if (tls == null) {
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new OwnProcess()}, null);
        tls = context.getSocketFactory();
      } catch (GeneralSecurityException unavailable) {
        throw new IOException("this JVM has no TLS: " + unavailable.getMessage(), unavailable);
      }
    }
    return tls;
  }

  /**
   * Accepts any certificate: only an answer from this very process counts, and no secret is sent.
   */
  private static final class OwnProcess implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
