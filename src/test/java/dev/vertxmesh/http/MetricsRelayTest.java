package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.ApplicationMetrics.Target;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetricsRelayTest {

  private static final String PATH = "/metrics/replicas/shop-1";

  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicInteger scrapes = new AtomicInteger();
  private final Promise<ApplicationMetrics> answer = Promise.promise();
  private final MetricsRelay relay =
      new MetricsRelay(
          () -> {
            requests.incrementAndGet();
            return Future.succeededFuture(List.of(new Target("shop-1", "shop", 1, "alpha", "7")));
          },
          target -> {
            scrapes.incrementAndGet();
            return answer.future();
          });

  @AutoClose private final ApiFixture api = new ApiFixture(false, 2, relay::mount);

  @Test
  void listsEachReplicaAtTheAddressThatTheClientUsed() {
    String expected =
        """
        [{"targets": ["127.0.0.1:%s"], "labels": {"__metrics_path__": "%s", "instance": "shop-1",
          "service": "shop", "replica": "1", "host": "alpha", "version": "7"}}]
        """
            .formatted(api.port(), PATH);
    assertThat(api.get("/metrics/targets").body().toJsonArray()).isEqualTo(new JsonArray(expected));
  }

  @ParameterizedTest
  @CsvSource({
    "text/html, text/plain;",
    "application/openmetrics-text, application/openmetrics-text;"
  })
  void servesOnlyMetricsContentTypes(String given, String served) {
    answer.complete(ApplicationMetrics.of(given, "up 1\n"));
    ApiFixture.Answer relayed = api.get(PATH);
    assertThat(relayed.headers().get("Content-Type")).startsWith(served);
    assertThat(relayed.body()).hasToString("up 1\n");
  }

  @Test
  void reachesNothingButAListedReplica() {
    assertThat(api.get("/metrics/replicas/mail-0").status()).isEqualTo(404);
    assertThat(api.get(PATH + "/env").status()).isEqualTo(404);
    assertThat(scrapes).hasValue(0);
  }

  @Test
  void saysWhyAScrapeFailed() {
    answer.complete(ApplicationMetrics.failed("port 8080: status 404"));
    ApiFixture.Answer failed = api.get(PATH);
    assertThat(failed.status()).isEqualTo(503);
    assertThat(failed.error().getString("message")).contains("shop-1", "port 8080: status 404");
  }

  @Test
  void onlyConcurrentRequestsShareAScrape() {
    List<Future<Integer>> statuses =
        Stream.generate(() -> api.client().request(api.options(HttpMethod.GET, PATH)))
            .limit(3)
            .map(
                request ->
                    request.compose(HttpClientRequest::send).map(HttpClientResponse::statusCode))
            .toList();
    await().atMost(Duration.ofMinutes(1)).until(() -> requests.get() == 3);
    api.onServer(() -> answer.complete(ApplicationMetrics.of("", "up 1\n")));

    assertThat(statuses.stream().map(ApiFixture::await)).containsOnly(200);
    assertThat(scrapes).hasValue(1);
    api.get(PATH);
    assertThat(scrapes).hasValue(2);
  }
}
