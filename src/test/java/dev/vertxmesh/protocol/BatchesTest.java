package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.subscription.FakeController;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("failures on a link")
class BatchesTest {

  private static final Ranks RANK = Ranks.of(0);

  private static Results batch(Outcome... outcomes) {
    return new Results(7, 1, false, Stream.of(outcomes).map(one -> new Result(1, one)).toList());
  }

  private static Buffer write(Results batch) {
    Buffer wire = Buffer.buffer();
    new BatchWriter(wire).results(batch);
    return wire;
  }

  private static Outcome readOne(Buffer wire) {
    return new BatchReader(wire, 0).results().results().get(0).outcome();
  }

  /** A batch with one refusal, up to the details of its failure. */
  private static Buffer refusal(int code, String text) {
    Buffer wire = Buffer.buffer().appendLong(7).appendLong(1).appendByte((byte) 0);
    wire.appendInt(1).appendLong(1).appendByte((byte) 3).appendByte((byte) 0);
    wire.appendInt(1).appendInt(0).appendInt(1);
    return wire.appendInt(code).appendInt(text.length()).appendString(text);
  }

  @Test
  @DisplayName("a failure's kind, code and delivery state survive encoding")
  void roundTrip() {
    Outcome ended = Outcome.ended(new MeshEvent("scores", RANK, FakeController.failed("died")));
    Results batch =
        batch(
            Outcome.refused(RANK, FailureKind.REFUSED, 503, "no"),
            Outcome.of(Outcome.Kind.ACCEPTED, RANK),
            Outcome.refused(AskReply.Refused.busy("scores", RANK, "no room")),
            Outcome.of(Outcome.Kind.NO_CONSUMER, RANK).asReturned(),
            ended,
            ended.notDelivered(),
            ended.asReturned(),
            ended.inEpoch(7).asReturned());
    assertThat(new BatchReader(write(batch), 0).results()).isEqualTo(batch);
  }

  @Test
  @DisplayName("the time of a batch follows its requests, after a tag")
  void timeOfRequests() {
    Buffer expected = Buffer.buffer().appendLong(7).appendLong(1).appendByte((byte) 1).appendInt(0);
    expected.appendByte((byte) 1).appendLong(99);
    Requests batch = new Requests(7, 1, true, List.of(), 99);
    Buffer wire = Buffer.buffer();
    new BatchWriter(wire).requests(batch);

    assertThat(wire).isEqualTo(expected);
    assertThat(new BatchReader(wire, 0).requests()).isEqualTo(batch);
  }

  @Test
  @DisplayName("a refusal always has a message")
  void refusalWithoutText() {
    assertThat(write(batch(Outcome.refused(RANK, FailureKind.REFUSED, 404, ""))).getBytes())
        .startsWith(refusal(404, "the actor refused the message with code 404").getBytes());
  }

  @Test
  @DisplayName("the exception of a failed call comes last")
  void exceptionOfACall() {
    Outcome refused = Outcome.refused(RANK, FailureKind.REFUSED, 500, "no");
    FailureDetails details =
        new FailureDetails(ExceptionInfo.of(new IllegalStateException("no")), Optional.of("{}"));
    Results batch = batch(refused, refused.withDetails(details), refused);

    assertThat(write(batch).getBytes())
        .startsWith(write(batch(refused, refused, refused)).getBytes());
    assertThat(new BatchReader(write(batch), 0).results()).isEqualTo(batch);
    assertThat(new BatchReader(write(batch).appendString("later"), 0).results()).isEqualTo(batch);
  }

  @Test
  @DisplayName("an unknown failure kind from a later release is read as OTHER")
  void laterProc() {
    Buffer wire =
        refusal(-1, "no").appendInt(5).appendString("LATER").appendBytes(new byte[] {1, 0});
    assertThat(readOne(wire))
        .isEqualTo(Outcome.failed(FailureKind.OTHER, "no").at(RANK).notDelivered());
  }
}
