package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.zip.Deflater;

/** Requests the application's own metrics from its actors. Confined to the agent's context. */
final class Scraper {

  private static final int OK = 200;
  private static final int PIECE_BYTES = 4096;

  private final Vertx vertx;
  private final ProbeUrl url;
  private final Prober prober;

  /**
   * The server that first answered a scrape. No other is asked afterwards, because it may have
   * different counters.
   */
  private Optional<TrackedServer> source = Optional.empty();

  Scraper(Vertx vertx, ProbeUrl url) {
    this.vertx = vertx;
    this.url = url;
    this.prober = new Prober(vertx, url);
  }

  /** Requests the metrics. Of the servers that share a port, only the first is asked. */
  Future<ApplicationMetrics> scrape(List<TrackedServer> servers) {
    Map<Integer, TrackedServer> byPort = new TreeMap<>();
    source.filter(servers::contains).map(List::of).orElse(servers).stream()
        .filter(prober::reaches)
        .forEach(server -> byPort.putIfAbsent(server.port(), server));
    return firstAnswer(byPort.values().iterator(), new ArrayList<>());
  }

  void close() {
    prober.close();
  }

  private Future<ApplicationMetrics> firstAnswer(
      Iterator<TrackedServer> servers, List<String> problems) {
    if (!servers.hasNext()) {
      return Future.succeededFuture(ApplicationMetrics.failed(url, problems));
    }
    TrackedServer server = servers.next();
    Future<HttpClientRequest> request = prober.request(server);
    return Deadlines.within(
            vertx, ApplicationMetrics.TIMEOUT, "the response", request.compose(Scraper::send))
        .onSuccess(metrics -> source = Optional.of(server))
        .recover(
            failure -> {
              request.onSuccess(open -> open.connection().close());
              problems.add("port " + server.port() + ": " + failure.getMessage());
              return firstAnswer(servers, problems);
            });
  }

  private static Future<ApplicationMetrics> send(HttpClientRequest request) {
    return request
        .putHeader(HttpHeaders.ACCEPT, ApplicationMetrics.ACCEPT)
        .send()
        .compose(Scraper::read);
  }

  /** Compresses the body as it arrives, because the application's heap may have no room for it. */
  private static Future<ApplicationMetrics> read(HttpClientResponse response) {
    Promise<Void> whole = Promise.promise();
    if (response.statusCode() != OK) {
      whole.fail("status " + response.statusCode());
    }
    Buffer body = Buffer.buffer();
    Deflater deflater = new Deflater(Deflater.BEST_SPEED);
    response
        .exceptionHandler(whole::tryFail)
        .endHandler(whole::tryComplete)
        .handler(
            part -> {
              if (whole.future().isComplete()) {
                return;
              }
              deflater.setInput(part.getBytes());
              deflate(deflater, body, deflater::needsInput);
              if (deflater.getBytesRead() > ApplicationMetrics.MAX_BYTES) {
                whole.tryFail(
                    "the response has more than " + ApplicationMetrics.MAX_BYTES + " bytes");
              }
            });
    String type = Objects.requireNonNullElse(response.getHeader(HttpHeaders.CONTENT_TYPE), "");
    return whole
        .future()
        .map(
            end -> {
              deflater.finish();
              deflate(deflater, body, deflater::finished);
              return ApplicationMetrics.ofDeflated(type, body.getBytes());
            })
        .andThen(result -> deflater.end());
  }

  private static void deflate(Deflater deflater, Buffer output, BooleanSupplier done) {
    byte[] piece = new byte[PIECE_BYTES];
    while (!done.getAsBoolean()) {
      output.appendBytes(piece, 0, deflater.deflate(piece));
    }
  }
}
