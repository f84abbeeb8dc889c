package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Asks a singleton at a fixed interval, whether it answers or not, and measures the longest gap
 * between answers while it moves to another JVM.
 */
final class GapProbe {

  static final String START = "probe-start";
  static final String FINISH = "probe-finish";

  /** The timeout of each ask. */
  static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final Promise<JsonObject> result = Promise.promise();
  private final Supplier<Future<Long>> askForPid;
  private ScheduledFuture<?> ticks;
  private long firstHolder;
  private long lastAnswer;
  private long longestGap;
  private int sent;
  private int answered;
  private int failed;
  private boolean finishing;

  GapProbe(Supplier<Future<Long>> askForPid) {
    this.askForPid = askForPid;
  }

  /** Completes at the first answer, with which the measurement begins. */
  Future<JsonObject> start(JsonObject args) {
    return askForPid.get().map(pid -> begin(pid, args.getLong("millis")));
  }

  private synchronized JsonObject begin(long pid, long interval) {
    firstHolder = pid;
    lastAnswer = System.nanoTime();
    ticks = timer.scheduleWithFixedDelay(this::ask, interval, interval, TimeUnit.MILLISECONDS);
    return Application.NOTHING;
  }

  /** Stops asking at the next answer from another JVM, and completes when no ask is open. */
  synchronized Future<JsonObject> finish() {
    finishing = true;
    return result.future();
  }

  private synchronized void ask() {
    sent++;
    askForPid.get().onComplete(this::onAnswer, this::onFailure);
  }

  private synchronized void onAnswer(long pid) {
    long now = System.nanoTime();
    answered++;
    if (!ticks.isCancelled()) {
      longestGap = Math.max(longestGap, now - lastAnswer);
      lastAnswer = now;
    }
    if (finishing && pid != firstHolder) {
      ticks.cancel(false);
      timer.shutdown();
    }
    completeIfDone();
  }

  private synchronized void onFailure(Throwable failure) {
    if (failed++ == 0) {
      System.err.println("The first failed ask: " + failure);
    }
    completeIfDone();
  }

  private void completeIfDone() {
    if (ticks.isCancelled() && answered + failed == sent) {
      result.tryComplete(JsonObject.of("gap", longestGap, "sent", sent, "failed", failed));
    }
  }
}
