package dev.vertxmesh.service.serving;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Takes a thread dump and a class histogram, on threads of its own. */
public final class Examiner {

  /** The reason that a withdrawn replica gives for being unhealthy, even if its checks pass. */
  public static final String WITHDRAWN = "it was taken out of service";

  private static final Duration STEP_LIMIT = Duration.ofSeconds(4);
  private static final int DUMP_CHARACTERS = 20_000;

  private Examiner() {}

  /**
   * Passes the thread dump and the histogram to {@code result}. A step that fails or times out
   * yields an explanation instead.
   */
  public static void examine(BiConsumer<String, String> result) {
    start(
        () ->
            result.accept(
                take("thread dump", () -> ThreadDumper.brief(DUMP_CHARACTERS)),
                take("class histogram", Heap::histogram)));
  }

  private static String take(String what, Supplier<String> step) {
    FutureTask<String> task = new FutureTask<>(step::get);
    try {
      start(task);
      return task.get(STEP_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException failed) {
      return "no " + what + ": " + failed.getCause();
    } catch (TimeoutException | InterruptedException late) {
      return "no " + what + " within " + STEP_LIMIT.toSeconds() + " s";
    }
  }

  private static void start(Runnable work) {
    Thread thread = new Thread(work, "mesh-examine");
    thread.setDaemon(true);
    thread.start();
  }
}
