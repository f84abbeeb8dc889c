package dev.vertxmesh.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The events of each rank since it last ran: how it terminated, and whether it is being restarted.
 * For a rank that keeps failing to start, only the last attempt is kept.
 */
public final class RankHistory {

  private final Map<MeshEvent, Ranks> events = new LinkedHashMap<>();
  private Ranks restarting = Ranks.none();

  /** Adds an event. Returns it for the ranks that did not have it yet, or empty for a duplicate. */
  public Optional<MeshEvent> add(MeshEvent event) {
    MeshEvent key = event.withRanks(Ranks.none());
    Ranks before = events.get(key);
    Ranks added = before == null ? event.ranks() : event.ranks().minus(before);
    if (before != null && added.isEmpty()) {
      return Optional.empty();
    }
    if (event.isComingBack()) {
      if (restarting.intersects(added)) {
        forgetEarlierAttempts(added);
      }
      restarting = restarting.union(added);
    }
    events.put(key, before == null ? added : before.union(added));
    return Optional.of(event.withRanks(added));
  }

  private void forgetEarlierAttempts(Ranks ranks) {
    List<Map.Entry<MeshEvent, Ranks>> latestFirst = new ArrayList<>(events.entrySet());
    Collections.reverse(latestFirst);
    Ranks superseded = Ranks.none();
    for (Map.Entry<MeshEvent, Ranks> event : latestFirst) {
      if (event.getValue().intersects(ranks)) {
        if (event.getKey().isComingBack()) {
          superseded = superseded.union(event.getValue().intersect(ranks));
        }
        forget(event.getKey(), superseded);
      }
    }
  }

  private void forget(MeshEvent event, Ranks ranks) {
    Ranks eventRanks = events.get(event);
    if (eventRanks.intersects(ranks)) {
      Ranks remaining = eventRanks.minus(ranks);
      if (remaining.isEmpty()) {
        events.remove(event);
      } else {
        events.put(event, remaining);
      }
    }
  }

  /** Drops the events of ranks that are running again. */
  public void forget(Ranks running) {
    restarting = restarting.minus(running);
    List.copyOf(events.keySet()).forEach(event -> forget(event, running));
  }

  public void clear() {
    events.clear();
    restarting = Ranks.none();
  }

  /** How many different events there are. */
  public int size() {
    return events.size();
  }

  /** The ranks with an event. */
  public Ranks ranks() {
    return events.values().stream().reduce(Ranks.none(), Ranks::union);
  }

  /** The events in their order, each with its ranks. */
  public List<MeshEvent> events() {
    return events.entrySet().stream()
        .map(entry -> entry.getKey().withRanks(entry.getValue()))
        .toList();
  }
}
