package dev.vertxmesh.protocol;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Outcome.Kind;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import java.util.List;
import java.util.stream.Stream;

/** Converts outcomes to the JSON replies to the actions {@code ask} and {@code cast}. */
public final class JsonOutcomes {

  private JsonOutcomes() {}

  public static AskReply toAskReply(List<Outcome> outcomes) {
    List<AskReply.Reply> replies = only(Kind.REPLIED, outcomes).map(JsonOutcomes::reply).toList();
    return new AskReply(
        replies,
        refusals(outcomes),
        ends(outcomes),
        ranks(outcomes.stream().filter(JsonOutcomes::isMissed)));
  }

  /**
   * Whether the reply lists these ranks as missed. Senders resend missed messages, which would be
   * wrong for a rank that is merely busy.
   */
  private static boolean isMissed(Outcome outcome) {
    return outcome.kind() == Kind.ENDED
        ? !outcome.mayHaveBeenProcessed()
        : outcome.wasReturnedToSender();
  }

  public static CastReply toCastReply(List<Outcome> outcomes) {
    return new CastReply(
        ranks(only(Kind.ACCEPTED, outcomes)),
        ranks(only(Kind.NO_CONSUMER, outcomes)),
        refusals(outcomes),
        ends(outcomes));
  }

  private static AskReply.Reply reply(Outcome outcome) {
    AskReply.Reply one = AskReply.Reply.of(0, outcome.body());
    return new AskReply.Reply(outcome.ranks(), one.value(), one.buffer());
  }

  private static List<AskReply.Refused> refusals(List<Outcome> outcomes) {
    return only(Kind.REFUSED, outcomes)
        .map(
            one ->
                new AskReply.Refused(
                    one.ranks(),
                    one.code(),
                    one.problem(),
                    one.failure(),
                    one.mayHaveBeenProcessed()))
        .toList();
  }

  private static List<MeshEvent> ends(List<Outcome> outcomes) {
    return only(Kind.ENDED, outcomes)
        .map(one -> one.end().orElseThrow().withRanks(one.ranks()))
        .toList();
  }

  private static Stream<Outcome> only(Kind kind, List<Outcome> outcomes) {
    return outcomes.stream().filter(outcome -> outcome.kind() == kind);
  }

  private static Ranks ranks(Stream<Outcome> outcomes) {
    return outcomes.map(Outcome::ranks).reduce(Ranks.none(), Ranks::union);
  }
}
