package dev.vertxmesh.proc.intercept;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.HookMaps;
import dev.vertxmesh.platform.Timers;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Another thread closes the context of a terminated instance while that sets a timer. */
class WaitsTest {

  private final Vertx vertx = Vertx.vertx();
  private final Gate gate = new Gate(false, Optional.empty());
  private final Promise<Long> due = Promise.promise();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void timerFailsIfItComesBetweenTheCloseAndItsHooks() {
    setTimer(hook -> gate.waits().onWaitAfterClose(Timers.of(hook).orElseThrow()));

    gate.waits().onClosed(List.of(), false);

    assertCancelled();
  }

  @Test
  void timerFailsIfTheHooksRunBeforeItIsScheduled() {
    setTimer(hook -> gate.waits().onClosed(List.of(hook), false));

    assertCancelled();
  }

  private void setTimer(Consumer<Closeable> beforeItIsScheduled) {
    gate.close();
    vertx
        .deployVerticle(
            (Context context) -> {
              HookMaps.observe(context, new OnAdded(beforeItIsScheduled));
              return Future.succeededFuture(
                  vertx.setTimer(Duration.ofHours(1).toMillis(), due::complete));
            })
        .await();
  }

  private void assertCancelled() {
    assertThat(
            due.future()
                .transform(done -> Future.succeededFuture(done.cause()))
                .toCompletionStage())
        .succeedsWithin(Duration.ofSeconds(10))
        .isInstanceOf(CancellationException.class);
  }

  private record OnAdded(Consumer<Closeable> listener) implements CloseHooks.Observer {

    @Override
    public void onAdded(Closeable hook) {
      listener.accept(hook);
    }

    @Override
    public void onRemoved(Closeable hook) {}

    @Override
    public void onClosing() {}

    @Override
    public void onClosed() {}
  }
}
