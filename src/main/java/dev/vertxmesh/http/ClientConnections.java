package dev.vertxmesh.http;

import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connections of one server: their number is bounded, and idle ones are closed. */
final class ClientConnections {

  private static final Logger LOG = LoggerFactory.getLogger(ClientConnections.class);

  /** Exceeds the keep-alive timeout of Vert.x clients. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(75);

  /** A client that sends this many bytes per request timeout may keep sending. */
  private static final long MIN_PROGRESS_BYTES = 64 * 1024;

  private final int max;
  private final Duration requestTimeout;
  private final Map<HttpConnection, Client> clients = new HashMap<>();

  /** The last request of a connection (null before the first), and when the current wait began. */
  private static final class Client {
    private HttpServerRequest last;
    private long since;
    private long receivedBytes;

    Client(long since) {
      this.since = since;
    }

    boolean isServed() {
      return last != null && last.isEnded() && !last.response().ended();
    }

    /** Whether the server is waiting for request data, rather than idle between requests. */
    boolean isRequestIncomplete() {
      return last == null || !last.isEnded();
    }

    /** Whether a long request has made enough progress since the last check. */
    boolean hasProgressed() {
      long before = receivedBytes;
      receivedBytes = last == null ? 0 : last.bytesRead();
      return receivedBytes - before >= MIN_PROGRESS_BYTES;
    }
  }

  /**
   * Creates an empty set of connections.
   *
   * @param requestTimeout how long a request may take to arrive
   */
  ClientConnections(int max, Duration requestTimeout) {
    this.max = max;
    this.requestTimeout = requestTimeout;
  }

  /**
   * Adds a connection. At the limit, closes the one that has waited longest, unless all are being
   * served.
   */
  void opened(HttpConnection connection, long now) {
    if (clients.size() >= max) {
      HttpConnection idlest =
          clients.entrySet().stream()
              .filter(each -> !each.getValue().isServed())
              .max(Comparator.comparingLong(each -> now - each.getValue().since))
              .map(Map.Entry::getKey)
              .orElse(connection);
      LOG.warn("{} is disconnected: there are {} connections", idlest.remoteAddress(), max);
      clients.remove(idlest);
      close(idlest);
      if (idlest.equals(connection)) {
        return;
      }
    }
    clients.put(connection, new Client(now));
    connection.closeHandler(gone -> clients.remove(connection));
  }

  void onRequest(HttpServerRequest request, long now) {
    Client client = clients.get(request.connection());
    if (client != null) {
      client.last = request;
      client.since = now;
    }
  }

  /** Closes connections that have timed out; {@code now} is in nanoseconds. */
  void check(long now) {
    for (Map.Entry<HttpConnection, Client> each : List.copyOf(clients.entrySet())) {
      Client client = each.getValue();
      Duration limit = client.isRequestIncomplete() ? requestTimeout : IDLE_TIMEOUT;
      if (client.isServed() || client.hasProgressed()) {
        client.since = now;
      } else if (now - client.since > limit.toNanos()) {
        LOG.debug("{} sent no complete request within {}", each.getKey().remoteAddress(), limit);
        close(each.getKey());
      }
    }
  }

  private static void close(HttpConnection connection) {
    connection.close().onFailure(gone -> LOG.debug("cannot close a connection", gone));
  }
}
