package dev.vertxmesh.model;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The events of each rank since it last ran: how it terminated, and whether it is being restarted.
 * For a rank that keeps failing to start, only the last attempt is kept.
 */
public final class RankHistory {

  private final Map<MeshEvent, Entry> events = new LinkedHashMap<>();

  /** The entries of each rank, oldest first. */
  private RankMap<List<Entry>> byRank = RankMap.empty();

  private Ranks ranks = Ranks.none();
  private long added;

  /** An event without its ranks, and the ranks that still have it. */
  private static final class Entry {
    private final MeshEvent event;
    private final long number;
    private Ranks ranks = Ranks.none();

    Entry(MeshEvent event, long number) {
      this.event = event;
      this.number = number;
    }
  }

  /** Adds an event. Returns it for the ranks that did not have it yet, or empty for a duplicate. */
  public Optional<MeshEvent> add(MeshEvent event) {
    int known = events.size();
    Entry entry =
        events.computeIfAbsent(event.withRanks(Ranks.none()), key -> new Entry(key, ++added));
    Ranks fresh = event.ranks().minus(entry.ranks);
    if (events.size() == known && fresh.isEmpty()) {
      return Optional.empty();
    }
    entry.ranks = entry.ranks.union(fresh);
    byRank
        .groups(fresh)
        .forEach(
            (earlier, some) -> {
              int attempt = event.isComingBack() ? startOfLatestAttempt(earlier) : 0;
              forget(earlier.subList(0, attempt), some);
              Stream<Entry> kept = earlier.stream().skip(attempt);
              byRank = byRank.with(some, Stream.concat(kept, Stream.of(entry)).toList());
            });
    byRank = byRank.with(fresh.minus(ranks), List.of(entry));
    ranks = ranks.union(fresh);
    return Optional.of(event.withRanks(fresh));
  }

  /** The position after the last announcement of a restart; 0 if there is none. */
  private static int startOfLatestAttempt(List<Entry> entries) {
    int position = entries.size();
    while (position > 0 && !entries.get(position - 1).event.isComingBack()) {
      position--;
    }
    return position;
  }

  private void forget(List<Entry> entries, Ranks some) {
    for (Entry entry : entries) {
      entry.ranks = entry.ranks.minus(some);
      if (entry.ranks.isEmpty()) {
        events.remove(entry.event);
      }
    }
  }

  /** Drops the events of ranks that are running again. */
  public void forget(Ranks running) {
    Ranks known = ranks.intersect(running);
    byRank.groups(known).forEach(this::forget);
    byRank = byRank.without(known);
    ranks = ranks.minus(known);
  }

  public void clear() {
    events.clear();
    byRank = RankMap.empty();
    ranks = Ranks.none();
  }

  /** How many different events there are. */
  public int size() {
    return events.size();
  }

  /** The ranks with an event. */
  public Ranks ranks() {
    return ranks;
  }

  /** The events in their order, each with its ranks. */
  public List<MeshEvent> events() {
    return events.values().stream().map(entry -> entry.event.withRanks(entry.ranks)).toList();
  }

  /** The latest event that passes {@code test}, which gets each one without its ranks. */
  public Optional<MeshEvent> latest(Predicate<MeshEvent> test) {
    Entry latest = null;
    for (Entry entry : events.values()) {
      latest = test.test(entry.event) ? entry : latest;
    }
    return Optional.ofNullable(latest).map(entry -> entry.event.withRanks(entry.ranks));
  }

  /** Passes the cause of the latest termination of these ranks, and how many have it. */
  public void countCauses(Ranks among, ObjIntConsumer<Cause> counter) {
    byRank
        .groups(among)
        .forEach(
            (entries, some) -> {
              for (int index = entries.size() - 1; index >= 0; index--) {
                if (entries.get(index).event.isEnd()) {
                  counter.accept(entries.get(index).event.cause(), some.size());
                  return;
                }
              }
            });
  }

  /** The events of these ranks in their order, each with those of the ranks that have it. */
  public List<MeshEvent> events(Ranks among) {
    Map<Entry, Ranks> found = new HashMap<>();
    byRank
        .groups(among)
        .forEach((entries, some) -> entries.forEach(one -> found.merge(one, some, Ranks::union)));
    List<Entry> entries = new ArrayList<>(found.keySet());
    entries.sort(Comparator.comparingLong(entry -> entry.number));
    return entries.stream().map(entry -> entry.event.withRanks(found.get(entry))).toList();
  }
}
