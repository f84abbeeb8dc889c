package dev.vertxmesh.proc.restart;

import dev.vertxmesh.protocol.HeapSize;
import io.vertx.core.eventbus.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** The messages of one {@link Backlog}, in the order of their sending. Not thread-safe. */
final class MessageQueue {

  private static final int MAX_MESSAGES = 100_000;

  /**
   * The memory of all queues of this JVM. One queue may take half of it, and so may the published
   * messages, of which each queue has a copy.
   */
  private static final long MAX_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private static final int OVERHEAD_BYTES = 512;
  private static final AtomicLong TOTAL_BYTES = new AtomicLong();

  /** How far a message had come. One that had come further was sent earlier. */
  enum Stage {
    AT_HANDLER,
    QUEUED,
    SENT
  }

  private record Entry(Message<?> message, long bytes) {}

  private final Deque<Entry> atHandler = new ArrayDeque<>();
  private final Deque<Entry> queued = new ArrayDeque<>();
  private final Deque<Entry> sent = new ArrayDeque<>();
  private final List<Deque<Entry>> stages = List.of(atHandler, queued, sent);
  private int size;
  private long bytes;

  /** A message refers to the body that was sent or to its bytes, and to its own copy. */
  static long sizeOf(Message<?> message) {
    try {
      return 2 * HeapSize.of(message.body()) + HeapSize.ofHeaders(message.headers().entries());
    } catch (RuntimeException undecodable) {
      return 0;
    }
  }

  /** Adds a message, unless the queue is full. */
  boolean offer(Message<?> message, long messageBytes, Stage stage) {
    long needed = messageBytes + OVERHEAD_BYTES;
    if (size >= MAX_MESSAGES
        || bytes + needed > MAX_BYTES / 2
        || TOTAL_BYTES.get() + needed > (message.isSend() ? MAX_BYTES : MAX_BYTES / 2)) {
      return false;
    }
    Deque<Entry> entries =
        switch (stage) {
          case AT_HANDLER -> atHandler;
          case QUEUED -> queued;
          case SENT -> sent;
        };
    entries.add(new Entry(message, needed));
    count(1, needed);
    return true;
  }

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  /** Takes the oldest message. If a handler refuses it, it returns to the front. */
  Optional<Message<?>> poll() {
    while (!atHandler.isEmpty()) {
      queued.addFirst(atHandler.removeLast());
    }
    return size == 0 ? Optional.empty() : Optional.of(take(queued.isEmpty() ? sent : queued));
  }

  List<Message<?>> takeAll() {
    return takeIf(any -> true);
  }

  List<Message<?>> takeIf(Predicate<Message<?>> test) {
    List<Message<?>> taken = new ArrayList<>();
    for (Deque<Entry> entries : stages) {
      for (int left = entries.size(); left > 0; left--) {
        if (test.test(entries.peek().message())) {
          taken.add(take(entries));
        } else {
          entries.add(entries.remove());
        }
      }
    }
    return taken;
  }

  private Message<?> take(Deque<Entry> entries) {
    Entry first = entries.remove();
    count(-1, -first.bytes());
    return first.message();
  }

  private void count(int messages, long theirBytes) {
    size += messages;
    bytes += theirBytes;
    TOTAL_BYTES.addAndGet(theirBytes);
  }
}
