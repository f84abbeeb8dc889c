package dev.vertxmesh.arbiter;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The event loop of one session. It belongs to a Vert.x of its own, so it runs while the
 * application's event loops are blocked, and while the application's Vert.x closes its clients.
 */
final class SessionThread {

  static final Duration DEADLINE = Duration.ofSeconds(4);

  private static final String CLOSED = "the session of the arbiter is closed";

  private final Duration deadline;
  private final CompletableFuture<Context> context;
  private final Set<Promise<?>> pending = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /**
   * Starts the thread in the background.
   *
   * @param classPathFiles whether files may be on the class path, for which Vert.x needs a writable
   *     temporary directory
   */
  SessionThread(Duration deadline, boolean classPathFiles) {
    this.deadline = deadline;
    VertxOptions options =
        new VertxOptions()
            .setEventLoopPoolSize(1)
            .setWorkerPoolSize(1)
            .setInternalBlockingPoolSize(1)
            .setUseDaemonThread(true)
            // Loading a driver can take seconds, and delays nothing of the application.
            .setMaxEventLoopExecuteTime(Duration.ofMinutes(1).toNanos());
    options.getFileSystemOptions().setClassPathResolvingEnabled(classPathFiles);
    // Creating a Vert.x blocks, and logs a warning on a thread of another one.
    context =
        CompletableFuture.supplyAsync(
            () -> start(options), task -> new Thread(task, "mesh-arbiter-start").start());
  }

  private static Context start(VertxOptions options) {
    Context started = Vertx.vertx(options).getOrCreateContext();
    started.runOnContext(first -> Thread.currentThread().setName("mesh-arbiter"));
    return started;
  }

  /** Runs an operation on this thread. The result has no context, so it outlives the thread. */
  <T> Future<T> call(Function<Vertx, Future<T>> operation) {
    Promise<T> result = Promise.promise();
    pending.add(result);
    result.future().onComplete(done -> pending.remove(result));
    if (closed) {
      result.tryFail(CLOSED);
    } else {
      Future.fromCompletionStage(
              context.thenAccept(
                  own -> own.runOnContext(now -> run(own.owner(), operation, result))))
          .onFailure(result::tryFail);
    }
    return result.future();
  }

  private static <T> void run(
      Vertx vertx, Function<Vertx, Future<T>> operation, Promise<T> result) {
    if (!result.future().isComplete()) {
      Future.succeededFuture(vertx)
          .compose(operation)
          .onComplete(result::tryComplete, result::tryFail);
    }
  }

  /** Fails the result at the deadline, on this thread. Call it on this thread. */
  <T> Future<T> withDeadline(Vertx vertx, Future<T> answer) {
    Promise<T> result = Promise.promise();
    long millis = deadline.toMillis();
    long timer =
        vertx.setTimer(
            millis,
            late -> result.tryFail(new TimeoutException("no answer within " + millis + " ms")));
    answer
        .andThen(done -> vertx.cancelTimer(timer))
        .onComplete(result::tryComplete, result::tryFail);
    return result.future();
  }

  boolean isClosed() {
    return closed;
  }

  /** Fails the calls in progress, and closes all clients. It does not wait beyond the deadline. */
  Future<Void> close() {
    closed = true;
    pending.forEach(call -> call.tryFail(CLOSED));
    return Future.fromCompletionStage(
        context
            .thenCompose(own -> own.owner().close().toCompletionStage())
            .completeOnTimeout(null, deadline.toMillis(), MILLISECONDS));
  }
}
