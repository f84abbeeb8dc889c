package dev.vertxmesh.cli;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Blocks the thread of a command. Ctrl-C and SIGTERM interrupt the wait: the command stops what it
 * started, and the JVM then exits with the command's exit code.
 */
final class Await {
  /** The maximum duration of an HTTP API request. */
  private static final int MAX_SECONDS = 3600;

  private static final int PROGRESS_INTERVAL_SECONDS = 10;
  private static final int CLEAN_UP_MARGIN_SECONDS = 5;

  private final Console console;

  /** Completes when this JVM begins to shut down. */
  final CompletableFuture<Void> stopping = new CompletableFuture<>();

  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

  /** The timeouts of the clean-ups that have begun. */
  private final List<Supplier<Duration>> cleanUpTimeouts = new CopyOnWriteArrayList<>();

  private int successCode = ExitCode.OK.number();

  Await(Console console) {
    this.console = console;
  }

  /**
   * Delays JVM shutdown until the command finishes, for at most {@code limit} or the time that its
   * clean-ups need.
   */
  void delayShutdown(Duration limit) {
    Runnable hook =
        () -> {
          stopping.complete(null);
          Runtime.getRuntime().halt(awaitExitCode(limit));
        };
    Runtime.getRuntime().addShutdownHook(new Thread(hook, "mesh-stop"));
  }

  int awaitExitCode(Duration limit) {
    long seconds = 1;
    while (!completesWithinSecond(exitCode)
        && seconds < Math.max(limit.toSeconds(), cleanUpSeconds())) {
      seconds++;
    }
    return exitCode.getNow(ExitCode.FAILED.number());
  }

  private long cleanUpSeconds() {
    return cleanUpTimeouts.stream()
        .mapToLong(one -> one.get().toSeconds() + CLEAN_UP_MARGIN_SECONDS)
        .sum();
  }

  /** Makes this JVM exit with a code outside {@link ExitCode}, unless the command fails. */
  void exitWith(int code) {
    successCode = code;
  }

  /** The code with which this JVM exits after the command has returned {@code code}. */
  int exitCodeAfter(int code) {
    return code == ExitCode.OK.number() ? successCode : code;
  }

  void finished(int code) {
    exitCode.complete(code);
  }

  <T> T get(String operation, Future<T> future) {
    return get(operation, Duration.ofSeconds(MAX_SECONDS), future.toCompletionStage());
  }

  /**
   * Waits for a stage, and returns its result.
   *
   * @param operation a description of the operation, such as "joining the cluster"
   * @throws CliException if the stage fails or times out, or the JVM begins to shut down first
   */
  <T> T get(String operation, Duration limit, CompletionStage<T> stage) {
    return get(operation, limit, stage, console::remark);
  }

  /** Like {@link #get}, but prints no progress messages. */
  <T> T quietly(String operation, Duration limit, CompletionStage<T> stage) {
    return get(operation, limit, stage, remark -> {});
  }

  private <T> T get(
      String operation, Duration limit, CompletionStage<T> stage, Consumer<String> remarks) {
    CompletableFuture<T> awaited = stage.toCompletableFuture();
    poll(operation, () -> limit, CompletableFuture.anyOf(awaited, stopping), remarks);
    if (!awaited.isDone()) {
      throw new CliException(ExitCode.INTERRUPTED, "interrupted while " + operation + ".");
    }
    return result(awaited);
  }

  /** Like {@link #get}, but keeps waiting during JVM shutdown. Used for clean-up. */
  void finish(String operation, Duration limit, Future<Void> future) {
    finish(operation, () -> limit, future);
  }

  /** Waits for a clean-up whose limit may grow meanwhile. */
  void finish(String operation, Supplier<Duration> limit, Future<Void> future) {
    cleanUpTimeouts.add(limit);
    CompletableFuture<Void> awaited = future.toCompletionStage().toCompletableFuture();
    poll(operation, limit, awaited, console::remark);
    result(awaited);
  }

  /** Waits silently for work that finishes within {@code limit} after JVM shutdown begins. */
  <T> T getThroughShutdown(Duration limit, CompletableFuture<T> work) {
    cleanUpTimeouts.add(() -> limit);
    return result(work);
  }

  /** Runs work on another thread, because it may block indefinitely and delay Ctrl-C. */
  static <T> CompletableFuture<T> start(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable task =
        () -> {
          try {
            result.complete(work.call());
          } catch (Exception failure) {
            result.completeExceptionally(failure);
          }
        };
    Thread thread = new Thread(task, "mesh-blocking");
    thread.setDaemon(true);
    thread.start();
    return result;
  }

  void untilDoneOrShutdown(CompletableFuture<?> stage) {
    CompletableFuture.anyOf(stage, stopping).handle((value, failure) -> null).join();
  }

  /** Waits for a second; true if this JVM is shutting down. */
  boolean pause() {
    return completesWithinSecond(stopping);
  }

  /** Waits for a second; true if the stage has completed, or this JVM is shutting down. */
  boolean pause(CompletableFuture<?> stage) {
    return completesWithinSecond(CompletableFuture.anyOf(stage, stopping));
  }

  private static void poll(
      String operation,
      Supplier<Duration> limit,
      CompletableFuture<?> future,
      Consumer<String> remarks) {
    for (int seconds = 1; !completesWithinSecond(future); seconds++) {
      if (seconds >= limit.get().toSeconds()) {
        throw new CliException(
            ExitCode.UNAVAILABLE, operation + " timed out after " + seconds + " s.");
      }
      if (seconds == 1 || seconds % PROGRESS_INTERVAL_SECONDS == 0) {
        remarks.accept(operation + " …" + (seconds == 1 ? "" : " " + seconds + " s"));
      }
    }
  }

  private static boolean completesWithinSecond(CompletableFuture<?> future) {
    try {
      future.get(1, TimeUnit.SECONDS);
      return true;
    } catch (TimeoutException notYet) {
      return false;
    } catch (ExecutionException failed) {
      return true;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CliException(ExitCode.INTERRUPTED, "interrupted.", interrupted);
    }
  }

  private static <T> T result(CompletableFuture<T> done) {
    try {
      return done.join();
    } catch (CompletionException failed) {
      throw CliException.of(failed.getCause());
    }
  }
}
