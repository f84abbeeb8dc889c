package dev.vertxmesh.cli;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Callers that keep requesting a port, by default of loopback, with keep-alive and without retries.
 *
 * <p>Each has its own connection, and pauses for 20 ms after an answer. A shared pool would keep
 * idle connections, which HTTP/1.1 cannot close without the risk that a request crosses the close.
 * {@code ReplicaContract} tests those.
 */
final class HttpLoad implements AutoCloseable {

  private static final String LOOPBACK = "127.0.0.1";
  private static final int CALLERS = 2;
  private static final long TIMEOUT_MILLIS = 30_000;

  private final Vertx vertx = Vertx.vertx();
  private final Set<String> answers = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  HttpLoad(int port) {
    this(port, "/");
  }

  HttpLoad(int port, String path) {
    this(LOOPBACK, port, path);
  }

  HttpLoad(String host, int port, String path) {
    RequestOptions request = request(host, port, path);
    for (int caller = 0; caller < CALLERS; caller++) {
      vertx.runOnContext(begun -> keepCalling(vertx.createHttpClient(), request));
    }
  }

  private void keepCalling(HttpClientAgent client, RequestOptions request) {
    if (closed) {
      return;
    }
    get(client, request)
        .onSuccess(answers::add)
        .onSuccess(answer -> vertx.setTimer(20, later -> keepCalling(client, request)));
  }

  static String once(int port, String path) {
    return once(LOOPBACK, port, path);
  }

  /** The answer on a new connection. */
  static String once(String host, int port, String path) {
    Vertx own = Vertx.vertx();
    HttpClientAgent fresh = own.createHttpClient();
    try {
      return get(fresh, request(host, port, path)).eventually(fresh::close).await();
    } finally {
      own.close().await();
    }
  }

  /** The different answers so far, each as its status and body, or as its failure. */
  Set<String> answers() {
    return Set.copyOf(answers);
  }

  private static RequestOptions request(String host, int port, String path) {
    return new RequestOptions()
        .setMethod(HttpMethod.GET)
        .setHost(host)
        .setPort(port)
        .setURI(path)
        .setTimeout(TIMEOUT_MILLIS);
  }

  private static Future<String> get(HttpClientAgent client, RequestOptions options) {
    return client
        .request(options)
        .compose(
            request ->
                request
                    .send()
                    .compose(
                        response ->
                            response.body().map(body -> response.statusCode() + " " + body)))
        .otherwise(Throwable::toString);
  }

  @Override
  public void close() {
    closed = true;
    vertx.close().await();
  }
}
