package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.LifecycleMessages.CastPage;
import dev.vertxmesh.protocol.LifecycleMessages.FetchCasts;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import dev.vertxmesh.protocol.LifecycleMessages.Predecessor;
import dev.vertxmesh.protocol.LifecycleMessages.Successors;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Retains the unprocessed messages of a mesh's terminated actors, for as long as their controller
 * expects successors. One on this proc inherits them all. One on another proc fetches the casts
 * before it takes any other message, and the asks return to their senders. Casts that no successor
 * gets are dropped, and their number is reported. Confined to the agent's context.
 */
public final class Handover {

  private static final Duration INTERVAL = Duration.ofMillis(250);

  /** How long inboxes wait for a controller that does not answer, as during its failover. */
  private static final Duration CONTROLLER_TIMEOUT = Duration.ofMinutes(1);

  /** While so many first queries are open, further terminations share the next one. */
  private static final int MAX_OPEN_QUERIES = 4;

  /** Each check visits all inboxes, so thousands of them are checked less often. */
  private static final int INBOXES_PER_MILLISECOND = 5;

  private final Scheduler scheduler;
  private final ControllerCalls controller;
  private final Runnable onDiscarded;
  private final Map<Integer, List<Kept>> keptByRank = new TreeMap<>();
  private final Map<Taker, Transfer> transfers = new LinkedHashMap<>();
  private final Set<Fetch> fetches = new LinkedHashSet<>();
  private final List<Promise<Void>> awaitingEmpty = new ArrayList<>();

  /** The entries that wait for the next query, which asks for all of them. */
  private final Set<Kept> due = new LinkedHashSet<>();

  /** The entries that wait for their first query, by the incarnation that it names. */
  private final Map<Asker, Query> unasked = new LinkedHashMap<>();

  private int openQueries;
  private Ranks ranks = Ranks.none();
  private Ranks withCasts = Ranks.none();
  private Ranks fetching = Ranks.none();
  private int unreportedLosses;
  private boolean closed;
  private long timer = Scheduler.NO_TIMER;
  private long closeTimer = Scheduler.NO_TIMER;

  private record Asker(String controller, long incarnation) {}

  private record Query(List<Kept> entries, Promise<Void> answered) {}

  /** The instances that fetch their casts together. */
  private record Taker(long incarnation, Ranks ranks) {}

  /** The inboxes of ranks that terminated, or were fetched, together. */
  private final class Kept {
    private final SpawnActors spawn;
    private final MeshEvent end;
    private final Map<Integer, List<InboxMessage>> inboxes = new TreeMap<>();
    private Duration answeredAt = scheduler.now();

    /** The ranks whose asks have returned to their senders. */
    private Ranks leaving = Ranks.none();

    Kept(SpawnActors spawn, MeshEvent end) {
      this.spawn = spawn;
      this.end = end;
    }

    Ranks ranks() {
      return ranksOf(inboxes);
    }
  }

  /** Calls {@code onDiscarded} after inboxes have left it for another proc, or for good. */
  public Handover(Scheduler scheduler, ControllerCalls controller, Runnable onDiscarded) {
    this.scheduler = scheduler;
    this.controller = controller;
    this.onDiscarded = onDiscarded;
  }

  /**
   * Takes the inboxes of ranks that have terminated with {@code end}.
   *
   * @param replaced the ranks whose successors have already received later messages
   * @return completed once each message waits for a successor, or its loss was reported
   */
  public Future<?> accept(
      SpawnActors spawn,
      MeshEvent end,
      Map<Integer, ? extends Unprocessed<? extends InboxMessage>> inboxes,
      Ranks replaced) {
    Kept entry = new Kept(spawn, end);
    inboxes.forEach(
        (rank, unprocessed) -> entry.inboxes.put(rank, new ArrayList<>(unprocessed.messages())));
    keep(entry);
    int overtaken = inboxes.values().stream().mapToInt(Unprocessed::overtakenCasts).sum();
    return Future.join(
        controller.reportDropped(spawn, end.withRanks(entry.ranks()), overtaken),
        discard(entry, replaced, false),
        closed ? discard(entry, entry.ranks(), true) : checkFirst(entry));
  }

  private void keep(Kept entry) {
    Ranks.Builder casts = Ranks.builder();
    entry.inboxes.forEach(
        (rank, inbox) -> {
          keptByRank.computeIfAbsent(rank, first -> new ArrayList<>()).add(entry);
          if (inbox.stream().anyMatch(InboxMessage::isCast)) {
            casts.add(rank);
          }
        });
    ranks = ranks.union(entry.ranks());
    withCasts = withCasts.union(casts.build());
  }

  public boolean isEmpty() {
    return ranks.isEmpty() && transfers.isEmpty() && fetches.isEmpty();
  }

  /** The ranks whose successors must get no other message before {@link #handOver}. */
  public Ranks ranks() {
    return ranks.union(fetching);
  }

  /** The ranks whose successors on other procs have casts to fetch. */
  public Ranks withCasts() {
    return withCasts;
  }

  /** Passes the inboxes of {@code running} to {@code successors}, which dequeue the messages. */
  public void handOver(Ranks running, BiConsumer<Integer, List<InboxMessage>> successors) {
    keptFor(running).forEach(entry -> remove(entry, running).forEach(successors));
    checkEmpty();
  }

  // Moves

  /**
   * Fetches the casts that the predecessors of {@code spawn} have left on other procs. Until that
   * has completed, its instances must neither count as running, nor release their ranks.
   */
  public Future<?> onStart(SpawnActors spawn) {
    closed = false;
    scheduler.cancel(closeTimer);
    closeTimer = Scheduler.NO_TIMER;
    return Future.join(
        spawn.predecessors().orElse(List.of()).stream().map(one -> fetch(spawn, one)).toList());
  }

  private Future<?> fetch(SpawnActors spawn, Predecessor predecessor) {
    // These ranks have been elsewhere since they left anything here.
    keptFor(predecessor.ranks()).forEach(entry -> discard(entry, predecessor.ranks(), false));
    Fetch fetch = new Fetch(controller, spawn, predecessor);
    fetches.add(fetch);
    fetching = fetching.union(predecessor.ranks());
    return fetch
        .start()
        .map(
            casts -> {
              fetches.remove(fetch);
              fetching = fetching.minus(predecessor.ranks());
              keepFetched(spawn, predecessor.ranks(), casts);
              checkEmpty();
              return casts.size();
            });
  }

  private void keepFetched(SpawnActors spawn, Ranks moved, List<MovedCast> casts) {
    if (casts.isEmpty()) {
      return;
    }
    Subject subject = new Subject(Subject.Kind.ACTOR, spawn.mesh() + "[" + moved + "]");
    Cause cause = Cause.of(DetectedBy.POLL, "it has not started after its move");
    MeshEvent end = MeshEvent.ended(subject, Status.STOPPED, cause, Instant.now());
    Kept entry = new Kept(spawn, new MeshEvent(spawn.mesh(), moved, end));
    for (MovedCast cast : casts) {
      entry
          .inboxes
          .computeIfAbsent(cast.rank(), first -> new ArrayList<>())
          .add(new FetchedCast(cast));
    }
    keep(entry);
    checkLater(entry);
  }

  /** Answers a successor on another proc. Its first request takes the casts of its ranks. */
  public CastPage onFetch(FetchCasts request) {
    Taker taker = new Taker(request.incarnation(), request.ranks());
    if (request.page() == 0 && !transfers.containsKey(taker)) {
      beginTransfer(taker);
    }
    return Optional.ofNullable(transfers.get(taker))
        .map(transfer -> transfer.page(request.page()))
        .orElse(CastPage.LAST);
  }

  private void beginTransfer(Taker taker) {
    List<Kept> entries =
        keptFor(taker.ranks()).stream()
            .filter(entry -> entry.spawn.incarnation() < taker.incarnation())
            .toList();
    if (entries.isEmpty()) {
      return;
    }
    Map<Integer, List<InboxMessage>> casts = new TreeMap<>();
    for (Kept entry : entries) {
      returnAsks(entry, taker.ranks());
      remove(entry, taker.ranks())
          .forEach(
              (rank, inbox) ->
                  casts.computeIfAbsent(rank, first -> new ArrayList<>()).addAll(inbox));
    }
    Duration patience = controller.timeout().multipliedBy(Fetch.ATTEMPTS + 1);
    Transfer transfer = new Transfer(scheduler, patience, casts);
    transfers.put(taker, transfer);
    transfer
        .done()
        .onSuccess(
            lost -> {
              transfers.remove(taker);
              reportDropped(entries.get(0), ranksOf(casts), lost);
            });
  }

  /**
   * Leaves only the casts in the inboxes of ranks that move. An ask would reach the successor after
   * those, so it fails as not delivered if a cast of its own sender follows it.
   */
  private void returnAsks(Kept entry, Ranks moving) {
    Ranks affected = entry.ranks().intersect(moving).minus(entry.leaving);
    entry.leaving = entry.leaving.union(affected);
    for (int rank : affected.stream().toArray()) {
      List<InboxMessage> inbox = entry.inboxes.get(rank);
      inbox.removeIf(Handover::expire);
      Map<String, Integer> lastCasts = new HashMap<>();
      for (int index = 0; index < inbox.size(); index++) {
        if (inbox.get(index).isCast()) {
          lastCasts.put(inbox.get(index).sender(), index);
        }
      }
      MeshEvent end = entry.end.withRanks(Ranks.of(rank));
      for (int index = 0; index < inbox.size(); index++) {
        InboxMessage message = inbox.get(index);
        if (!message.isCast()) {
          message.setQueued(false);
          boolean isOvertaken = lastCasts.getOrDefault(message.sender(), -1) > index;
          message.refuse(end, entry.spawn.epoch(), !isOvertaken);
        }
      }
      inbox.removeIf(message -> !message.isCast());
    }
  }

  // Closing

  /**
   * Discards all inboxes, and those of ranks that terminate before the next start, because no
   * successor starts here. Completes once that is reported.
   */
  public Future<?> close() {
    closed = true;
    scheduler.cancel(closeTimer);
    closeTimer = Scheduler.NO_TIMER;
    List.copyOf(fetches).forEach(Fetch::finish);
    List.copyOf(transfers.values()).forEach(Transfer::finish);
    keptFor(ranks).forEach(entry -> discard(entry, entry.ranks(), true));
    return emptied();
  }

  /** Lets successors on other procs fetch their casts for that long, and then closes. */
  public void closeAfter(Duration patience) {
    if (patience.toMillis() <= 0) {
      close();
    } else if (!closed && closeTimer == Scheduler.NO_TIMER) {
      closeTimer = scheduler.after(patience, this::close);
    }
  }

  /** Completes once no message is left here, and all losses were reported. */
  public Future<?> emptied() {
    Promise<Void> empty = Promise.promise();
    awaitingEmpty.add(empty);
    checkEmpty();
    return empty.future();
  }

  private void checkEmpty() {
    if (!awaitingEmpty.isEmpty() && isEmpty() && unreportedLosses == 0) {
      List<Promise<Void>> waiting = List.copyOf(awaitingEmpty);
      awaitingEmpty.clear();
      waiting.forEach(Promise::complete);
    }
  }

  // Successors

  private Future<?> checkFirst(Kept entry) {
    Query query =
        unasked.computeIfAbsent(
            new Asker(entry.spawn.controller(), entry.spawn.incarnation()),
            first -> new Query(new ArrayList<>(), Promise.promise()));
    query.entries().add(entry);
    if (openQueries < MAX_OPEN_QUERIES) {
      sendQueries();
    }
    return query.answered().future();
  }

  private void sendQueries() {
    List<Query> queries = List.copyOf(unasked.values());
    unasked.clear();
    openQueries += queries.size();
    for (Query query : queries) {
      checkSuccessors(query.entries())
          .onComplete(
              done -> {
                openQueries--;
                query.answered().complete();
                if (openQueries < MAX_OPEN_QUERIES) {
                  sendQueries();
                }
              });
    }
  }

  /**
   * Asks the controller where successors will start, and discards the inboxes of the other ranks.
   * Repeats periodically, because a restart can be cancelled or moved at any time.
   */
  private Future<?> checkSuccessors(List<Kept> entries) {
    Ranks.Builder asked = Ranks.builder();
    for (Kept entry : entries) {
      entry.inboxes.keySet().forEach(asked::add);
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

  private Future<?> onAnswer(Kept entry, AsyncResult<Successors> answer) {
    Ranks unexpected;
    if (answer.succeeded()) {
      entry.answeredAt = scheduler.now();
      Ranks following = answer.result().elsewhere().intersect(withCasts);
      returnAsks(entry, following);
      unexpected = entry.ranks().minus(answer.result().here()).minus(following);
    } else {
      unexpected = mayAnswerLater(entry) ? Ranks.none() : entry.ranks();
    }
    checkLater(entry);
    return discard(entry, unexpected, true);
  }

  private void checkLater(Kept entry) {
    if (due.isEmpty()) {
      timer =
          scheduler.after(
              INTERVAL.plusMillis(ranks.size() / INBOXES_PER_MILLISECOND), this::checkDue);
    }
    due.add(entry);
  }

  private void checkDue() {
    due.forEach(entry -> entry.inboxes.values().forEach(inbox -> inbox.removeIf(Handover::expire)));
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
    Map<Integer, List<InboxMessage>> inboxes = remove(entry, unwanted);
    inboxes.values().forEach(inbox -> inbox.removeIf(message -> !message.dequeue()));
    if (inboxes.isEmpty()) {
      return Future.succeededFuture();
    }
    Ranks.Builder affected = Ranks.builder();
    int casts = 0;
    for (Map.Entry<Integer, List<InboxMessage>> inbox : inboxes.entrySet()) {
      MeshEvent end = entry.end.withRanks(Ranks.of(inbox.getKey()));
      for (InboxMessage message : inbox.getValue()) {
        if (message.isCast()) {
          affected.add(inbox.getKey());
          casts++;
        } else {
          message.refuse(end, entry.spawn.epoch(), mayResend);
        }
      }
    }
    return reportDropped(entry, affected.build(), casts);
  }

  private Future<?> reportDropped(Kept entry, Ranks affected, int casts) {
    unreportedLosses++;
    return controller
        .reportDropped(entry.spawn, entry.end.withRanks(affected), casts)
        .onComplete(
            reported -> {
              unreportedLosses--;
              onDiscarded.run();
              checkEmpty();
            });
  }

  private Map<Integer, List<InboxMessage>> remove(Kept entry, Ranks unwanted) {
    Map<Integer, List<InboxMessage>> removed = new TreeMap<>();
    for (int rank : entry.ranks().intersect(unwanted).stream().toArray()) {
      removed.put(rank, entry.inboxes.remove(rank));
      keptByRank.get(rank).remove(entry);
      if (keptByRank.remove(rank, List.of())) {
        ranks = ranks.minus(Ranks.of(rank));
        withCasts = withCasts.minus(Ranks.of(rank));
      }
    }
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
