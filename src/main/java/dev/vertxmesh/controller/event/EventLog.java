package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.stored.SavedLog;
import dev.vertxmesh.model.FrequentCauses;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.RankHistory;
import dev.vertxmesh.model.Ranks;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The event log of a mesh. It keeps the latest notices, for receivers that missed some, and the
 * history of the ranks with the details of each event. Confined to one context.
 */
public final class EventLog {

  /** Beyond this many distinct events of ranks that are down, further events are abbreviated. */
  private static final int MAX_DETAILED_EVENTS = 300;

  /** An event of more keys is saved without them, because the log is saved with every plan. */
  private static final int MAX_SAVED_KEYS = 8;

  /** The kinds of event that are kept in the history of a rank. */
  private static final Set<Kind> RETAINED_KINDS =
      EnumSet.of(
          Kind.FAILED,
          Kind.STOPPED,
          Kind.RESTARTING,
          Kind.RESTARTED,
          Kind.MOVING,
          Kind.MOVED,
          Kind.GAVE_UP,
          Kind.OTHER,
          Kind.ENDED);

  private final String mesh;
  private final long epoch;
  private final Limits limits;
  private final Deque<Notice> recent = new ArrayDeque<>();

  private final RankHistory history;
  private final DowntimeLog downtime = new DowntimeLog();
  private final Map<MeshEvent, Entry> past = new LinkedHashMap<>();
  private Optional<MeshEvent> stop = Optional.empty();
  private Optional<MeshEvent> last = Optional.empty();
  private long sequence;
  private long saved;
  private int recentEvents;
  private long entries;
  private long forgotten;

  /**
   * The retention limits.
   *
   * @param notices how many events are kept for receivers that missed some; older ones are replaced
   *     by a summary
   * @param past how many past events are kept with their evidence; an event of several ranks counts
   *     once; 0 for none
   * @param retention how long past events are kept; zero for no limit
   */
  public record Limits(int notices, int past, Duration retention) {}

  private record Entry(long number, Ranks ranks, Duration since) {}

  public EventLog(String mesh, long epoch, Limits limits) {
    this.mesh = mesh;
    this.epoch = epoch;
    this.limits = limits;
    this.history = new RankHistory();
  }

  public Notice record(MeshEvent happened, Duration now) {
    return record(List.of(happened), now);
  }

  /** Records events that travel in one notice. */
  Notice record(List<MeshEvent> happened, Duration now) {
    List<MeshEvent> events = new ArrayList<>();
    happened.forEach(event -> events.add(addToHistory(event, now)));
    Notice notice = new Notice(mesh, epoch, ++sequence, false, events);
    recent.addLast(notice);
    recentEvents += events.size();
    while (recentEvents > limits.notices()) {
      recentEvents -= recent.removeFirst().failures().size();
    }
    return notice;
  }

  /** Returns the event as it is sent. */
  private MeshEvent addToHistory(MeshEvent happened, Duration now) {
    MeshEvent failure = history.size() < MAX_DETAILED_EVENTS ? happened : happened.brief();
    MeshEvent event = happened.event();
    if (event.kind() == Kind.ENDED) {
      last = Optional.of(failure);
    } else if (event.kind() == Kind.STOPPED && failure.isMeshWide()) {
      stop = Optional.of(failure);
    } else if (event.isEnd() || event.isComingBack() || event.kind() == Kind.GAVE_UP) {
      history.add(failure);
    } else if (event.isBack()) {
      history.forget(failure.ranks());
    }
    downtime.onEvent(happened);
    if (retains(event)) {
      remember(happened, now);
      forget(now);
    }
    return failure;
  }

  static boolean retains(MeshEvent event) {
    return RETAINED_KINDS.contains(event.kind());
  }

  DowntimeLog downtime() {
    return downtime;
  }

  private void remember(MeshEvent event, Duration now) {
    past.merge(
        event.withRanks(Ranks.none()),
        new Entry(++entries, event.ranks(), now),
        (before, more) ->
            new Entry(before.number(), before.ranks().union(more.ranks()), before.since()));
  }

  /** Forgets the terminations of ranks that scaling has removed or added again. */
  public void forget(Ranks ranks) {
    history.forget(ranks);
    downtime.forget(ranks);
  }

  /** Clears the termination of the mesh, because the mesh runs again. */
  public void reopen() {
    last = Optional.empty();
  }

  /** A heartbeat: a notice without events, with the number of the last notice. */
  public Notice heartbeat() {
    return new Notice(mesh, epoch, sequence, false, List.of());
  }

  /**
   * Summarizes the history in one notice: terminated ranks, and the mesh's stop and termination.
   */
  public Notice replay() {
    List<MeshEvent> present = new ArrayList<>(history.events());
    stop.ifPresent(present::add);
    last.ifPresent(present::add);
    return new Notice(mesh, epoch, sequence, true, present);
  }

  /**
   * The notices after {@code seen}, in order; the replay if some of them are no longer kept.
   *
   * @param seen the number of the last notice that the receiver has
   */
  public List<Notice> since(long seen) {
    long oldest = recent.isEmpty() ? sequence + 1 : recent.getFirst().sequence();
    if (seen + 1 < oldest) {
      return List.of(replay());
    }
    return recent.stream().filter(notice -> notice.sequence() > seen).toList();
  }

  public List<MeshEvent> failures() {
    return history.events().stream().filter(MeshEvent::isFailure).toList();
  }

  /** The latest event, other than a stop, of the ranks that are down; empty if none has failed. */
  public Optional<MeshEvent> latestProblem() {
    return history.latest(MeshEvent::isFailure).isEmpty()
        ? Optional.empty()
        : history.latest(event -> event.kind() != Kind.STOPPED);
  }

  /** The known causes of the latest terminations of ranks. */
  FrequentCauses causes(Ranks ranks) {
    FrequentCauses causes = new FrequentCauses();
    history.countCauses(ranks, causes::add);
    return causes;
  }

  /** The requested stop of the whole mesh, if there was one. */
  public Optional<MeshEvent> stop() {
    return stop;
  }

  /** The latest terminations of ranks, oldest first. */
  public List<MeshEvent> latestTerminations(int maxEvents, Duration now) {
    List<MeshEvent> ends =
        page(Long.MAX_VALUE, Integer.MAX_VALUE, now).events().stream()
            .filter(event -> event.isEnd() || event.kind() == Kind.ENDED)
            .toList();
    return ends.subList(Math.max(0, ends.size() - maxEvents), ends.size());
  }

  /** A page of events, oldest first, with the cursor of the preceding page: 0 if there is none. */
  record Page(List<MeshEvent> events, long earlier) {}

  /** Returns the last {@code maxEvents} events whose entry number is below {@code before}. */
  Page page(long before, int maxEvents, Duration now) {
    forget(now);
    List<Map.Entry<MeshEvent, Entry>> earlier =
        past.entrySet().stream().filter(entry -> entry.getValue().number() < before).toList();
    List<Map.Entry<MeshEvent, Entry>> page =
        earlier.subList(Math.max(0, earlier.size() - maxEvents), earlier.size());
    return new Page(
        page.stream().map(entry -> entry.getKey().withRanks(entry.getValue().ranks())).toList(),
        page.size() < earlier.size() ? page.get(0).getValue().number() : 0);
  }

  /** The termination events of the ranks that are down, each with what happens next. */
  public List<MeshEvent> terminations(Ranks ranks) {
    List<MeshEvent> ends = new ArrayList<>();
    Ranks left = ranks;
    List<MeshEvent> latestFirst = new ArrayList<>(history.events(ranks));
    Collections.reverse(latestFirst);
    for (MeshEvent event : latestFirst) {
      if (event.isEnd() && event.ranks().intersects(left)) {
        ends.add(event.withRanks(event.ranks().intersect(left)));
        left = left.minus(event.ranks());
      }
    }
    Ranks others = left;
    if (!others.isEmpty()) {
      stop.or(() -> last).ifPresent(event -> ends.add(event.withRanks(others)));
    }
    return ends;
  }

  /** How many notices there were since the log was last saved. */
  public long unsaved() {
    return sequence - saved;
  }

  public SavedLog save(int maxPast, Duration now) {
    saved = sequence;
    List<MeshEvent> latest =
        page(Long.MAX_VALUE, maxPast, now).events().stream().map(MeshEvent::brief).toList();
    List<MeshEvent> ends = history.events();
    // Keys are never given up, so a successor learns the other causes from their next attempts.
    boolean abridged = ends.size() > MAX_DETAILED_EVENTS && !ends.get(0).keysByRank().isEmpty();
    return new SavedLog(
        withFewKeys(ends.subList(abridged ? ends.size() - MAX_DETAILED_EVENTS : 0, ends.size())),
        withFewKeys(latest),
        sequence);
  }

  private static List<MeshEvent> withFewKeys(List<MeshEvent> events) {
    return events.stream()
        .map(event -> event.ranks().size() > MAX_SAVED_KEYS ? event.withKeys(List.of()) : event)
        .toList();
  }

  /** Restores the saved log, and skips {@code unsaved} sequence numbers that may have been used. */
  void restore(SavedLog log, long unsaved, Duration now) {
    log.ends().forEach(history::add);
    log.ends().forEach(downtime::inherit);
    log.past().forEach(event -> remember(event, now));
    sequence = log.sequence() + unsaved;
  }

  public long forgotten() {
    return forgotten;
  }

  private void forget(Duration now) {
    Iterator<Entry> oldest = past.values().iterator();
    while (oldest.hasNext() && (isOld(oldest.next(), now) || past.size() > limits.past())) {
      oldest.remove();
      forgotten++;
    }
  }

  private boolean isOld(Entry entry, Duration now) {
    return !limits.retention().isZero()
        && now.minus(entry.since()).compareTo(limits.retention()) > 0;
  }
}
