package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Retains the unprocessed messages of a mesh's terminated actors, for as long as their controller
 * expects successors on this proc. Otherwise it returns the asks to their senders, and reports the
 * number of casts that it drops. Confined to the agent's context.
 *
 * @param <M> the messages of an inbox
 */
public final class Handover<M extends InboxMessage> {

  private static final Duration INTERVAL = Duration.ofMillis(250);

  /** How long inboxes wait for a controller that does not answer, as during its failover. */
  private static final Duration CONTROLLER_TIMEOUT = Duration.ofMinutes(1);

  private final Scheduler scheduler;
  private final ControllerCalls controller;
  private final Runnable onDiscarded;
  private final Map<Integer, List<Kept>> keptByRank = new TreeMap<>();

  /** The entries that wait for the next query, which asks for all of them. */
  private final Set<Kept> due = new LinkedHashSet<>();

  private Ranks ranks = Ranks.none();
  private long timer = Scheduler.NO_TIMER;

  /** The inboxes of ranks that terminated together. */
  private final class Kept {
    private final SpawnActors spawn;
    private final MeshEvent end;
    private final Map<Integer, List<M>> inboxes = new TreeMap<>();
    private Duration answeredAt = scheduler.now();

    Kept(SpawnActors spawn, MeshEvent end) {
      this.spawn = spawn;
      this.end = end;
    }

    Ranks ranks() {
      return ranksOf(inboxes);
    }
  }

  /** Calls {@code onDiscarded} after it has discarded inboxes. */
  public Handover(Scheduler scheduler, ControllerCalls controller, Runnable onDiscarded) {
    this.scheduler = scheduler;
    this.controller = controller;
    this.onDiscarded = onDiscarded;
  }

  /**
   * Takes the inboxes of ranks that have terminated with {@code end}.
   *
   * @param replaced the ranks whose successors have already received later messages
   * @param mayKeep false if this proc starts no successors
   * @return completed once each message waits for a successor, or its loss was reported
   */
  public Future<?> accept(
      SpawnActors spawn,
      MeshEvent end,
      Map<Integer, Unprocessed<M>> inboxes,
      Ranks replaced,
      boolean mayKeep) {
    Kept entry = new Kept(spawn, end);
    inboxes.forEach(
        (rank, unprocessed) -> entry.inboxes.put(rank, new ArrayList<>(unprocessed.messages())));
    inboxes
        .keySet()
        .forEach(rank -> keptByRank.computeIfAbsent(rank, first -> new ArrayList<>()).add(entry));
    ranks = ranks.union(entry.ranks());
    int overtaken = inboxes.values().stream().mapToInt(Unprocessed::overtakenCasts).sum();
    return Future.join(
        controller.reportDropped(spawn, end.withRanks(entry.ranks()), overtaken),
        discard(entry, replaced, false),
        mayKeep ? checkSuccessors(List.of(entry)) : discard(entry, entry.ranks(), true));
  }

  public boolean isEmpty() {
    return ranks.isEmpty();
  }

  /** The ranks whose successors must get no other message before {@link #handOver}. */
  public Ranks ranks() {
    return ranks;
  }

  /** Passes the inboxes of {@code running} to {@code successors}, by rank. */
  public void handOver(Ranks running, BiConsumer<Integer, List<M>> successors) {
    keptFor(running).forEach(entry -> remove(entry, running).forEach(successors));
  }

  /** Discards all inboxes, because no successor starts here. Completes once that is reported. */
  public Future<?> discardAll() {
    return Future.join(
        keptFor(ranks).stream().map(entry -> discard(entry, entry.ranks(), true)).toList());
  }

  /**
   * Asks the controller which successors will start here, and discards the other inboxes. Repeats
   * periodically, because a restart can be cancelled or moved at any time.
   */
  private Future<?> checkSuccessors(List<Kept> entries) {
    Ranks.Builder asked = Ranks.builder();
    for (Kept entry : entries) {
      entry.inboxes.keySet().forEach(asked::add);
      entry.inboxes.values().forEach(inbox -> inbox.removeIf(Handover::expire));
    }
    Ranks wanted = asked.build();
    if (wanted.isEmpty()) {
      return Future.succeededFuture();
    }
    SpawnActors spawn = ControllerCalls.oldest(entries.stream().map(entry -> entry.spawn).toList());
    return controller
        .findSuccessors(spawn, wanted)
        .transform(
            answer -> Future.join(entries.stream().map(entry -> onAnswer(entry, answer)).toList()));
  }

  private Future<?> onAnswer(Kept entry, AsyncResult<Ranks> expected) {
    Ranks unexpected;
    if (expected.succeeded()) {
      entry.answeredAt = scheduler.now();
      unexpected = entry.ranks().minus(expected.result());
    } else {
      unexpected = mayAnswerLater(entry) ? Ranks.none() : entry.ranks();
    }
    if (due.isEmpty()) {
      timer = scheduler.after(INTERVAL, this::checkDue);
    }
    due.add(entry);
    return discard(entry, unexpected, true);
  }

  private void checkDue() {
    Map<String, List<Kept>> byController =
        due.stream().collect(Collectors.groupingBy(entry -> entry.spawn.controller()));
    due.clear();
    byController.values().forEach(this::checkSuccessors);
  }

  private List<Kept> keptFor(Ranks wanted) {
    return ranks.intersect(wanted).stream()
        .boxed()
        .flatMap(rank -> keptByRank.get(rank).stream())
        .distinct()
        .toList();
  }

  private boolean mayAnswerLater(Kept entry) {
    return scheduler.now().minus(entry.answeredAt).compareTo(CONTROLLER_TIMEOUT) < 0;
  }

  private Future<?> discard(Kept entry, Ranks unwanted, boolean mayResend) {
    Map<Integer, List<M>> inboxes = remove(entry, unwanted);
    if (inboxes.isEmpty()) {
      return Future.succeededFuture();
    }
    Ranks.Builder affected = Ranks.builder();
    int casts = 0;
    for (Map.Entry<Integer, List<M>> inbox : inboxes.entrySet()) {
      MeshEvent end = entry.end.withRanks(Ranks.of(inbox.getKey()));
      for (M message : inbox.getValue()) {
        if (message.isCast()) {
          affected.add(inbox.getKey());
          casts++;
        } else {
          message.refuse(end, entry.spawn.epoch(), mayResend);
        }
      }
    }
    return controller
        .reportDropped(entry.spawn, entry.end.withRanks(affected.build()), casts)
        .onComplete(reported -> onDiscarded.run());
  }

  private Map<Integer, List<M>> remove(Kept entry, Ranks unwanted) {
    Map<Integer, List<M>> removed = new TreeMap<>();
    for (int rank : entry.ranks().intersect(unwanted).stream().toArray()) {
      removed.put(rank, entry.inboxes.remove(rank));
      keptByRank.get(rank).remove(entry);
      if (keptByRank.remove(rank, List.of())) {
        ranks = ranks.minus(Ranks.of(rank));
      }
    }
    removed.values().forEach(inbox -> inbox.removeIf(Handover::expire));
    removed.values().forEach(inbox -> inbox.forEach(message -> message.setQueued(false)));
    if (entry.inboxes.isEmpty() && due.remove(entry) && due.isEmpty()) {
      scheduler.cancel(timer);
    }
    return removed;
  }

  private static boolean expire(InboxMessage message) {
    boolean expired = message.expire();
    if (expired) {
      message.setQueued(false);
    }
    return expired;
  }

  /** The keys of {@code byRank}. */
  public static Ranks ranksOf(Map<Integer, ?> byRank) {
    Ranks.Builder ranks = Ranks.builder();
    byRank.keySet().forEach(ranks::add);
    return ranks.build();
  }
}
