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

  private static final Promise<Void> READY = start();

  private Preloader() {}

  /** Completes when a controller should start. The first call begins the work. Never fails. */
  static Future<Void> ready() {
    return READY.future();
  }

  /**
   * Skips the delay, because a caller or a broken verticle waits for a controller. Its agent then
   * starts while the classes load.
   */
  static void hurry() {
    AWAITED.countDown();
    READY.tryComplete();
  }

  private static Promise<Void> start() {
    Promise<Void> ready = Promise.promise();
    Thread thread = new Thread(() -> run(ready), "mesh-preloader");
    thread.setDaemon(true);
    thread.start();
    return ready;
  }

  private static void run(Promise<Void> ready) {
    try {
      AWAITED.await(DELAY.toMillis(), TimeUnit.MILLISECONDS);
      PartLoader.loadController();
    } catch (InterruptedException skipped) {
      Thread.currentThread().interrupt();
    } finally {
      ready.tryComplete();
    }
  }
}
