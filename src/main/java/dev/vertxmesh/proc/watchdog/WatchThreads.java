package dev.vertxmesh.proc.watchdog;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Daemon threads that poll until they are closed. An interrupt does not stop them. */
final class WatchThreads {

  private volatile boolean closed;

  /** Starts a thread; {@code poll} returns the pause before its next call. */
  void start(String name, Supplier<Duration> poll) {
    Thread thread = new Thread(() -> run(poll), name);
    thread.setDaemon(true);
    thread.start();
  }

  private void run(Supplier<Duration> poll) {
    while (!closed) {
      Duration pause = poll.get();
      Thread.interrupted();
      LockSupport.parkNanos(Math.max(1_000_000, pause.toNanos()));
    }
  }

  /** Makes the threads exit after their current pause. */
  void close() {
    closed = true;
  }
}
