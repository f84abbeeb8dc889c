package dev.vertxmesh.application;

import io.vertx.core.Future;
import io.vertx.core.Promise;

/**
 * Loads the classes of the first controller of this JVM, on a thread that then exits. On an event
 * loop that would stall the application's requests, and the worker pool may be exhausted.
 */
final class Preloader {

  private static final Promise<Void> LOADED = start();

  private Preloader() {}

  /** Completes once the classes are loaded. The first call begins the work. Never fails. */
  static Future<Void> load() {
    return LOADED.future();
  }

  private static Promise<Void> start() {
    Promise<Void> loaded = Promise.promise();
    Thread thread = new Thread(() -> run(loaded), "mesh-preloader");
    thread.setDaemon(true);
    thread.start();
    return loaded;
  }

  private static void run(Promise<Void> loaded) {
    try {
      PartLoader.loadController();
    } finally {
      loaded.complete();
    }
  }
}
