package dev.vertxmesh.runtime;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Runs a few tasks at a time, so that the work for hundreds of meshes neither fills the heap nor
 * makes its own requests time out. Tasks are submitted on one context, and may complete on any.
 */
public final class Pacer {
  /** How many tasks run at a time, unless they are slow. */
  private static final int BATCH = 16;

  /** Another batch begins if no task completes within this time. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private final Scheduler scheduler;
  private final int batch;
  private final Duration patience;

  private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
  private final Set<Promise<?>> running = ConcurrentHashMap.newKeySet();
  private long timer = Scheduler.NO_TIMER;

  public Pacer(Scheduler scheduler) {
    this(scheduler, BATCH, PATIENCE);
  }

  /** Runs {@code batch} tasks at a time, and more if none completes within {@code patience}. */
  public Pacer(Scheduler scheduler, int batch, Duration patience) {
    this.batch = batch;
    this.patience = patience;
    this.scheduler = scheduler;
  }

  /** Runs {@code task} now or in its turn, and returns its result. */
  public <T> Future<T> run(Supplier<Future<T>> task) {
    Promise<T> result = Promise.promise();
    waiting.add(() -> begin(task, result));
    advance();
    return result.future();
  }

  /** Begins all waiting tasks at once. */
  public void flush() {
    while (!waiting.isEmpty()) {
      beginBatch();
    }
  }

  private void beginBatch() {
    running.clear();
    advance();
  }

  private <T> void begin(Supplier<Future<T>> task, Promise<T> result) {
    Executor context = scheduler.currentExecutor();
    running.add(result);
    Future.succeededFuture()
        .compose(begun -> task.get())
        .onComplete(
            done -> {
              running.remove(result);
              if (!waiting.isEmpty()) {
                context.execute(this::advance);
              }
              result.handle(done);
            });
  }

  private void advance() {
    while (running.size() < batch && !waiting.isEmpty()) {
      scheduler.cancel(timer);
      timer = Scheduler.NO_TIMER;
      waiting.remove().run();
    }
    if (!waiting.isEmpty() && timer == Scheduler.NO_TIMER) {
      timer = scheduler.after(patience, this::beginBatch);
    }
  }
}
