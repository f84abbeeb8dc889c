package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class AwaitTest {

  private final Await await = new Await(Console.ofProcess());

  @Test
  void theJvmExitsAtItsLimitIfTheCommandHangs() {
    assertThat(await.awaitExitCode(Duration.ofSeconds(1))).isEqualTo(ExitCode.FAILED.number());
  }

  @Test
  void cleanupWithALongerTimeoutDelaysTheExit() {
    await.finish("stopping", () -> Duration.ofMinutes(5), Future.succeededFuture());
    CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS).execute(() -> await.finished(0));

    assertThat(await.awaitExitCode(Duration.ofSeconds(1))).isZero();
  }
}
