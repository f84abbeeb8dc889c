package dev.vertxmesh.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A task that is repeated by a one-shot timer, so that its runs never overlap. */
public final class PeriodicTask {

  private final Scheduler scheduler;
  private final Supplier<Duration> interval;
  private final Round round;
  private long timer = Scheduler.NO_TIMER;
  private boolean running;

  @FunctionalInterface
  public interface Round {
    /**
     * Does the work of the round that should have begun at {@code due}: one interval after the
     * previous round began, so that a freeze within that round makes this one late.
     */
    void run(Duration due, Duration now);
  }

  /**
   * Creates a stopped task. The {@code interval}, of at least 1 ms, is read before each round, so
   * it may change.
   */
  public PeriodicTask(Scheduler scheduler, Supplier<Duration> interval, Round round) {
    this.scheduler = scheduler;
    this.interval = interval;
    this.round = round;
  }

  /** Schedules the first round one interval from now. Does nothing if already started. */
  public void start() {
    if (!running) {
      running = true;
      arm(scheduler.now());
    }
  }

  public void stop() {
    running = false;
    scheduler.cancel(timer);
    timer = Scheduler.NO_TIMER;
  }

  public boolean isRunning() {
    return running;
  }

  private void arm(Duration since) {
    Duration wait = interval.get();
    Duration due = since.plus(wait);
    timer = scheduler.after(wait, () -> runThenArm(due));
  }

  private void runThenArm(Duration due) {
    timer = Scheduler.NO_TIMER;
    Duration now = scheduler.now();
    try {
      round.run(due, now);
    } finally {
      if (running && timer == Scheduler.NO_TIMER) {
        arm(now);
      }
    }
  }

  /** A monotonic clock: the time since an arbitrary moment. */
  @FunctionalInterface
  public interface Ticker {

    Duration now();

    static Ticker system() {
      return () -> Duration.ofNanos(System.nanoTime());
    }

    /** A monotonic clock that, on Linux, also advances while the machine is suspended. */
    static Ticker sinceBoot() {
      return new BootTicker(Path.of("/proc/uptime"));
    }

    /** As {@link #sinceBoot()}, but cheap enough for every message. */
    static Ticker sinceBootCached() {
      return new CachedTicker(sinceBoot(), System::currentTimeMillis);
    }
  }

  /**
   * Keeps the offset of an expensive clock from {@link Ticker#system()}, and reads it again when
   * the wall clock has moved. A suspension moves the wall clock too.
   */
  static final class CachedTicker implements Ticker {

    private static final long MAX_AGE_MS = 500;

    private record Offset(long nanos, long readAtMillis) {}

    private final Ticker source;
    private final LongSupplier wallClock;
    private volatile Offset offset;

    CachedTicker(Ticker source, LongSupplier wallClock) {
      this.source = source;
      this.wallClock = wallClock;
      this.offset = read();
    }

    @Override
    public Duration now() {
      Offset known = offset;
      if (Math.abs(wallClock.getAsLong() - known.readAtMillis()) > MAX_AGE_MS) {
        known = read();
        offset = known;
      }
      return Duration.ofNanos(System.nanoTime() + known.nanos());
    }

    /** A pause between the readings makes this clock fast, never slow, until the next one. */
    private Offset read() {
      long millis = wallClock.getAsLong();
      long awake = System.nanoTime();
      return new Offset(source.now().toNanos() - awake, millis);
    }
  }

  /** {@link Ticker#system()} plus the time for which the machine was suspended. */
  static final class BootTicker implements Ticker {

    /**
     * Smaller differences are ignored, because the kernel's uptime has a resolution of only 10 ms.
     */
    private static final Duration ERROR = Duration.ofSeconds(1);

    private final Path uptime;
    private volatile Duration suspended = Duration.ZERO;

    BootTicker(Path uptime) {
      this.uptime = uptime;
    }

    @Override
    public Duration now() {
      Duration awake = Duration.ofNanos(System.nanoTime());
      try {
        String seconds = Files.readString(uptime).split(" ", 2)[0];
        Duration found =
            Duration.ofMillis((long) (Double.parseDouble(seconds) * 1000)).minus(awake);
        suspended = found.minus(suspended).abs().compareTo(ERROR) > 0 ? found : suspended;
      } catch (IOException | NumberFormatException unreadable) {
        // Keep the last known suspension time.
      }
      return awake.plus(suspended);
    }
  }
}
