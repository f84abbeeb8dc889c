package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.core.http.RequestOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * An update of eight replicas of the sample, from the start of {@code mesh deploy} to its exit,
 * while clients with keep-alive and without retries send requests. Floor: as many starts of {@code
 * java -jar}, one after the other.
 */
final class UpdateJob implements Job {

  private static final int CLIENTS = 32;
  private static final int PAUSE_MILLIS = 160;
  private static final int TIMEOUT_MILLIS = 30_000;

  @Override
  public String id() {
    return "J23";
  }

  @Override
  public String label() {
    return "update";
  }

  @Override
  public String title() {
    return "a rolling update under traffic";
  }

  @Override
  public void run(Run run) throws Exception {
    SampleHost.prepare(run);
    int replicas = run.size(1, 8);
    double floor = 0;
    for (int replica = 0; replica < replicas; replica++) {
      floor += SampleHost.plain(run).nanos() / Run.SECOND;
    }
    Vertx vertx = Vertx.vertx();
    try (SampleHost host = new SampleHost(run)) {
      host.create(replicas);
      Queue<Future<?>> sent = new ConcurrentLinkedQueue<>();
      List<Long> timers = new ArrayList<>();
      for (int number = 0; number < run.size(4, CLIENTS); number++) {
        HttpClient client = vertx.createHttpClient();
        long offset = 1L + number * PAUSE_MILLIS / CLIENTS;
        timers.add(
            vertx.setPeriodic(offset, PAUSE_MILLIS, tick -> sent.add(get(client, host.port()))));
      }
      double seconds = host.update() / Run.SECOND;
      timers.forEach(vertx::cancelTimer);
      List<Future<?>> requests = new ArrayList<>(sent);
      Future.join(requests).otherwiseEmpty().await();
      List<Throwable> failures =
          requests.stream().filter(Future::failed).map(Future::cause).toList();
      failures.stream().map(Throwable::toString).distinct().forEach(run::progress);
      run.figure(
          Figure.of(id(), "update of " + replicas + " replicas", seconds, "s", 1).over(floor));
      run.figure(
          Figure.of(id(), "failed", failures.size(), "requests", requests.size())
              .aimedAt(Goal.J23_FAILED.target()));
    } finally {
      vertx.close().await();
    }
  }

  private static Future<?> get(HttpClient client, int port) {
    return client
        .request(new RequestOptions().setHost("127.0.0.1").setPort(port).setTimeout(TIMEOUT_MILLIS))
        .compose(
            request ->
                request
                    .send()
                    .expecting(HttpResponseExpectation.SC_OK)
                    .compose(HttpClientResponse::body));
  }
}
