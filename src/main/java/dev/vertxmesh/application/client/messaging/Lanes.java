package dev.vertxmesh.application.client.messaging;

import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A caller sends messages 1, 2 and 3 to a key whose verticle is moving to another JVM. Message 1
 * comes back undelivered, and is to be sent again, while 2 and 3 are still on their way to the old
 * JVM. If message 1 went to the new JVM at once, a new message 4 could follow it there, and
 * overtake 2 and 3.
 *
 * <p>This class keeps the messages for each key in order. Each key has a <em>lane</em>, which holds
 * its messages that have no outcome yet. One that comes back undelivered blocks its lane until all
 * later messages have come back too. Thread-safe.
 *
 * @param <R> the route of a message
 */
public final class Lanes<R> {

  /** The messages for one key that were sent and have no outcome yet. */
  public static final class Lane<R> {

    private final String key;
    private final R route;
    private volatile long blockedFrom = Long.MAX_VALUE;
    private volatile long lastDelivered;

    // Guarded by the map of the lanes
    private final NavigableSet<Long> open = new TreeSet<>();
    private long deadline;

    private Lane(String key, R route, long deadline) {
      this.key = key;
      this.route = route;
      this.deadline = deadline;
    }

    /** The route of its first message. */
    public R route() {
      return route;
    }

    public boolean isBlocked() {
      return blockedFrom != Long.MAX_VALUE;
    }

    /** Whether a later message may have been delivered, so that this one must not be any more. */
    public boolean isOvertaken(long sequence) {
      return lastDelivered > sequence;
    }
  }

  private final Map<String, Lane<R>> lanes = new ConcurrentHashMap<>();

  /**
   * Notes a message that is about to be sent.
   *
   * @param deadline by {@link System#nanoTime}, when it no longer counts even without an outcome
   */
  public Lane<R> enter(String key, R route, long sequence, long deadline) {
    return lanes.compute(
        key,
        (same, known) -> {
          Lane<R> lane = known == null ? new Lane<>(key, route, deadline) : known;
          lane.open.add(sequence);
          lane.deadline = deadline - lane.deadline > 0 ? deadline : lane.deadline;
          return lane;
        });
  }

  /** Notes the outcome of a message. */
  public void leave(Lane<R> lane, long sequence, boolean delivered) {
    lanes.computeIfPresent(
        lane.key,
        (key, current) -> {
          if (current == lane) {
            lane.open.remove(sequence);
            lane.lastDelivered = Math.max(lane.lastDelivered, delivered ? sequence : 0);
          }
          return current.open.isEmpty() && !current.isBlocked() ? null : current;
        });
  }

  /**
   * Blocks a lane until the messages from {@code sequence} on have left it. An earlier one does not
   * count, because it may take minutes.
   *
   * @return false if the lane was overdue meanwhile, so that later messages may have passed
   */
  public boolean block(Lane<R> lane, long sequence) {
    return lane
        == lanes.computeIfPresent(
            lane.key,
            (key, current) -> {
              lane.blockedFrom = Math.min(lane.blockedFrom, sequence);
              return current;
            });
  }

  public boolean isBlocked(String key) {
    Lane<R> lane = lanes.get(key);
    return lane != null && lane.isBlocked();
  }

  /** Unblocks the lanes that wait for nothing any more, and forgets those that are overdue. */
  public void clear(long now) {
    for (String key : lanes.keySet()) {
      lanes.computeIfPresent(key, (same, lane) -> now - lane.deadline > 0 ? null : cleared(lane));
    }
  }

  /** A lane stays while an earlier message is open, because that may still come back in time. */
  private Lane<R> cleared(Lane<R> lane) {
    if (lane.open.isEmpty()) {
      return null;
    }
    if (lane.open.ceiling(lane.blockedFrom) == null) {
      lane.blockedFrom = Long.MAX_VALUE;
    }
    return lane;
  }
}
