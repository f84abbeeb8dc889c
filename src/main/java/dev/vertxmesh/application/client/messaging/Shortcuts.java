package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.LocalProc.LocalInbox;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;

/**
 * The inboxes in this JVM that a caller may fill from its own thread. Such a message must not
 * overtake a routed one, so each routed call occupies the lane of its rank until it has an outcome.
 * Thread-safe.
 */
final class Shortcuts {

  private static final int MAX_LANES = 4096;

  /** The lane of the calls that may reach any rank. */
  private static final int ANY_RANK = 0;

  record Shortcut(String proc, Ranks rank, LocalInbox inbox) {}

  private final Map<Integer, Shortcut> byRank = new ConcurrentHashMap<>();
  private final AtomicIntegerArray routed;

  /** The size of the mesh by which the calls in the lanes have chosen their ranks. */
  private volatile int size;

  Shortcuts(int size) {
    this.size = size;
    this.routed = new AtomicIntegerArray(1 + Math.max(1, Math.min(size, MAX_LANES)));
  }

  /** The lane of a call to {@code ranks}. After a resize, an earlier key may reach another rank. */
  int laneOf(Ranks ranks, int sizeNow) {
    if (size != sizeNow
        && IntStream.range(1, routed.length()).allMatch(lane -> routed.get(lane) == 0)) {
      size = sizeNow;
    }
    return (size == sizeNow && ranks.size() == 1)
        ? 1 + ranks.first() % (routed.length() - 1)
        : ANY_RANK;
  }

  /** Returns null if the call has to be routed. */
  Shortcut find(Ranks ranks, int lane) {
    return (lane != ANY_RANK && routed.get(lane) == 0 && routed.get(ANY_RANK) == 0)
        ? byRank.get(ranks.first())
        : null;
  }

  void occupy(int lane, Call call) {
    routed.incrementAndGet(lane);
    call.beforeCompletion(() -> routed.decrementAndGet(lane));
  }

  void add(Shortcut shortcut) {
    byRank.put(shortcut.rank().first(), shortcut);
  }

  void remove(Ranks ranks) {
    if (ranks.size() < byRank.size()) {
      ranks.stream().forEach(byRank::remove);
    } else {
      byRank.keySet().removeIf(ranks::contains);
    }
  }

  void clear() {
    byRank.clear();
  }
}
