package dev.vertxmesh.proc.watchdog;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.VertxThreads.Task;
import dev.vertxmesh.proc.watchdog.Pings.Verdict;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;

/**
 * A serial executor that is monitored with pings: an event loop, or the context of a worker or
 * virtual-thread verticle. Only the monitor's thread checks it.
 */
final class Loop {

  private static final Logger LOG = StderrLogging.logger(Loop.class);

  private final Ticker ticker;
  private final Executor executor;
  private final Optional<Thread> eventLoop;
  private final Optional<Context> worker;
  private final Duration limit;
  private final boolean failsActor;
  private final Pings pings;
  private final AtomicReference<Duration> answeredAt = new AtomicReference<>();

  /**
   * The handler that was running at the last check. Vert.x does not time the handlers on virtual
   * threads, so they are sampled.
   */
  private Optional<Task> sampled = Optional.empty();

  private Duration sampledSince = Duration.ZERO;

  /**
   * The start of the latest handler that a check has seen on the event loop while its ping was
   * waiting. A loop that is only behind may be between two handlers at the decisive check.
   */
  private Optional<Duration> handlerSeen = Optional.empty();

  /**
   * Creates a loop. Call it on the thread of {@code context}.
   *
   * @param failsActor whether a handler that exceeds {@code limit} is a failure, or only a warning
   */
  Loop(Ticker ticker, Context context, Duration limit, boolean failsActor) {
    boolean onEventLoop = context.isEventLoopContext();
    this.ticker = ticker;
    this.executor = Contexts.executorOf(context);
    this.eventLoop = onEventLoop ? threadOf(Contexts.eventLoopOf(context)) : Optional.empty();
    this.worker = onEventLoop ? Optional.empty() : Optional.of(context);
    this.limit = limit;
    this.failsActor = failsActor;
    this.pings = new Pings(limit);
  }

  private static Optional<Thread> threadOf(EventLoop loop) {
    return loop.inEventLoop()
        ? Optional.of(Thread.currentThread())
        : Thread.getAllStackTraces().keySet().stream().filter(loop::inEventLoop).findAny();
  }

  String name() {
    return eventLoop.map(Thread::getName).orElse("a worker context");
  }

  boolean isEventLoop() {
    return eventLoop.isPresent();
  }

  Duration limit() {
    return limit;
  }

  boolean failsActor() {
    return failsActor;
  }

  /** The thread that runs its current handler. A worker context may have none. */
  Optional<Thread> thread() {
    return eventLoop.or(() -> worker.flatMap(Threads::runningHandler).map(Task::thread));
  }

  /** The context of its current handler, if that is known. */
  Optional<Context> context() {
    return worker.or(() -> eventLoop.flatMap(Threads::contextOf));
  }

  /**
   * As {@link #context}, unless that handler has only just begun. An event loop that is merely
   * behind may have been seen between two handlers, and the next one is not to blame.
   */
  Optional<Context> blockingContext() {
    Optional<Context> running = context();
    boolean isNew =
        eventLoop.flatMap(Threads::taskTime).filter(time -> time.compareTo(limit) < 0).isPresent();
    return isNew ? Optional.empty() : running;
  }

  /**
   * Checks whether it has answered, and pings it again if so.
   *
   * @param locallyStalled whether a missing answer does not count, because this JVM was frozen
   */
  Verdict check(Duration now, boolean locallyStalled) {
    Duration answered = answeredAt.getAndSet(null);
    if (answered == null && locallyStalled) {
      pings.restartTimeout(now);
    }
    Optional<Task> running = worker.flatMap(Threads::runningHandler);
    if (answered != null || !running.equals(sampled)) {
      sampled = running;
      sampledSince = now;
    }
    if (answered == null) {
      eventLoop
          .flatMap(Threads::taskTime)
          .ifPresent(time -> handlerSeen = Optional.of(now.minus(time)));
    }
    Verdict verdict = answered == null ? pings.check(now) : pings.answered(answered);
    if (pings.isPingDue()) {
      ping(now);
    }
    return verdict;
  }

  /**
   * Returns the thread if one handler has exceeded the limit. If the overdue ping only waits behind
   * many short handlers, or for a thread of the pool, it gets more time.
   */
  Optional<Thread> confirmBlocked(Duration now) {
    Optional<Thread> thread = thread();
    Duration estimatedTime =
        isEventLoop() ? handlerSeen.map(now::minus).orElse(limit) : now.minus(sampledSince);
    Duration time =
        thread.map(busy -> Threads.taskTime(busy).orElse(estimatedTime)).orElse(Duration.ZERO);
    if (time.compareTo(limit) < 0) {
      pings.behind(now.minus(time));
      return Optional.empty();
    }
    return thread;
  }

  private void ping(Duration now) {
    try {
      executor.execute(() -> answeredAt.set(ticker.now()));
      pings.pinged(now);
    } catch (RejectedExecutionException closed) {
      LOG.debug("{} accepts no more tasks: its Vertx is closed", name(), closed);
    }
  }
}
