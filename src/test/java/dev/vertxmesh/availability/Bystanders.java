package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Callers that keep sending good requests to an {@link Echo}, and note each one that fails. */
final class Bystanders implements AutoCloseable {

  private final List<Thread> threads = new ArrayList<>();
  private final List<EchoClient> connections = new ArrayList<>();
  private final Map<Thread, Integer> latestInstance = new ConcurrentHashMap<>();
  private final Queue<String> losses = new ConcurrentLinkedQueue<>();
  private volatile boolean closed;

  /** Sends each body on the event bus, on new connections, and on two that are kept alive. */
  Bystanders(Vertx vertx, Echo echo, String... bodies) throws IOException {
    for (String body : bodies) {
      add("event bus", () -> vertx.eventBus().<String>request(echo.name, body).await().body());
      add("new connection", () -> EchoClient.postOnce(echo.httpPort, body));
      for (int n = 0; n < 2; n++) {
        EchoClient client = new EchoClient(echo.httpPort);
        connections.add(client);
        add("kept alive", () -> client.post(body));
      }
    }
  }

  /** Creates a group without callers. */
  Bystanders() {}

  /** Adds a caller, whose call returns the number of the instance that has answered. */
  void add(String kind, Callable<String> call) {
    Thread thread = new Thread(() -> repeat(kind, call), "bystander");
    threads.add(thread);
    thread.start();
  }

  private void repeat(String kind, Callable<String> call) {
    try {
      while (!closed) {
        latestInstance.merge(Thread.currentThread(), Integer.parseInt(call.call()), Math::max);
        Thread.sleep(1);
      }
    } catch (Exception lost) {
      losses.add(kind + ": " + lost);
    }
  }

  /** Waits until each caller has a further answer, from this instance or a later one. */
  void awaitAnswersFrom(int instance) {
    latestInstance.clear();
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(
            () ->
                !losses.isEmpty()
                    || threads.stream()
                        .allMatch(one -> latestInstance.getOrDefault(one, 0) >= instance));
    assertThat(losses).isEmpty();
  }

  /** Stops the callers, and asserts that they have lost nothing. */
  @Override
  public void close() throws IOException {
    closed = true;
    await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    for (EchoClient connection : connections) {
      connection.close();
    }
    assertThat(losses).isEmpty();
  }
}
