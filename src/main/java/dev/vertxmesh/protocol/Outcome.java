package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import java.util.List;
import java.util.Optional;

/**
 * The outcome of a cast or an ask for some ranks.
 *
 * @param body of a reply: a {@link Payload}, or the value itself
 * @param failure why the message failed; {@code OTHER} if that is unknown, or it did not fail
 * @param code of a refusal: the actor's failure code, an {@link ErrorCode}, or {@link #NO_CODE}
 * @param problem why the message was refused
 * @param end how the ranks terminated
 * @param epoch of the mesh whose incarnation {@code end} names, if the proc has stated it
 * @param details the exception behind a failed call, if the actor has stated it
 */
public record Outcome(
    Kind kind,
    Ranks ranks,
    Object body,
    FailureKind failure,
    int code,
    String problem,
    Optional<MeshEvent> end,
    Reach reach,
    Optional<Long> epoch,
    Optional<FailureDetails> details) {

  public static final int NO_CODE = -1;

  public enum Kind {
    ACCEPTED,
    REPLIED,
    NO_CONSUMER,
    REFUSED,
    ENDED
  }

  /** How far a message got. */
  public enum Reach {
    /** An actor may have begun to process it, or may still do so. */
    MAYBE_DELIVERED,
    /** No actor has begun to process it, and none will. */
    NOT_DELIVERED,
    /** It was not delivered, and the sender may send it to the next instance of the rank. */
    RETURNED
  }

  /** An outcome without details: {@link Kind#ACCEPTED} or {@link Kind#NO_CONSUMER}. */
  public static Outcome of(Kind kind, Ranks ranks) {
    return kind == Kind.NO_CONSUMER
        ? of(kind, ranks, null, FailureKind.NO_CONSUMER).notDelivered()
        : of(kind, ranks, null, FailureKind.OTHER);
  }

  private static Outcome of(Kind kind, Ranks ranks, Object body, FailureKind failure) {
    return new Outcome(
        kind,
        ranks,
        body,
        failure,
        NO_CODE,
        "",
        Optional.empty(),
        Reach.MAYBE_DELIVERED,
        Optional.empty(),
        Optional.empty());
  }

  public static Outcome replied(Ranks ranks, Object body) {
    return of(Kind.REPLIED, ranks, body, FailureKind.OTHER);
  }

  public static Outcome refused(Ranks ranks, FailureKind failure, int code, String problem) {
    return new Outcome(
        Kind.REFUSED,
        ranks,
        null,
        failure,
        code,
        problem,
        Optional.empty(),
        Reach.MAYBE_DELIVERED,
        Optional.empty(),
        Optional.empty());
  }

  public static Outcome refused(AskReply.Refused refusal) {
    Outcome outcome = refused(refusal.ranks(), refusal.kind(), refusal.code(), refusal.message());
    return refusal.mayHaveBeenProcessed() ? outcome : outcome.notDelivered();
  }

  /** A refusal without a code, for ranks that {@link #at} names later. */
  public static Outcome failed(FailureKind failure, String problem) {
    return refused(Ranks.none(), failure, NO_CODE, problem);
  }

  public static Outcome ended(MeshEvent end) {
    return ended("", end);
  }

  /** The termination of ranks, described with {@code prefix} before the event. */
  public static Outcome ended(String prefix, MeshEvent end) {
    FailureKind failure =
        end.cause().learned() == DetectedBy.ESCAPE ? FailureKind.THREW : FailureKind.RANK_DOWN;
    return new Outcome(
        Kind.ENDED,
        end.ranks(),
        null,
        failure,
        NO_CODE,
        prefix,
        Optional.of(end),
        Reach.MAYBE_DELIVERED,
        Optional.empty(),
        Optional.empty());
  }

  public Outcome at(Ranks others) {
    return new Outcome(kind, others, body, failure, code, problem, end, reach, epoch, details);
  }

  /** Returns a copy for the caller of one key, which names none that have terminated with it. */
  public Outcome forKey(String key, int rank) {
    return naming(Ranks.of(rank), List.of(key), "[" + LogText.escape(key) + "]");
  }

  /** Returns a copy that the caller of any key may get. */
  public Outcome withoutKeys() {
    return naming(Ranks.none(), List.of(), "");
  }

  /** The name of an actor has its keys in brackets. */
  private Outcome naming(Ranks own, List<String> keys, String brackets) {
    Optional<MeshEvent> named =
        end.map(
            event -> {
              Subject all = event.subject();
              int start = all.kind() == Subject.Kind.ACTOR ? all.name().indexOf('[') : -1;
              Subject subject =
                  start < 0
                      ? all
                      : new Subject(all.kind(), all.name().substring(0, start) + brackets);
              return new MeshEvent(
                      event.mesh(),
                      own,
                      event.kind(),
                      subject,
                      event.status(),
                      event.cause(),
                      event.time(),
                      event.incarnation(),
                      event.next())
                  .withKeys(keys);
            });
    return new Outcome(kind, ranks, body, failure, code, problem, named, reach, epoch, details);
  }

  public Outcome withFailure(FailureKind other) {
    return new Outcome(kind, ranks, body, other, code, problem, end, reach, epoch, details);
  }

  public Outcome withProblem(String other) {
    return new Outcome(kind, ranks, body, failure, code, other, end, reach, epoch, details);
  }

  public Outcome inEpoch(long stated) {
    return new Outcome(
        kind, ranks, body, failure, code, problem, end, reach, Optional.of(stated), details);
  }

  public Outcome withDetails(FailureDetails stated) {
    return new Outcome(
        kind, ranks, body, failure, code, problem, end, reach, epoch, Optional.of(stated));
  }

  /** Returns a copy for a message that certainly reaches no actor, and is not sent again. */
  public Outcome notDelivered() {
    return undelivered(Reach.NOT_DELIVERED);
  }

  /** Returns a copy for a message that reached no actor, and that its sender may send again. */
  public Outcome asReturned() {
    return undelivered(Reach.RETURNED);
  }

  /**
   * Returns a copy for a message that no actor received. THREW becomes RANK_DOWN, because this
   * message did not cause the exception.
   */
  private Outcome undelivered(Reach other) {
    FailureKind why = failure == FailureKind.THREW ? FailureKind.RANK_DOWN : failure;
    return new Outcome(kind, ranks, body, why, code, problem, end, other, epoch, details);
  }

  public boolean succeeded() {
    return kind == Kind.ACCEPTED || kind == Kind.REPLIED;
  }

  public boolean wasReturnedToSender() {
    return reach == Reach.RETURNED;
  }

  public boolean mayHaveBeenProcessed() {
    return reach == Reach.MAYBE_DELIVERED;
  }

  /** Why the message failed, as a sentence; empty only if it did not fail. */
  public String describe() {
    if (kind == Kind.NO_CONSUMER) {
      return "no consumer is registered at the address that config() names in \"mesh\"";
    }
    if (kind == Kind.REFUSED && problem.isEmpty()) {
      return "the actor refused the message with code " + code;
    }
    return end.map(event -> problem + event).orElse(problem);
  }
}
