package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Outcome;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A bounded queue of parts that cannot be sent yet, in the order of their calls. The cost of an
 * operation follows the parts that it concerns, and not the length of the queue.
 */
final class Backlog {

  /**
   * A queued part.
   *
   * @param place its first rank, below the bit length of the distance to its last one. The parts
   *     that may contain a rank are therefore one range of places for each length
   */
  private record Entry(
      long place, long sequence, long deadline, long serial, long bytes, Part part) {}

  private final NavigableSet<Entry> bySequence =
      new TreeSet<>(Comparator.comparingLong(Entry::sequence).thenComparingLong(Entry::serial));
  private final NavigableSet<Entry> byPlace =
      new TreeSet<>(Comparator.comparingLong(Entry::place).thenComparingLong(Entry::serial));
  private final NavigableSet<Entry> byDeadline =
      new TreeSet<>(Comparator.comparingLong(Entry::deadline).thenComparingLong(Entry::serial));
  private final long origin = System.nanoTime();
  private final long limit;
  private final long reserve;
  private final Map<Long, Long> bytesByPlace = new HashMap<>();
  private long bytes;
  private long serial;

  /** Creates a queue in which each rank may hold {@code reserve} bytes even beyond the limit. */
  Backlog(long limit, long reserve) {
    this.reserve = reserve;
    this.limit = limit;
  }

  boolean isEmpty() {
    return bySequence.isEmpty();
  }

  /** Queues {@code part}, or refuses it if the queue is full. */
  void add(Part part) {
    if (part.isEmpty()) {
      return;
    }
    long place = placeOf(part.ranks());
    if (bytes >= limit && bytesByPlace.getOrDefault(place, 0L) >= reserve) {
      part.settleAll(SenderBudget.busy(bytes));
      return;
    }
    Call call = part.call();
    Entry entry =
        new Entry(
            place, call.sequence(), call.deadline() - origin, ++serial, part.heapBytes(), part);
    bySequence.add(entry);
    byPlace.add(entry);
    byDeadline.add(entry);
    count(place, entry.bytes());
  }

  private void count(long place, long change) {
    bytes += change;
    bytesByPlace.compute(
        place,
        (same, had) -> {
          long now = (had == null ? 0 : had) + change;
          return now == 0 ? null : now;
        });
  }

  private static long placeOf(Ranks ranks) {
    List<Ranks.Run> runs = ranks.runs();
    int distance = runs.get(runs.size() - 1).end() - 1 - ranks.first();
    return place(Integer.SIZE - Integer.numberOfLeadingZeros(distance), ranks.first());
  }

  private static long place(long length, long rank) {
    return (length << Integer.SIZE) + rank;
  }

  private Part remove(Entry entry) {
    if (bySequence.remove(entry)) {
      byPlace.remove(entry);
      byDeadline.remove(entry);
      count(entry.place(), -entry.bytes());
    }
    return entry.part();
  }

  Part take() {
    return remove(bySequence.first());
  }

  List<Part> takeAll() {
    return List.copyOf(bySequence).stream().map(this::remove).toList();
  }

  /** Takes {@code ranks} out of their parts, in the order of the calls. */
  List<Part> take(Ranks ranks) {
    List<Part> taken = new ArrayList<>();
    update(ranks, part -> taken.add(part.split(ranks)));
    return taken;
  }

  /** Applies {@code action} to each part, and drops those that it empties. */
  void update(Consumer<Part> action) {
    update(List.copyOf(bySequence), action);
  }

  /** As {@link #update(Consumer)}, for the parts that have any of {@code ranks}. */
  void update(Ranks ranks, Consumer<Part> action) {
    if (isEmpty()) {
      return;
    }
    NavigableSet<Entry> near = new TreeSet<>(bySequence.comparator());
    anyNear(
        ranks,
        entry -> {
          near.add(entry);
          return false;
        });
    update(
        near,
        part -> {
          if (part.ranks().intersects(ranks)) {
            action.accept(part);
          }
        });
  }

  private void update(Collection<Entry> entries, Consumer<Part> action) {
    for (Entry entry : entries) {
      action.accept(entry.part());
      if (entry.part().isEmpty()) {
        remove(entry);
      }
    }
  }

  /** Whether a call waits for any of {@code ranks}. */
  boolean has(Ranks ranks) {
    return (ranks.size() == 1 && bytesByPlace.containsKey(place(0, ranks.first())))
        || has(ranks, any -> true);
  }

  /** Whether a call that passes {@code test} waits for any of {@code ranks}. */
  boolean has(Ranks ranks, Predicate<Call> test) {
    return anyNear(
        ranks, entry -> test.test(entry.part().call()) && entry.part().ranks().intersects(ranks));
  }

  /** Tests the entries that may have any of {@code ranks}, until one passes. */
  private boolean anyNear(Ranks ranks, Predicate<Entry> test) {
    for (Entry lowest = byPlace.ceiling(bound(0)); lowest != null; ) {
      long length = lowest.place() >> Integer.SIZE;
      long from = place(length, 0);
      for (Ranks.Run run : ranks.runs()) {
        long to = place(length, run.end());
        from = Math.max(from, place(length, run.start() - (1L << length) + 1));
        for (Entry entry : byPlace.subSet(bound(from), bound(to))) {
          if (test.test(entry)) {
            return true;
          }
        }
        from = to;
      }
      lowest = byPlace.ceiling(bound(place(length + 1, 0)));
    }
    return false;
  }

  private static Entry bound(long place) {
    return new Entry(place, 0, 0, 0, 0, null);
  }

  /** Completes the parts whose deadline is not after {@code time}. */
  void expire(long time, Outcome outcome) {
    while (!isEmpty() && byDeadline.first().deadline() <= time - origin) {
      remove(byDeadline.first()).settleAll(outcome);
    }
  }
}
