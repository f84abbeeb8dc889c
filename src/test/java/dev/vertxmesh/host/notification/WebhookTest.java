package dev.vertxmesh.host.notification;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.protocol.LogLines;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class WebhookTest {

  private static final Duration NEVER = Duration.ofHours(1);

  private final Vertx vertx = Vertx.vertx();
  private final Context context = vertx.getOrCreateContext();
  private final MockEndpoint endpoint = new MockEndpoint();
  private final LogLines log = LogLines.of(Webhook.class);
  private Webhook webhook = webhook(endpoint.url(), NEVER);

  @AfterEach
  void close() {
    vertx.close().await();
    endpoint.close();
    log.close();
    assertThat(log.lines())
        .noneMatch(line -> line.contains(MockEndpoint.SECRET) || line.contains("127.0.0.1"));
  }

  @Test
  void postsJsonWithTheCredentialsOfItsUrl() {
    CompletableFuture<List<String>> seen = new CompletableFuture<>();
    endpoint.answer(
        request ->
            seen.complete(
                List.of(
                    request.method() + " " + request.uri(),
                    request.getHeader("Content-Type"),
                    request.getHeader("Authorization"))));
    webhook =
        webhook(URI.create(endpoint.url().toString().replace("//", "//me:pw@") + "?a=1"), NEVER);
    post("größe");
    assertThat(seen)
        .succeedsWithin(Duration.ofMinutes(1))
        .isEqualTo(
            List.of(
                "POST /hooks/" + MockEndpoint.SECRET + "?a=1",
                "application/json",
                "Basic bWU6cHc="));
    awaitEvents(List.of("größe"));
  }

  @Test
  void retriesTemporaryFailuresInOrder() {
    Queue<Integer> statuses = new ArrayDeque<>(List.of(503, 429, 204, 200));
    endpoint.answer(request -> request.response().setStatusCode(statuses.remove()).end());
    post("first", "second");
    awaitEvents(List.of("first", "first", "first", "second"));
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void waitsAsLongAsTheEndpointAsks() {
    endpoint.answer(
        request ->
            request
                .response()
                .setStatusCode(endpoint.messages().size() == 1 ? 429 : 200)
                .putHeader("Retry-After", "1")
                .end());
    long begun = System.nanoTime();

    post("first");

    awaitEvents(List.of("first", "first"));
    assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThan(Duration.ofSeconds(1));
  }

  @ParameterizedTest
  @CsvSource({
    "2, '', PT2S",
    "0.5, '', PT0.5S",
    "86400, '', PT5M",
    "soon, '', PT0S",
    "'Thu, 01 Jan 1970 00:01:00 GMT', '', PT0S",
    "'Thu Jan  1 00:01:00 1970', 'Thu, 01 Jan 1970 00:00:00 GMT', PT1M",
    "'Fri, 02 Jan 1970 00:00:00 GMT', 'Thu, 01 Jan 1970 00:00:00 GMT', PT5M",
    "'Thu, 01 Jan 1970 00:01:00 GMT', 'Thu, 01 Jan 1970 00:00:50 GMT', PT10S",
    "'Thu, 01 Jan 1970 00:01:00 GMT', 'Thu, 01 Jan 1970 00:02:00 GMT', PT0S"
  })
  void readsRetryAfter(String header, String date, Duration expected) {
    HttpHeaders headers =
        HttpHeaders.of(
            Map.of("Retry-After", List.of(header), "Date", List.of(date)), (name, value) -> true);
    assertThat(Webhook.retryAfter(headers)).isEqualTo(expected);
  }

  @Test
  void asksItsProxyForATunnel() {
    CompletableFuture<String> seen = new CompletableFuture<>();
    int port =
        vertx
            .createHttpServer()
            .requestHandler(request -> seen.complete(request.method() + " " + request.uri()))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    String target = endpoint.url().getAuthority();
    InetSocketAddress proxy = InetSocketAddress.createUnresolved("127.0.0.1", port);
    webhook =
        new Webhook(URI.create("https://" + target), Optional.of(proxy), context, NEVER, NEVER);

    post("first");

    assertThat(seen).succeedsWithin(Duration.ofMinutes(1)).isEqualTo("CONNECT " + target);
    onContext(webhook::close);
  }

  @Test
  void givesUpAfterItsAttempts() {
    endpoint.answer(request -> request.response().setStatusCode(500).end());
    post("first", "second");
    await().until(() -> log.lines().size() == 2);
    List<String> expected = new ArrayList<>(Collections.nCopies(Webhook.ATTEMPTS, "first"));
    expected.addAll(Collections.nCopies(Webhook.ATTEMPTS, "second"));
    awaitEvents(expected);
    assertThat(log.lines()).allMatch(line -> line.contains("answered 500"));
  }

  @Test
  void neitherFollowsNorRetriesARedirect() {
    try (MockEndpoint elsewhere = new MockEndpoint()) {
      endpoint.answer(
          request ->
              request
                  .response()
                  .setStatusCode(307)
                  .putHeader("Location", elsewhere.url().toString())
                  .end());
      post("first");
      await().until(() -> !log.lines().isEmpty());
      assertThat(log.lines()).singleElement().asString().contains("307", "not followed");
      assertThat(endpoint.messages()).hasSize(1);
      assertThat(elsewhere.messages()).isEmpty();
    }
  }

  @Test
  void anEndpointThatNeverAnswersTimesOut() {
    endpoint.answer(request -> {});
    webhook = webhook(endpoint.url(), Duration.ofMillis(20));
    post("first");
    await().until(() -> !log.lines().isEmpty());
    assertThat(log.lines()).singleElement().asString().contains("'first'", "TimeoutException");
  }

  @Test
  void droppedConnectionIsLoggedWithOnlyTheExceptionType() {
    endpoint.answer(request -> request.connection().close());
    post("first");
    await().until(() -> !log.lines().isEmpty());
    assertThat(log.lines())
        .singleElement()
        .asString()
        .containsPattern("failed with \\w+Exception\\.");
  }

  @Test
  void endlessResponseDoesNotBlockLaterMessages() {
    endpoint.answer(request -> request.response().setChunked(true).write("o"));
    post("first", "second");
    awaitEvents(List.of("first", "second"));
  }

  @Test
  void fullQueueDropsItsOldestMessage() {
    CompletableFuture<HttpServerRequest> held = new CompletableFuture<>();
    endpoint.answer(held::complete);
    List<String> events =
        IntStream.rangeClosed(0, Webhook.MAX_QUEUED + 2).mapToObj(n -> "e" + n).toList();
    post(events.toArray(String[]::new));
    await().until(held::isDone);
    endpoint.answer(request -> request.response().end());
    held.join().response().end();

    awaitEvents(events.stream().filter(event -> !List.of("e1", "e2").contains(event)).toList());
    assertThat(log.lines()).hasSize(2);
  }

  @Test
  void closingDoesNotWaitForTheEndpoint() {
    endpoint.answer(request -> {});
    post("first", "second");
    awaitEvents(List.of("first"));
    onContext(webhook::close);
    assertThat(vertx.close().toCompletionStage()).succeedsWithin(Duration.ofMinutes(1));
    assertThat(log.lines()).singleElement().asString().contains("2 notifications may be lost");
  }

  private Webhook webhook(URI url, Duration timeout) {
    return new Webhook(url, Optional.empty(), context, timeout, Duration.ofMillis(1));
  }

  private void post(String... events) {
    onContext(() -> List.of(events).forEach(event -> webhook.post(JsonObject.of("event", event))));
  }

  private void onContext(Runnable task) {
    CompletableFuture.runAsync(task, queued -> context.runOnContext(turn -> queued.run())).join();
  }

  private void awaitEvents(List<String> events) {
    await()
        .untilAsserted(
            () ->
                assertThat(endpoint.messages())
                    .map(message -> message.getString("event"))
                    .isEqualTo(events));
  }
}
