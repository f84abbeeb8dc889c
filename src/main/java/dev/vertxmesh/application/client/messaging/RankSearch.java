package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Holds the messages for ranks whose location is unknown, and asks the controller for it. The query
 * is repeated, because one that reaches a controller during its handover is never answered.
 */
final class RankSearch {

  static final Duration TIMEOUT = Duration.ofSeconds(6);

  private static final Duration LONG_POLL_WAIT = Duration.ofSeconds(1);
  private static final Outcome RESTART_TIMED_OUT =
      Outcome.failed(FailureKind.RANK_DOWN, "it is restarting, and did not run again in time");

  /** Sends the messages for ranks that were found. */
  interface Listener {

    /** Returns whether messages for these ranks may go there from now on. */
    boolean onFound(FoundRanks.Running running);

    void resume(List<Part> parts);

    /** Takes out the messages that need no answer, before one can fail or redirect them. */
    void deliverSelfCalls();
  }

  private final Destination mesh;
  private final Listener listener;
  private final Backlog backlog;
  private final Outcome reason;
  private final String gone;
  private Ranks ranks;
  private long latestCall;
  private long askedAt;
  private boolean paused;

  /**
   * The incarnation that a proc has reported as terminated, which the controller may not know yet.
   * It is 0 if there is none, or if it belongs to another mesh of the same name.
   */
  private long after;

  /** The outcome of messages that expire while they wait. */
  private Outcome expired = RESTART_TIMED_OUT;

  /** The queries in flight: {@code check} is answered at once, and {@code poll} when ranks run. */
  private Future<?> check = Future.succeededFuture();

  private Future<?> poll = Future.succeededFuture();

  /** Whether messages have arrived that may have to fail instead of waiting. */
  private boolean checkDue;

  /**
   * Creates a search for the ranks of {@code reason}. Their messages fail with {@code reason} if
   * there is no controller.
   *
   * @param gone a proc that has no address, or ""
   */
  RankSearch(Destination mesh, Listener listener, Backlog backlog, Outcome reason, String gone) {
    this.mesh = mesh;
    this.listener = listener;
    this.backlog = backlog;
    this.reason = reason;
    this.gone = gone;
    this.ranks = reason.ranks();
    this.after =
        reason.wasReturnedToSender() ? reason.end().map(MeshEvent::incarnation).orElse(0L) : 0;
  }

  /** The outcome of every message while this JVM is a standby. */
  static Optional<Outcome> refusalOnStandby(Destination mesh) {
    return mesh.standby().map(why -> Outcome.failed(FailureKind.NO_QUORUM, why));
  }

  Ranks ranks() {
    return ranks;
  }

  Backlog backlog() {
    return backlog;
  }

  void add(Part part) {
    latestCall = Math.max(latestCall, part.call().sequence());
    checkDue |= part.call().isCast() || isRefusal();
    backlog.add(part);
    ask();
  }

  /**
   * Delays queries until the next tick, because the controller does not have the proc's report yet.
   */
  void pause() {
    paused = true;
  }

  /** Asks again, without waiting for the answers to earlier queries. */
  void askAgain() {
    check = Future.succeededFuture();
    poll = Future.succeededFuture();
    checkDue = true;
    ask();
  }

  void tick(long now) {
    paused = false;
    refusalOnStandby(mesh).ifPresent(refusal -> settle(refusal.at(ranks), call -> true));
    backlog.expire(now, expired);
    if (now - askedAt > LONG_POLL_WAIT.toNanos()) {
      askAgain();
    } else {
      ask();
    }
  }

  /** Stops searching for the ranks of {@code outcome}, and completes their messages with it. */
  void abandon(Outcome outcome) {
    ranks = ranks.minus(outcome.ranks());
    backlog.update(part -> part.settle(outcome));
  }

  private boolean isRefusal() {
    return reason.wasReturnedToSender() && reason.end().isEmpty();
  }

  private void ask() {
    if (paused || backlog.isEmpty() || !check.isComplete()) {
      return;
    }
    if (checkDue) {
      checkDue = false;
      check = ask(Duration.ZERO);
    } else if (poll.isComplete()) {
      poll = ask(LONG_POLL_WAIT);
    }
  }

  private Future<?> ask(Duration maxWait) {
    long now = System.nanoTime();
    long lastSequence = latestCall;
    askedAt = now;
    return mesh.find(new FindRanks(mesh.name(), ranks, after, gone, maxWait), TIMEOUT)
        .andThen(answer -> listener.deliverSelfCalls())
        .onComplete(
            found -> {
              boolean progress = onAnswer(found, lastSequence);
              if (progress || maxWait.isZero() || latestCall > lastSequence) {
                ask();
              }
            },
            failure -> {
              if (isFinal(failure, System.nanoTime() - now)) {
                abandon(reason.at(ranks));
              }
            });
  }

  /**
   * Whether to abandon the search. A slow failure indicates a lost query or a failover; a fast one
   * means that no controller is left.
   */
  private static boolean isFinal(Throwable failure, long afterNanos) {
    boolean busy = ErrorCode.UNAVAILABLE.matches(failure.getCause());
    return !busy && afterNanos < TIMEOUT.toNanos() / 2;
  }

  /** Applies an answer, which can only fail calls that were made before the query. */
  private boolean onAnswer(FoundRanks found, long lastSequence) {
    expired =
        found
            .noQuorum()
            .map(why -> Outcome.failed(FailureKind.NO_QUORUM, "it cannot restart: " + why))
            .orElse(RESTART_TIMED_OUT);
    if (after > 0 && isOtherMesh(found)) {
      after = 0;
    }
    Ranks before = ranks;
    Ranks unmentioned = ranks.minus(found.coming());
    for (FoundRanks.Running one : found.running()) {
      Ranks searched = ranks.intersect(one.ranks());
      unmentioned = unmentioned.minus(searched);
      if (!searched.isEmpty()
          && listener.onFound(new FoundRanks.Running(one.agent(), searched, one.incarnation()))) {
        ranks = ranks.minus(searched);
      }
    }
    for (MeshEvent end : found.ended()) {
      unmentioned = unmentioned.minus(end.ranks());
      onEnded(end, found.coming(), lastSequence);
    }
    if (isRefusal()) {
      settle(reason.at(unmentioned), call -> call.sequence() <= lastSequence);
    }
    if (!ranks.equals(before)) {
      listener.resume(backlog.takeAll());
    }
    return !ranks.equals(before);
  }

  /**
   * Whether {@link #after} belongs to another mesh of this name, each of which counts incarnations
   * from 1. If an epoch is not stated, that is assumed unless the ranks are restarting: if that is
   * wrong, the proc only returns the messages once more.
   */
  private boolean isOtherMesh(FoundRanks found) {
    return (reason.epoch().isPresent() && found.epoch().isPresent())
        ? !reason.epoch().equals(found.epoch())
        : !ranks.minus(found.coming()).isEmpty();
  }

  /**
   * Fails the messages for terminated ranks, unless they can wait: asks wait for any restart, and
   * casts only for one without back-off.
   */
  private void onEnded(MeshEvent end, Ranks coming, long lastSequence) {
    if (end.next().orElse(Next.FINAL) == Next.FINAL) {
      settle(
          Outcome.ended(end).at(end.ranks().minus(coming)),
          call -> call.sequence() <= lastSequence);
    } else if (end.isFailure() && !end.cause().isByInput()) {
      settle(
          Outcome.ended("restarting: ", end),
          call -> call.isCast() && call.sequence() <= lastSequence);
    }
  }

  private void settle(Outcome outcome, Predicate<Call> concerned) {
    if (outcome.ranks().isEmpty()) {
      return;
    }
    backlog.update(
        part -> {
          Ranks affected = part.ranks().intersect(outcome.ranks());
          if (concerned.test(part.call()) && !affected.isEmpty()) {
            part.settle(
                outcome
                    .end()
                    .map(end -> Outcome.ended(outcome.problem(), end.withRanks(affected)))
                    .orElse(outcome));
          }
        });
  }
}
