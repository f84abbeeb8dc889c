package dev.vertxmesh.arbiter;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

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
  private CompletableFuture<Void> undeployments = CompletableFuture.completedFuture(null);
  private volatile boolean closed;

  /**
   * Starts the thread in the background.
   *
   * @param classPathFiles whether files may be on the class path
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
    // Creating a Vert.x blocks, and logs a warning on a thread of another one.
    context =
        CompletableFuture.supplyAsync(
            () -> start(options, classPathFiles),
            task -> new Thread(task, "mesh-arbiter-start").start());
  }

  private static Context start(VertxOptions options, boolean classPathFiles) {
    FileSystemOptions files = options.getFileSystemOptions();
    files.setClassPathResolvingEnabled(classPathFiles && canCreate(files.getFileCacheDir()));
    Context started = Vertx.vertx(options).getOrCreateContext();
    started.runOnContext(first -> Thread.currentThread().setName("mesh-arbiter"));
    return started;
  }

  /** Vert.x copies files from the class path to a directory, and needs that to start. */
  private static boolean canCreate(String directory) {
    return Stream.iterate(Path.of(directory).toAbsolutePath(), Objects::nonNull, Path::getParent)
        .filter(Files::exists)
        .limit(1)
        .anyMatch(Files::isWritable);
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

  /** Fails the result after that many deadlines, on this thread. Call it on this thread. */
  <T> Future<T> withinDeadlines(int count, Vertx vertx, Future<T> answer) {
    Promise<T> result = Promise.promise();
    long millis = count * deadline.toMillis();
    long timer =
        vertx.setTimer(
            millis,
            late -> result.tryFail(new TimeoutException("no answer within " + millis + " ms")));
    answer
        .andThen(done -> vertx.cancelTimer(timer))
        .onComplete(result::tryComplete, result::tryFail);
    return result.future();
  }

  /** Undeploys a verticle. A closing Vert.x would log an error if it found that in progress. */
  synchronized void undeploy(Vertx vertx, String deployment) {
    if (!closed) {
      Future<Void> undeployed = vertx.undeploy(deployment).otherwiseEmpty();
      undeployments = undeployments.thenCompose(earlier -> undeployed.toCompletionStage());
    }
  }

  boolean isClosed() {
    return closed;
  }

  /** Fails the calls in progress, and closes all clients. It does not wait beyond the deadline. */
  Future<Void> close() {
    CompletableFuture<Void> undeployed;
    synchronized (this) {
      closed = true;
      undeployed = undeployments;
    }
    pending.forEach(call -> call.tryFail(CLOSED));
    return Future.fromCompletionStage(
        undeployed
            .thenCompose(done -> context)
            .thenCompose(own -> own.owner().close().toCompletionStage())
            .completeOnTimeout(null, deadline.toMillis(), MILLISECONDS));
  }
}
