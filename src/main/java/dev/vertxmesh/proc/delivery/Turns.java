package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.platform.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Passes the messages of an inbox to the thread of its consumer, in order, and in portions of about
 * a millisecond of work. Between two portions, that thread serves its other verticles, its sockets
 * and its timers. Two tasks around the last messages of a portion measure how long those take.
 * Thread-safe.
 */
final class Turns implements Runnable {

  private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final int MAX_PORTION = 128;

  private final Context agent;
  private Context consumer;

  /** The messages that wait, linked through their envelopes. */
  private Envelope first;

  private Envelope last;
  private int size;
  private int casts;

  /** How many of them reply to another caller than the one before. */
  private int callerChanges;

  private int portion = 1;
  private int left = 1;
  private boolean stopping;

  /** Null until the measured messages of this portion begin. */
  private Stopwatch stopwatch;

  Turns(Context agent) {
    this.agent = agent;
  }

  /** The consumer's context has changed, and the old one may never finish its portion. */
  synchronized void setConsumer(Context context) {
    consumer = context;
    stopwatch = null;
    left = portion;
  }

  /** Passes a message on, now or later. Completes with false for a cast that is not accepted. */
  synchronized Future<Boolean> add(Envelope envelope) {
    if (first == null && left > 0 && !awaitsCaller(envelope)) {
      return pass(envelope);
    }
    envelope.keepContext();
    if (first == null) {
      first = envelope;
    } else {
      last.nextInTurn = envelope;
      callerChanges += last.replies() == envelope.replies() ? 0 : 1;
    }
    last = envelope;
    size++;
    casts += envelope.isCast() ? 1 : 0;
    run();
    return Future.succeededFuture(true);
  }

  /** An undeployment waits for asks, but would overtake casts. Those no longer wait here. */
  synchronized void onStopping() {
    stopping = true;
    run();
  }

  /** Forgets the messages, which the successor inherits. */
  synchronized void clear() {
    while (first != null) {
      takeFirst();
    }
    consumer = null;
    stopwatch = null;
  }

  /** Passes on the messages whose turn it is. */
  @Override
  public synchronized void run() {
    while (first != null && ((stopping && casts > 0) || (left > 0 && !awaitsCaller(first)))) {
      if (first.message == null && !Contexts.eventLoopOf(agent).inEventLoop()) {
        agent.runOnContext(turn -> run());
        return;
      }
      pass(takeFirst());
    }
  }

  /** An ask waits until its caller has read earlier replies, unless that would hold up others. */
  private boolean awaitsCaller(Envelope envelope) {
    Replies replies = envelope.replies();
    return callerChanges == 0
        && replies != null
        && replies.await(this)
        && envelope.millisLeft() > 0;
  }

  private Envelope takeFirst() {
    Envelope taken = first;
    first = taken.nextInTurn;
    taken.nextInTurn = null;
    if (first == null) {
      last = null;
    } else {
      callerChanges -= first.replies() == taken.replies() ? 0 : 1;
    }
    size--;
    casts -= taken.isCast() ? 1 : 0;
    return taken;
  }

  private Future<Boolean> pass(Envelope envelope) {
    if (left == 0) {
      return envelope.pass();
    }
    Replies replies = envelope.replies();
    if (stopwatch == null && replies != null && replies.areLarge(left)) {
      left = 1;
    }
    // A measurement must not include the time until further messages arrive.
    if (stopwatch == null && size >= left - 1) {
      stopwatch = new Stopwatch(left);
      execute(stopwatch::start);
    }
    Stopwatch running = stopwatch;
    boolean isLast = --left == 0;
    Future<Boolean> accepted = envelope.pass();
    if (isLast) {
      execute(running::stop);
    }
    return accepted;
  }

  private void execute(Runnable task) {
    try {
      if (consumer != null) {
        Contexts.executorOf(consumer).execute(task);
      }
    } catch (RejectedExecutionException undeployed) {
      consumer = null;
    }
  }

  private synchronized void onPortionDone(Stopwatch done, long nanosEach) {
    if (done != stopwatch) {
      return;
    }
    stopwatch = null;
    long fitting = TURN_NANOS / Math.max(1, nanosEach);
    portion = (int) Math.max(1, Math.min(fitting, Math.min(2 * portion, MAX_PORTION)));
    if (first != null && consumer.isEventLoopContext()) {
      // An event loop turns to its sockets and timers only once it has no ordinary task.
      var unused = Contexts.eventLoopOf(consumer).schedule(this::beginPortion, 0, TimeUnit.SECONDS);
    } else {
      beginPortion();
    }
  }

  private synchronized void beginPortion() {
    stopwatch = null;
    left = portion;
    run();
  }

  /** Belongs to the thread of the consumer. */
  private final class Stopwatch {

    private final int messages;
    private long startedAt;

    Stopwatch(int messages) {
      this.messages = messages;
    }

    void start() {
      startedAt = System.nanoTime();
    }

    void stop() {
      onPortionDone(this, (System.nanoTime() - startedAt) / messages);
    }
  }
}
