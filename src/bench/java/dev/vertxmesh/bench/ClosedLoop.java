package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Keeps a fixed number of messages in flight for some time. Used from one thread at a time. */
final class ClosedLoop {

  /** One latency in so many is kept; a prime, so that it does not follow the batches. */
  private static final int SAMPLING = 7;

  private final Promise<JsonObject> result = Promise.promise();
  private final Samples latencies = new Samples();
  private final long begin = System.nanoTime();
  private final long end;
  private final int inFlight;
  private int finished;
  private long count;

  ClosedLoop(JsonObject args) {
    end = begin + TimeUnit.MILLISECONDS.toNanos(args.getInteger("millis"));
    inFlight = args.getInteger("inFlight");
  }

  int inFlight() {
    return inFlight;
  }

  /** What {@link Throughput#measure} expects. */
  Future<JsonObject> result() {
    return result.future();
  }

  Future<JsonObject> run(Supplier<Future<?>> send) {
    IntStream.range(0, inFlight).forEach(lane -> next(send));
    return result();
  }

  private void next(Supplier<Future<?>> send) {
    long sentAt = System.nanoTime();
    send.get()
        .onComplete(
            reply -> {
              if (onReply(sentAt)) {
                next(send);
              }
            },
            this::fail);
  }

  void fail(Throwable failure) {
    result.tryFail(failure);
  }

  /** Counts a reply, and returns whether another message is to be sent. */
  boolean onReply(long sentAt) {
    long now = System.nanoTime();
    if (count++ % SAMPLING == 0) {
      latencies.add(now - sentAt);
    }
    if (now >= end && ++finished == inFlight) {
      result.complete(
          JsonObject.of("count", count, "took", now - begin, "nanos", latencies.json()));
    }
    return now < end;
  }
}
