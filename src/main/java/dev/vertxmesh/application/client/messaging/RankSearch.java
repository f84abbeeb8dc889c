package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * Holds the messages for ranks whose location is unknown, and asks the controller for it. Ranks
 * that were lost separately share their queries. A query is repeated, because one that reaches a
 * controller during its handover is never answered.
 */
final class RankSearch {

  static final Duration TIMEOUT = Duration.ofSeconds(6);

  private static final Duration LONG_POLL_WAIT = Duration.ofSeconds(1);
  private static final Outcome RESTART_TIMED_OUT =
      Outcome.failed(FailureKind.RANK_DOWN, "it is restarting, and did not run again in time");

  /** One rank that runs again answers a whole query, so this limits the cost of that event. */
  static final int MAX_LOSSES_PER_QUERY = 256;

  /** A query for more failures than this is not repeated at once when one of its ranks runs. */
  private static final int FEW_LOSSES = 16;

  /** While this many queries of one tick are unanswered, further ranks gather for the next. */
  private static final int MAX_RECENT_QUERIES = 8;

  /** Events announce the ranks that run again, so a large outage may take seconds for a round. */
  static final Duration PAUSE_PER_REPEAT = Duration.ofNanos(400_000);

  /** Sends the messages for ranks that were found. */
  interface Listener {

    /** Returns whether messages for these ranks may go there from now on. */
    boolean onFound(FoundRanks.Running running);

    void resume(List<Part> parts);

    /** Takes out the messages that need no answer, before one can fail or redirect them. */
    void deliverSelfCalls();
  }

  /** Ranks that were lost together. Their messages fail with its reason without a controller. */
  private static final class Loss {
    private final Outcome reason;

    /** A proc that has no address, or "". */
    private final String gone;

    private Ranks ranks;
    private long latestCall;

    /**
     * The incarnation that a proc has reported as terminated, which the controller may not know
     * yet. It is 0 if there is none, or if it belongs to another mesh of the same name.
     */
    private long after;

    /** The queries in flight, or null: a check is answered at once, and a poll when ranks run. */
    private Query check;

    private Query poll;

    /** Whether messages have arrived that may have to fail instead of waiting. */
    private boolean checkDue;

    Loss(Outcome reason, String gone) {
      this.reason = reason;
      this.gone = gone;
      this.ranks = reason.ranks();
      this.after =
          reason.wasReturnedToSender() ? reason.end().map(MeshEvent::incarnation).orElse(0L) : 0;
    }

    boolean isFailure() {
      return reason.end().filter(MeshEvent::isFailure).isPresent();
    }

    boolean isRefusal() {
      return reason.wasReturnedToSender() && reason.end().isEmpty();
    }
  }

  private static final class Query {
    private final Set<Loss> losses = new LinkedHashSet<>();
    private final long askedAt = System.nanoTime();
    private final boolean isCheck;

    /** An answer can only fail the calls that were made before the query. */
    private final long latestCall;

    Query(boolean isCheck, long latestCall) {
      this.isCheck = isCheck;
      this.latestCall = latestCall;
    }

    boolean follows(Call call) {
      return call.sequence() <= latestCall;
    }
  }

  /** What the losses of one query have in common. */
  private record Kind(boolean isCheck, String gone) {}

  private final Destination mesh;
  private final Listener listener;
  private final Backlog backlog;
  private final DrainCalls drains;
  private final Executor nextTurn;
  private final Set<Loss> due = new LinkedHashSet<>();

  /** The losses that wait for the next tick, because the controller lacks the proc's report. */
  private final Set<Loss> paused = new LinkedHashSet<>();

  /** The losses whose queries have brought no news, oldest first. */
  private final Set<Loss> toRepeat = new LinkedHashSet<>();

  private final Set<Query> unanswered = new LinkedHashSet<>();
  private final Set<Query> recent = new LinkedHashSet<>();
  private RankMap<Loss> losses = RankMap.empty();
  private Ranks ranks = Ranks.none();
  private long latestCall;
  private boolean askScheduled;
  private long repeatAt = System.nanoTime();

  /** The outcome of messages that expire while they wait. */
  private Outcome expired = RESTART_TIMED_OUT;

  RankSearch(Destination mesh, Listener listener, Backlog backlog, Executor nextTurn) {
    this.mesh = mesh;
    this.listener = listener;
    this.backlog = backlog;
    this.drains = new DrainCalls(backlog);
    this.nextTurn = nextTurn;
  }

  /** The outcome of every message while this JVM is a standby. */
  static Optional<Outcome> refusalOnStandby(Destination mesh) {
    return mesh.standby().map(why -> Outcome.failed(FailureKind.NO_QUORUM, why));
  }

  Ranks ranks() {
    return ranks;
  }

  DrainCalls drains() {
    return drains;
  }

  Backlog backlog() {
    return backlog;
  }

  /**
   * Begins to search for the ranks of {@code reason}, none of which is being searched for.
   *
   * @param gone a proc that has no address, or ""
   */
  void begin(Outcome reason, String gone, boolean pause) {
    Loss loss = new Loss(reason, gone);
    losses = losses.with(loss.ranks, loss);
    ranks = ranks.union(loss.ranks);
    if (pause) {
      paused.add(loss);
    }
  }

  /** Holds a part, all of whose ranks are being searched for. */
  void add(Part part) {
    latestCall = Math.max(latestCall, part.call().sequence());
    for (Loss loss : losses.groups(part.ranks()).keySet()) {
      loss.latestCall = Math.max(loss.latestCall, part.call().sequence());
      loss.checkDue |= part.call().isCast() || loss.isRefusal();
      askSoon(loss);
    }
    backlog.add(part);
  }

  /** Asks for the ranks of an event again, without waiting for the answers to earlier queries. */
  void askAgain(MeshEvent event) {
    for (Loss loss : losses.groups(event.isMeshWide() ? ranks : event.ranks()).keySet()) {
      loss.check = null;
      loss.poll = null;
      loss.checkDue = true;
      askSoon(loss);
    }
  }

  void tick(long now) {
    if (!backlog.isEmpty()) {
      refusalOnStandby(mesh).ifPresent(refusal -> settle(refusal.at(ranks), call -> true));
      backlog.expire(now, expired);
    }
    for (Query query : List.copyOf(unanswered)) {
      if (now - query.askedAt > LONG_POLL_WAIT.toNanos()) {
        for (Loss loss : close(query)) {
          loss.checkDue |=
              query.isCheck || loss.isRefusal() || backlog.has(loss.ranks, Call::isCast);
          toRepeat.add(loss);
        }
      }
    }
    if (now - repeatAt >= 0) {
      List<Loss> repeated = toRepeat.stream().limit(MAX_LOSSES_PER_QUERY).toList();
      repeated.forEach(toRepeat::remove);
      due.addAll(repeated);
      repeatAt = now + repeated.size() * PAUSE_PER_REPEAT.toNanos();
    }
    due.addAll(paused);
    paused.clear();
    recent.clear();
    ask();
  }

  /**
   * Completes the messages for the ranks of {@code outcome} with it, and stops searching for those
   * for which none keeps waiting.
   */
  void abandon(Outcome outcome) {
    Ranks.Builder awaited = Ranks.builder();
    backlog.update(
        outcome.ranks(),
        part -> {
          if (part.call().waitsAfter(outcome)) {
            awaited.addAll(part.ranks());
          } else {
            part.settle(outcome);
          }
        });
    losses.groups(outcome.ranks().minus(awaited.build())).forEach(this::drop);
  }

  private void drop(Loss loss, Ranks dropped) {
    loss.ranks = loss.ranks.minus(dropped);
    losses = losses.without(dropped);
    ranks = ranks.minus(dropped);
    if (loss.ranks.isEmpty()) {
      toRepeat.remove(loss);
    }
  }

  // Asking

  private boolean needsQuery(Loss loss) {
    return !paused.contains(loss) && loss.check == null && (loss.checkDue || loss.poll == null);
  }

  private void askSoon(Loss loss) {
    if (needsQuery(loss) && due.add(loss) && !askScheduled) {
      askScheduled = true;
      nextTurn.execute(
          () -> {
            askScheduled = false;
            ask();
          });
    }
  }

  private void ask() {
    if (due.isEmpty() || recent.size() >= MAX_RECENT_QUERIES) {
      return;
    }
    Map<Kind, List<Loss>> byKind = new LinkedHashMap<>();
    for (Loss loss : due) {
      if (needsQuery(loss) && backlog.has(loss.ranks)) {
        byKind
            .computeIfAbsent(new Kind(loss.checkDue, loss.gone), k -> new ArrayList<>())
            .add(loss);
      }
    }
    due.clear();
    byKind.forEach(
        (kind, all) -> {
          for (int first = 0; first < all.size(); first += MAX_LOSSES_PER_QUERY) {
            ask(kind, all.subList(first, Math.min(all.size(), first + MAX_LOSSES_PER_QUERY)));
          }
        });
  }

  private void ask(Kind kind, List<Loss> some) {
    Query query = new Query(kind.isCheck(), latestCall);
    Ranks.Builder asked = Ranks.builder();
    long after = Long.MAX_VALUE;
    for (Loss loss : some) {
      query.losses.add(loss);
      asked.addAll(loss.ranks);
      after = Math.min(after, loss.after);
      loss.checkDue = false;
      if (kind.isCheck()) {
        loss.check = query;
      } else {
        loss.poll = query;
      }
    }
    unanswered.add(query);
    recent.add(query);
    Duration wait = kind.isCheck() ? Duration.ZERO : LONG_POLL_WAIT;
    FindRanks request = new FindRanks(mesh.name(), asked.build(), after, kind.gone(), wait);
    mesh.find(request, TIMEOUT)
        .onComplete(
            (found, failure) -> {
              listener.deliverSelfCalls();
              drains.onAnswer(
                  request.ranks(),
                  failure == null ? found.stopping().orElse(List.of()) : List.of());
              boolean again = failure == null && (onAnswer(query, found) || query.isCheck);
              if (failure != null && isFinal(failure, query, request)) {
                query.losses.forEach(loss -> abandon(loss.reason.at(loss.ranks)));
              }
              boolean isOutage = query.losses.size() > FEW_LOSSES;
              for (Loss loss : close(query)) {
                boolean newCall = failure == null && loss.latestCall > query.latestCall;
                boolean awaitsEvent = isOutage && loss.isFailure() && !loss.checkDue;
                ((again || newCall) && !awaitsEvent ? due : toRepeat).add(loss);
              }
              ask();
            });
  }

  /** Ends the wait for a query, and returns the losses that were still waiting for it. */
  private List<Loss> close(Query query) {
    unanswered.remove(query);
    recent.remove(query);
    List<Loss> waiting =
        query.losses.stream()
            .filter(loss -> !loss.ranks.isEmpty() && (loss.check == query || loss.poll == query))
            .toList();
    for (Loss loss : waiting) {
      if (query.isCheck) {
        loss.check = null;
      } else {
        loss.poll = null;
      }
    }
    return waiting;
  }

  /**
   * Whether to abandon the search. A slow failure indicates a lost query or a failover; a fast one
   * means that no controller is left, unless the query had a rank that was removed meanwhile.
   */
  private boolean isFinal(Throwable failure, Query query, FindRanks request) {
    return !ErrorCode.UNAVAILABLE.matches(failure.getCause())
        && System.nanoTime() - query.askedAt < TIMEOUT.toNanos() / 2
        && Ranks.range(0, mesh.size()).containsAll(request.ranks());
  }

  // Answers

  /** Applies an answer, and returns whether it has located any rank. */
  private boolean onAnswer(Query query, FoundRanks found) {
    expired =
        found
            .noQuorum()
            .map(why -> Outcome.failed(FailureKind.NO_QUORUM, "it cannot restart: " + why))
            .orElse(RESTART_TIMED_OUT);
    for (Loss loss : query.losses) {
      if (loss.after > 0 && isOtherMesh(loss, found)) {
        loss.after = 0;
      }
    }
    Ranks.Builder located = Ranks.builder();
    Ranks.Builder mentioned = Ranks.builder().addAll(found.coming());
    for (FoundRanks.Running one : found.running()) {
      mentioned.addAll(one.ranks());
      losses
          .groups(one.ranks())
          .forEach(
              (loss, searched) -> {
                if (query.losses.contains(loss)
                    && (loss.after == 0 || one.incarnation() > loss.after)
                    && listener.onFound(
                        new FoundRanks.Running(one.agent(), searched, one.incarnation()))) {
                  drop(loss, searched);
                  located.addAll(searched);
                }
              });
    }
    for (MeshEvent end : found.ended()) {
      mentioned.addAll(end.ranks());
      losses
          .groups(end.ranks())
          .forEach(
              (loss, ended) -> {
                if (query.losses.contains(loss)) {
                  onEnded(query, end.withRanks(ended), found.coming());
                }
              });
    }
    Ranks known = mentioned.build();
    query.losses.stream()
        .filter(Loss::isRefusal)
        .forEach(loss -> settle(loss.reason.at(loss.ranks.minus(known)), query::follows));
    Ranks resumed = located.build();
    if (!resumed.isEmpty()) {
      listener.resume(backlog.take(resumed));
    }
    return !resumed.isEmpty();
  }

  /**
   * Whether {@link Loss#after} belongs to another mesh of this name, each of which counts
   * incarnations from 1. If an epoch is not stated, that is assumed unless the ranks are
   * restarting: if that is wrong, the proc only returns the messages once more.
   */
  private static boolean isOtherMesh(Loss loss, FoundRanks found) {
    return (loss.reason.epoch().isPresent() && found.epoch().isPresent())
        ? !loss.reason.epoch().equals(found.epoch())
        : !found.coming().containsAll(loss.ranks);
  }

  /**
   * Fails the messages for terminated ranks, unless they can wait: asks wait for any restart, and
   * casts only for one without back-off.
   */
  private void onEnded(Query query, MeshEvent end, Ranks coming) {
    if (end.next().orElse(Next.FINAL) == Next.FINAL) {
      settle(Outcome.ended(end).at(end.ranks().minus(coming)), query::follows);
    } else if (end.isFailure() && !end.cause().isByInput()) {
      settle(Outcome.ended("restarting: ", end), call -> call.isCast() && query.follows(call));
    }
  }

  private void settle(Outcome outcome, Predicate<Call> concerned) {
    backlog.update(
        outcome.ranks(),
        part -> {
          if (concerned.test(part.call()) && !part.call().waitsAfter(outcome)) {
            Ranks affected = part.ranks().intersect(outcome.ranks());
            part.settle(
                outcome
                    .end()
                    .map(end -> Outcome.ended(outcome.problem(), end.withRanks(affected)))
                    .orElse(outcome));
          }
        });
  }
}
