package dev.vertxmesh.proc.entity;

import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Lets the items that arrive while a request is under way share the next one. No timer delays an
 * item. Only a full batch goes beside an open request. Confined to one event loop.
 *
 * @param <T> the items
 */
final class Batcher<T> {

  /** So many connections of the application's pool are taken at most. */
  private static final int MAX_OPEN = 3;

  private final int maxCount;
  private final long maxLength;
  private final ToLongFunction<T> lengthOf;
  private final Function<List<T>, Future<?>> send;
  private final Queue<T> waiting = new ArrayDeque<>();
  private long waitingLength;
  private int open;
  private boolean flushing;

  /** A batch ends with the item at which it reaches {@code maxCount} or {@code maxLength}. */
  Batcher(
      int maxCount, long maxLength, ToLongFunction<T> lengthOf, Function<List<T>, Future<?>> send) {
    this.maxCount = maxCount;
    this.maxLength = maxLength;
    this.lengthOf = lengthOf;
    this.send = send;
  }

  Batcher(int maxCount, Function<List<T>, Future<?>> send) {
    this(maxCount, 1, item -> 0, send);
  }

  void add(T item) {
    waiting.add(item);
    waitingLength += lengthOf.applyAsLong(item);
    flush();
  }

  private void flush() {
    if (flushing) {
      return;
    }
    flushing = true;
    try {
      while (open == 0 ? !waiting.isEmpty() : open < MAX_OPEN && isFull()) {
        Future<?> sent = send.apply(takeBatch());
        open++;
        sent.onComplete(
            done -> {
              open--;
              flush();
            });
      }
    } finally {
      flushing = false;
    }
  }

  private boolean isFull() {
    return waiting.size() >= maxCount || waitingLength >= maxLength;
  }

  private List<T> takeBatch() {
    List<T> batch = new ArrayList<>();
    long length = 0;
    while (!waiting.isEmpty() && batch.size() < maxCount && length < maxLength) {
      T item = waiting.remove();
      length += lengthOf.applyAsLong(item);
      batch.add(item);
    }
    waitingLength -= length;
    return batch;
  }
}
