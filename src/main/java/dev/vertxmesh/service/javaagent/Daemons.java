package dev.vertxmesh.service.javaagent;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** The agent's own threads, which neither keep the JVM alive nor report to the application. */
final class Daemons {

  private Daemons() {}

  static Thread start(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler((failed, failure) -> {});
    thread.start();
    return thread;
  }

  /** Sleeps, and ignores interrupts: some applications interrupt every thread that they find. */
  static void pause(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
      Thread.interrupted();
      LockSupport.parkNanos(left);
    }
  }
}
