package dev.vertxmesh.runtime;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("every wait has a deadline")
class DeadlinesTest {

  private static final Duration LONG = Duration.ofMinutes(1);

  private final Vertx vertx = Vertx.vertx();

  @Test
  @DisplayName("A continuation completes even if it closes the Vertx instance")
  void closing() throws Exception {
    Future<String> done = vertx.executeBlocking(() -> "done");
    await(done);

    await(Deadlines.within(vertx, LONG, "what is done", done).transform(over -> vertx.close()));
  }

  private static void await(Future<?> future) throws Exception {
    future.toCompletionStage().toCompletableFuture().get(60, SECONDS);
  }
}
