package dev.vertxmesh.runtime;

import dev.vertxmesh.runtime.LocalHealth.Change;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how late the timers of its node are, to distinguish a freeze of this JVM from
 * unresponsive peers. Confined to the context that starts it; the observers of a node share a
 * timer.
 */
public final class LocalHealthMonitor {

  private static final Logger LOG = LoggerFactory.getLogger(LocalHealthMonitor.class);
  private static final int TICKS_PER_LIMIT = 2;

  private final Scheduler scheduler;
  private final String observer;
  private final LocalHealth health;
  private final BiConsumer<Change, String> listener;
  private final Duration interval;
  private Runnable cancelTimer = () -> {};
  private boolean logs = true;
  private Duration due = Duration.ZERO;

  /**
   * Creates a monitor that calls {@code listener}, with the reason, when the observer becomes
   * degraded or recovers.
   */
  public LocalHealthMonitor(
      Scheduler scheduler,
      String observer,
      LocalHealth.Limits limits,
      BiConsumer<Change, String> listener) {
    this.scheduler = scheduler;
    this.observer = observer;
    this.health = new LocalHealth(limits);
    this.listener = listener;
    this.interval = limits.late().dividedBy(TICKS_PER_LIMIT);
  }

  /** Leaves the log to another observer of the same node. */
  public void mute() {
    logs = false;
  }

  public void start() {
    due = scheduler.now().plus(interval);
    health.expect(due);
    cancelTimer = scheduler.every(interval, this::onTick);
  }

  public void stop() {
    cancelTimer.run();
  }

  private void onTick() {
    Duration now = scheduler.now();
    Duration late = now.minus(due);
    due = now.plus(interval);
    health.expect(due);
    notifyListener(health.timer(late, now));
  }

  /** Records how many of the watched peers were unreachable in a complete check. */
  public void recordReachability(int lost, int watched) {
    notifyListener(health.recordReachability(lost, watched, scheduler.now()));
  }

  public boolean canDetectFailures() {
    return health.canDetectFailures(scheduler.now());
  }

  public boolean isIsolated() {
    return health.isIsolated(scheduler.now());
  }

  /** The time on a clock that stands still during the stalls of this node. */
  public Duration awakeTime() {
    return health.awakeTime(scheduler.now());
  }

  public void merged() {
    health.merged(scheduler.now());
  }

  /** Whether a node that appears to leave the cluster has really left. */
  public boolean maySeeDepartures() {
    return health.maySeeDepartures(scheduler.now());
  }

  /**
   * Whether this node has had no recent stall. After a stall, a missing reply may merely be unread.
   */
  public boolean isInTime() {
    return health.isInTime(scheduler.now());
  }

  public LocalHealth.Limits limits() {
    return health.limits();
  }

  private void notifyListener(Change change) {
    if (change != Change.NOTHING) {
      if (logs) {
        log(LOG, observer, health, change);
      }
      listener.accept(change, health.reason());
    }
  }

  /** Logs that an observer has become degraded or has recovered, with the reason. */
  public static void log(Logger log, String observer, LocalHealth health, Change change) {
    switch (change) {
      case NOTHING -> {}
      case DEGRADED ->
          log.warn(
              "{}: failure detection is suspended: {}; it resumes {} ms after that has passed",
              observer,
              health.reason(),
              health.limits().hold().toMillis());
      case RECOVERED ->
          log.info("{}: failure detection has resumed: {}", observer, health.reason());
    }
  }
}
