package dev.vertxmesh.host.notification;

import dev.vertxmesh.runtime.Scheduler;
import io.netty.handler.codec.DateFormatter;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Date;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts messages in order, from a bounded queue and with bounded retries. Belongs to one context.
 *
 * <p>The URL is a secret. The client is the JDK's, because that of Vert.x would put it into metrics
 * and traces; and a failure is logged by its type alone, because its message may quote the URL.
 */
final class Webhook {

  static final int MAX_QUEUED = 100;
  static final int ATTEMPTS = 8;

  private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(5);
  private static final Logger LOG = LoggerFactory.getLogger(Webhook.class);

  private record Answer(int status, Duration retryAfter) {}

  private final URI url;
  private final Context context;
  private final Scheduler scheduler;
  private final Duration timeout;
  private final Duration firstRetry;
  private final Deque<JsonObject> queue = new ArrayDeque<>();

  /**
   * The client is created in the background, because it loads the trust store. Its threads are
   * daemons.
   */
  private final CompletableFuture<HttpClient> client;

  private long timer = Scheduler.NO_TIMER;
  private boolean sending;
  private boolean closed;

  /**
   * Creates a webhook with an empty queue.
   *
   * @param timeout the timeout of one attempt
   * @param firstRetry the delay before the first retry, which doubles with each further attempt
   */
  Webhook(
      URI url,
      Optional<InetSocketAddress> proxy,
      Context context,
      Duration timeout,
      Duration firstRetry) {
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER);
    proxy.map(ProxySelector::of).ifPresent(builder::proxy);
    this.client = CompletableFuture.supplyAsync(builder::build);
    this.url = url;
    this.context = context;
    this.scheduler = Scheduler.of(context.owner());
    this.timeout = timeout;
    this.firstRetry = firstRetry;
  }

  /** Queues a message. If the queue is full, its oldest one is dropped. */
  void post(JsonObject message) {
    if (queue.size() == MAX_QUEUED) {
      drop(queue.remove(), MAX_QUEUED + " newer notifications are queued");
    }
    queue.add(message);
    sendNext();
  }

  /** Stops sending, and abandons the undelivered messages. */
  void close() {
    closed = true;
    scheduler.cancel(timer);
    if (sending) {
      LOG.warn("{} notifications may be lost: this host is stopping", queue.size() + 1);
    }
  }

  private void sendNext() {
    if (!sending && !closed && !queue.isEmpty()) {
      sending = true;
      send(queue.remove(), 1);
    }
  }

  private void send(JsonObject message, int attempt) {
    CompletableFuture<Answer> answered =
        client
            .thenComposeAsync(
                http -> http.sendAsync(request(message), HttpResponse.BodyHandlers.ofInputStream()))
            .thenApply(Webhook::answer);
    Future.fromCompletionStage(answered, context)
        .onComplete(
            (answer, failure) -> {
              if (closed) {
                return;
              }
              int code = failure == null ? answer.status() : 0;
              boolean temporary = failure != null || code == 408 || code == 429 || code >= 500;
              if (temporary && attempt < ATTEMPTS) {
                Duration delay = firstRetry.multipliedBy(1L << (attempt - 1));
                if (failure == null && answer.retryAfter().compareTo(delay) > 0) {
                  delay = answer.retryAfter();
                }
                timer = scheduler.after(delay, () -> send(message, attempt + 1));
                return;
              }
              if (failure != null) {
                Throwable cause =
                    failure instanceof CompletionException ? failure.getCause() : failure;
                drop(message, "the last attempt failed with " + cause.getClass().getSimpleName());
              } else if (code / 100 != 2) {
                String redirect = code / 100 == 3 ? ", and redirects are not followed" : "";
                drop(message, "the webhook answered " + code + redirect);
              }
              sending = false;
              sendNext();
            });
  }

  private HttpRequest request(JsonObject message) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(url)
            .timeout(timeout)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(ChatPayload.of(url, message).encode()));
    if (url.getUserInfo() != null) {
      byte[] credentials = url.getUserInfo().getBytes(StandardCharsets.UTF_8);
      request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
    }
    return request.build();
  }

  /**
   * Reads the status and Retry-After. The body is discarded, because the timeout does not cover it.
   */
  private static Answer answer(HttpResponse<InputStream> response) {
    try {
      response.body().close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return new Answer(response.statusCode(), retryAfter(response.headers()));
  }

  /**
   * Parses Retry-After as seconds or a date. A date is relative to the response's Date header, so
   * the local clock does not matter. The delay is capped so that later messages are not held up.
   */
  static Duration retryAfter(HttpHeaders headers) {
    String header = headers.firstValue("Retry-After").orElse("0");
    Optional<Long> sent = headers.firstValue("Date").flatMap(Webhook::epochMillis);
    long millis =
        header.matches("\\d+(\\.\\d+)?")
            ? Math.round(Double.parseDouble(header) * 1000)
            : sent.flatMap(from -> epochMillis(header).map(until -> until - from)).orElse(0L);
    return Duration.ofMillis(Math.max(0, Math.min(millis, MAX_RETRY_DELAY.toMillis())));
  }

  private static Optional<Long> epochMillis(String date) {
    return Optional.ofNullable(DateFormatter.parseHttpDate(date))
        .map(Date::toInstant)
        .map(Instant::toEpochMilli);
  }

  private static void drop(JsonObject message, String reason) {
    LOG.warn(
        "The notification '{}' was not delivered: {}. Check mesh.host.webhook.",
        message.getString("event"),
        reason);
  }
}
