package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import dev.vertxmesh.subscription.FakeController;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class JsonOutcomesTest {

  private static Outcome ended(int rank) {
    return Outcome.ended(new MeshEvent("scores", Ranks.of(rank), FakeController.failed("died")));
  }

  private static final Outcome STOPPING =
      Outcome.refused(AskReply.Refused.stopping("scores", Ranks.of(2))).asReturned();

  @Test
  @DisplayName(
      "the JSON reply to an ask keeps replies, refusals, terminations and the ranks that may be"
          + " retried")
  void ask() {
    List<Outcome> outcomes =
        List.of(
            Outcome.replied(Ranks.of(0), "yes"),
            Outcome.refused(Ranks.of(1), FailureKind.REFUSED, 409, "the actor's own"),
            STOPPING,
            ended(3),
            ended(4).asReturned());
    AskReply reply = JsonOutcomes.toAskReply(outcomes);
    assertThat(reply.replies()).containsExactly(AskReply.Reply.of(0, "yes"));
    assertThat(reply.refused())
        .containsExactly(
            new AskReply.Refused(Ranks.of(1), 409, "the actor's own", FailureKind.REFUSED, true),
            AskReply.Refused.stopping("scores", Ranks.of(2)));
    assertThat(reply.ended()).map(MeshEvent::ranks).containsExactly(Ranks.of(3), Ranks.of(4));
    assertThat(reply.missed()).isEqualTo(Ranks.of(2, 4));
  }

  @Test
  @DisplayName("the JSON reply to a cast says for each rank whether it was accepted")
  void cast() {
    List<Outcome> outcomes =
        List.of(
            Outcome.of(Outcome.Kind.ACCEPTED, Ranks.of(0)),
            Outcome.of(Outcome.Kind.NO_CONSUMER, Ranks.of(1)),
            STOPPING,
            Outcome.refused(AskReply.Refused.busy("scores", Ranks.of(3), "no room")),
            ended(4).asReturned());
    CastReply reply = JsonOutcomes.toCastReply(outcomes);
    assertThat(reply.accepted()).isEqualTo(Ranks.of(0));
    assertThat(reply.withoutConsumer()).isEqualTo(Ranks.of(1));
    assertThat(reply.refused())
        .containsExactly(
            AskReply.Refused.stopping("scores", Ranks.of(2)),
            AskReply.Refused.busy("scores", Ranks.of(3), "no room"));
    assertThat(reply.ended()).map(MeshEvent::ranks).containsExactly(Ranks.of(4));
  }
}
