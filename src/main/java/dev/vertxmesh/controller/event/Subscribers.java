package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The subscribers of a mesh. One is removed if its address has no handler, if it does not answer
 * several times in a row, or if its node has left the cluster. Times exclude the stalls of this
 * node, so a stall delays a removal by its own length, and never prevents one.
 */
public final class Subscribers {

  /** The number of consecutive timeouts, when their first notice was sent, and the last one. */
  private record Misses(int count, Duration since, Duration last) {}

  private final Map<String, Subscriber> subscribers = new LinkedHashMap<>();
  private final Map<String, Misses> misses = new LinkedHashMap<>();

  /** The number of the last notice before the latest request of each subscriber. */
  private final Map<String, Long> subscribedAt = new HashMap<>();

  private final Set<String> routesOnly = new HashSet<>();
  private final int maxMisses;
  private final Duration maxSilence;
  private long handlers;

  /**
   * Creates an empty set of subscribers.
   *
   * @param maxMisses after how many unanswered notices in a row a subscriber is removed; with 1, a
   *     single lost message removes a subscriber; with many, dead ones are removed late
   * @param timeout how long a subscriber has for each answer
   */
  Subscribers(int maxMisses, Duration timeout) {
    this.maxMisses = maxMisses;
    this.maxSilence = timeout.multipliedBy(maxMisses);
  }

  void add(Subscriber subscriber, long lastNotice) {
    Subscriber replaced = subscribers.put(subscriber.address(), subscriber);
    handlers += subscriber.handlers() - (replaced == null ? 0 : replaced.handlers());
    misses.remove(subscriber.address());
    routesOnly.remove(subscriber.address());
    subscribedAt.put(subscriber.address(), lastNotice);
  }

  Optional<Subscriber> remove(String address) {
    misses.remove(address);
    routesOnly.remove(address);
    subscribedAt.remove(address);
    Optional<Subscriber> gone = Optional.ofNullable(subscribers.remove(address));
    handlers -= gone.map(Subscriber::handlers).orElse(0);
    return gone;
  }

  void acknowledged(String address) {
    misses.remove(address);
  }

  /** Notes that a hub needs only routes, unless it has subscribed again since that notice. */
  void limitToRoutes(Subscriber hub, long notice) {
    if (notice > subscribedAt.getOrDefault(hub.address(), Long.MAX_VALUE)) {
      routesOnly.add(hub.address());
    }
  }

  boolean needsOnlyRoutes(Subscriber hub) {
    return routesOnly.contains(hub.address());
  }

  /**
   * Records a timeout, and returns the subscriber if it is removed as a result. Notices that were
   * in flight together count as one miss, because one pause delays all their replies.
   */
  Optional<Subscriber> timedOut(String address, Duration sentAt, Duration now) {
    Misses before = misses.getOrDefault(address, new Misses(0, sentAt, sentAt));
    if (!subscribers.containsKey(address) || sentAt.compareTo(before.last()) < 0) {
      return Optional.empty();
    }
    misses.put(address, new Misses(before.count() + 1, before.since(), now));
    return before.count() + 1 >= maxMisses && now.minus(before.since()).compareTo(maxSilence) >= 0
        ? remove(address)
        : Optional.empty();
  }

  List<Subscriber> nodeLeft(String node) {
    List<Subscriber> gone =
        subscribers.values().stream().filter(one -> one.node().equals(node)).toList();
    gone.forEach(one -> remove(one.address()));
    return gone;
  }

  public Collection<Subscriber> all() {
    return List.copyOf(subscribers.values());
  }

  Optional<Subscriber> find(String address) {
    return Optional.ofNullable(subscribers.get(address));
  }

  int addresses() {
    return subscribers.size();
  }

  public int count() {
    return (int) Math.min(handlers, Integer.MAX_VALUE);
  }
}
