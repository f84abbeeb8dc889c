package dev.vertxmesh.runtime;

import dev.vertxmesh.logging.StderrLogging;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;

/** Lets the host in an application's JVM hand over its ranks when that JVM is terminated. */
public final class ShutdownHook {

  private static final Logger LOG = StderrLogging.logger(ShutdownHook.class);

  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread;
  private final Runnable task;

  /**
   * Registers a hook that calls {@code stop}, and waits for {@link #close} until the limit, and
   * then for the {@code extension} that is known by that time.
   */
  public ShutdownHook(Runnable stop, Duration limit, Supplier<Duration> extension) {
    task = () -> run(stop, limit, extension);
    thread = new Thread(task, "mesh-stop");
    Runtime.getRuntime().addShutdownHook(thread);
  }

  /**
   * Does what the hook does, for another shutdown that must wait for it. {@code stop} is called
   * again.
   */
  public void await() {
    task.run();
  }

  private void run(Runnable stop, Duration limit, Supplier<Duration> extension) {
    if (stopped.getCount() == 0 || isExitOnEventLoop()) {
      return;
    }
    stop.run();
    try {
      if (!stopped.await(limit.toMillis(), TimeUnit.MILLISECONDS)
          && !stopped.await(extension.get().toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn(
            "the host has not stopped within {} s; the JVM exits anyway",
            limit.plus(extension.get()).toSeconds());
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Whether an event loop has called {@code System.exit}. That call never returns, so a stop that
   * needs the event loop would hang.
   */
  private static boolean isExitOnEventLoop() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(stack -> stack.getKey().getName().startsWith("vert.x-eventloop"))
        .flatMap(stack -> Stream.of(stack.getValue()))
        .anyMatch(
            frame ->
                frame.getClassName().equals(Runtime.class.getName())
                    && frame.getMethodName().equals("exit"));
  }

  /** Releases and removes the hook once the host has stopped, for whatever reason. */
  public void close() {
    stopped.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException exiting) {
      LOG.debug("the host has stopped during the shutdown of its JVM");
    }
  }
}
