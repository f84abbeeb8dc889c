package ledger;

import dev.vertxmesh.Mesh;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.core.http.PoolOptions;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Calls the clients of a {@link Broker} through an outage: typed, plainly and over HTTP. */
final class Callers {

  private static final int PORT = 8081;
  private static final int CALLS_PER_SECOND = 500;
  private static final int TICKS_PER_SECOND = 10;

  private final Vertx vertx;
  private final Function<String, Broker.Device> devices;
  private final HttpClient client;
  private final AtomicInteger next = new AtomicInteger();
  private volatile long timer = -1;

  /** Blocks until its HTTP server listens. */
  Callers(Mesh mesh, Function<String, Broker.Device> devices) {
    this.vertx = mesh.vertx();
    this.devices = devices;
    this.client = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(100));
    vertx
        .createHttpServer()
        .requestHandler(
            request ->
                devices
                    .apply(request.path().substring(1))
                    .poll()
                    .onComplete(
                        done -> request.response().setStatusCode(done.failed() ? 503 : 200).end()))
        .listen(PORT, "127.0.0.1")
        .await();
  }

  /** As one of so many JVMs, gives each of its share of the clients a call, and keeps calling. */
  void start(int clients, int jvm, int jvms) {
    IntStream.range(0, clients).filter(index -> index % jvms == jvm).forEach(this::typed);
    next.set(jvm * clients / jvms);
    timer =
        vertx.setPeriodic(
            1_000 / TICKS_PER_SECOND,
            tick -> {
              for (int call = 2; call < CALLS_PER_SECOND / TICKS_PER_SECOND / jvms; call++) {
                typed(next.incrementAndGet() % clients);
              }
              int index = next.get() % clients;
              plain(index - index % Broker.SAMPLE);
              http(index);
            });
  }

  void stop() {
    vertx.cancelTimer(timer);
  }

  /** Succeeds if all clients answer, in each way. */
  Future<?> callAll(int clients) {
    return Future.all(
        IntStream.range(0, clients)
            .mapToObj(
                index ->
                    index % Broker.SAMPLE == 0
                        ? Future.all(typed(index), plain(index), http(index))
                        : typed(index))
            .toList());
  }

  private Future<?> typed(int index) {
    return devices.apply(Broker.nameOf(index)).poll();
  }

  private Future<?> plain(int index) {
    return vertx.eventBus().request(Broker.addressOf(Broker.nameOf(index)), "poll");
  }

  private Future<?> http(int index) {
    return client
        .request(HttpMethod.GET, PORT, "127.0.0.1", "/" + Broker.nameOf(index))
        .compose(
            request ->
                request
                    .send()
                    .expecting(HttpResponseExpectation.SC_OK)
                    .compose(HttpClientResponse::body));
  }
}
