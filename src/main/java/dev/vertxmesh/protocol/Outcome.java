package dev.vertxmesh.protocol;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import java.util.Optional;

/**
 * What became of a cast or an ask at some ranks.
 *
 * @param body of a reply: a {@link Payload}, or the value itself
 * @param code of a refusal: the actor's failure code, an {@link ErrorCode}, or {@link #NO_CODE}
 * @param problem why the message was refused
 * @param end how the ranks terminated
 * @param returned whether no actor got the message, so that another incarnation may get it
 */
public record Outcome(
    Kind kind,
    Ranks ranks,
    Object body,
    int code,
    String problem,
    Optional<MeshEvent> end,
    boolean returned) {

  public static final int NO_CODE = -1;

  public enum Kind {
    ACCEPTED,
    REPLIED,
    NO_CONSUMER,
    REFUSED,
    ENDED
  }

  public static Outcome of(Kind kind, Ranks ranks) {
    return new Outcome(kind, ranks, null, NO_CODE, "", Optional.empty(), false);
  }

  public static Outcome replied(Ranks ranks, Object body) {
    return new Outcome(Kind.REPLIED, ranks, body, NO_CODE, "", Optional.empty(), false);
  }

  public static Outcome refused(Ranks ranks, int code, String problem) {
    return new Outcome(Kind.REFUSED, ranks, null, code, problem, Optional.empty(), false);
  }

  public static Outcome refused(AskReply.Refused refusal) {
    return refused(refusal.ranks(), refusal.code(), refusal.message());
  }

  /** A refusal without a code, for ranks that {@link #at} names later. */
  public static Outcome failed(String problem) {
    return refused(Ranks.none(), NO_CODE, problem);
  }

  public static Outcome ended(MeshEvent end) {
    return ended("", end);
  }

  /** The termination of ranks, described with {@code prefix} before the event. */
  public static Outcome ended(String prefix, MeshEvent end) {
    return new Outcome(Kind.ENDED, end.ranks(), null, NO_CODE, prefix, Optional.of(end), false);
  }

  public Outcome at(Ranks others) {
    return new Outcome(kind, others, body, code, problem, end, returned);
  }

  public Outcome asReturned() {
    return new Outcome(kind, ranks, body, code, problem, end, true);
  }

  /** Why the message failed, as a sentence. */
  public String describe() {
    if (kind == Kind.NO_CONSUMER) {
      return "no consumer is registered at the address that config() names in \"mesh\"";
    }
    return end.map(event -> problem + event).orElse(problem);
  }
}
