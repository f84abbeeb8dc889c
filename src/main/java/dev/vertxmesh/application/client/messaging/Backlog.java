package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.protocol.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Consumer;

/** A bounded queue of parts that cannot be sent yet, in the order of their calls. */
final class Backlog {

  private final Queue<Part> parts =
      new PriorityQueue<>(Comparator.comparingLong(part -> part.call().sequence()));
  private final long limit;
  private long bytes;

  /** A lower bound on the deadlines of the queued parts. */
  private long earliest;

  Backlog(long limit) {
    this.limit = limit;
  }

  boolean isEmpty() {
    return parts.isEmpty();
  }

  /** Queues {@code part}, or refuses it if the queue is full. */
  void add(Part part) {
    if (bytes >= limit) {
      part.settleAll(Outbox.busy(limit));
      return;
    }
    if (parts.isEmpty() || part.call().deadline() - earliest < 0) {
      earliest = part.call().deadline();
    }
    bytes += part.call().heapBytes();
    parts.add(part);
  }

  Part take() {
    Part part = parts.remove();
    bytes -= part.call().heapBytes();
    return part;
  }

  /** Drops {@code part} if all its ranks have been taken from it. */
  void removeIfEmpty(Part part) {
    if (part.isEmpty() && parts.remove(part)) {
      bytes -= part.call().heapBytes();
    }
  }

  List<Part> takeAll() {
    List<Part> all = new ArrayList<>(parts.size());
    while (!isEmpty()) {
      all.add(take());
    }
    return all;
  }

  /** Applies {@code action} to each part, in any order, and drops those that it empties. */
  void update(Consumer<Part> action) {
    parts.forEach(action);
    parts.removeIf(Part::isEmpty);
    bytes = parts.stream().mapToLong(part -> part.call().heapBytes()).sum();
    earliest = parts.stream().mapToLong(part -> part.call().deadline()).min().orElse(0);
  }

  /** Completes the parts whose deadline is not after {@code time}. */
  void expire(long time, Outcome outcome) {
    if (!isEmpty() && time - earliest >= 0) {
      update(
          part -> {
            if (time - part.call().deadline() >= 0) {
              part.settleAll(outcome);
            }
          });
    }
  }
}
