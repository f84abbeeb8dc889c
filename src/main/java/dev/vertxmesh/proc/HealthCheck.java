package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;

/** Polls a check of a verticle while its actor runs. Confined to the context of that verticle. */
public final class HealthCheck {

  private static final int FAILURES_IN_A_ROW = 3;

  private final Context context;
  private final Caller actor;
  private final Duration timeout;
  private final Supplier<? extends Future<?>> check;
  private final Handler<Throwable> onUnhealthy;
  private boolean polling;
  private int failures;

  public HealthCheck(
      Context verticleContext,
      Duration timeout,
      Supplier<? extends Future<?>> check,
      Handler<Throwable> onUnhealthy) {
    this.context = Contexts.unwrap(verticleContext);
    this.actor = Caller.of(context).orElse(null);
    if (actor == null) {
      throw new IllegalStateException(
          "a health check needs a verticle that a mesh has deployed, and that still runs");
    }
    this.timeout = timeout;
    this.check = check;
    this.onUnhealthy = onUnhealthy;
  }

  /** Starts the timer, which Vert.x cancels with the verticle. */
  public void start(Duration interval) {
    context.runOnContext(
        turn -> {
          if (actor.gate().isOpen()) {
            context.owner().setPeriodic(interval.toMillis(), tick -> ifRunning(this::poll));
          }
        });
  }

  /** A verticle that is starting or stopping may lack what its check needs. */
  private void ifRunning(Runnable task) {
    context.runOnContext(
        turn -> {
          if (actor.isRunning()) {
            task.run();
          }
        });
  }

  private void poll() {
    if (polling) {
      return;
    }
    polling = true;
    Future<?> outcome =
        Future.succeededFuture()
            .compose(
                begun -> Objects.requireNonNull(check.get(), "it has returned null").mapEmpty());
    Deadlines.within(context.owner(), timeout, "the check", outcome)
        .onComplete(done -> ifRunning(() -> count(done.cause())));
  }

  private void count(Throwable failure) {
    failures = failure == null ? 0 : failures + 1;
    polling = false;
    if (failures == FAILURES_IN_A_ROW) {
      onUnhealthy.handle(
          new IllegalStateException(
              "its health check has failed %s times in a row: %s"
                  .formatted(failures, ExceptionInfo.of(failure)),
              failure));
    }
  }
}
