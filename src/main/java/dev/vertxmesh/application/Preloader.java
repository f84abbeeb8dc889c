package dev.vertxmesh.application;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Loads the classes of the first controller of this JVM, on a thread that then exits. On an event
 * loop that would stall the application's requests.
 */
final class Preloader {

  /** Leaves the CPU to the rest of the application's start, and to its first requests. */
  private static final Duration DELAY = Duration.ofSeconds(1);

  private static final CountDownLatch AWAITED = new CountDownLatch(1);

  private static final Future<Void> DONE = Future.future(Preloader::start);

  private Preloader() {}

  /** Starts the work at the first call. Never fails. */
  static Future<Void> done() {
    return DONE;
  }

  /** Skips the delay, because a caller or a broken verticle waits for a controller. */
  static void hurry() {
    AWAITED.countDown();
  }

  private static void start(Promise<Void> done) {
    Thread thread = new Thread(() -> run(done), "mesh-preloader");
    thread.setDaemon(true);
    thread.start();
  }

  private static void run(Promise<Void> done) {
    try {
      AWAITED.await(DELAY.toMillis(), TimeUnit.MILLISECONDS);
      PartLoader.loadController();
    } catch (InterruptedException skipped) {
      Thread.currentThread().interrupt();
    } finally {
      done.complete();
    }
  }
}
