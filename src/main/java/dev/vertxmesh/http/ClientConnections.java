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

  /** Longer than clients of Vert.x keep a connection that they do not use. */
  private static final Duration REST = Duration.ofSeconds(75);

  /** Who sends so much within the time of a request may go on. */
  private static final long PROGRESS = 64 * 1024;

  private final int max;
  private final Duration requestTimeout;
  private final Map<HttpConnection, Client> clients = new HashMap<>();

  /** The last request of a connection, null before the first one, and since when it is waited. */
  private static final class Client {
    private HttpServerRequest last;
    private long since;
    private long arrived;

    Client(long since) {
      this.since = since;
    }

    boolean isServed() {
      return last != null && last.isEnded() && !last.response().ended();
    }

    /** Whether it owes the rest of a request, and does not just rest between two. */
    boolean owes() {
      return last == null || !last.isEnded();
    }

    /** Whether much of a long request has arrived since this was asked last. */
    boolean goesOn() {
      long before = arrived;
      arrived = last == null ? 0 : last.bytesRead();
      return arrived - before >= PROGRESS;
    }
  }

  /**
   * No connections yet.
   *
   * @param requestTimeout how long a request may take to arrive
   */
  ClientConnections(int max, Duration requestTimeout) {
    this.max = max;
    this.requestTimeout = requestTimeout;
  }

  /** If there are too many, the one that has waited longest makes room, unless all are served. */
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

  void asked(HttpServerRequest request, long now) {
    Client client = clients.get(request.connection());
    if (client != null) {
      client.last = request;
      client.since = now;
    }
  }

  /** Closes those that have waited for too long; {@code now} is in nanoseconds. */
  void check(long now) {
    for (Map.Entry<HttpConnection, Client> each : List.copyOf(clients.entrySet())) {
      Client client = each.getValue();
      Duration limit = client.owes() ? requestTimeout : REST;
      if (client.isServed() || client.goesOn()) {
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
