package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.compat.OlderWording;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.subscription.FakeController;
import io.vertx.core.buffer.Buffer;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("failures on a link, between nodes of different releases")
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

  /** A batch with one refusal, as release 0.5 writes and reads it. */
  private static Buffer released(int code, String text) {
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
            Outcome.refused(AskReply.Refused.busy("scores", RANK, 5)),
            Outcome.of(Outcome.Kind.NO_CONSUMER, RANK).asReturned(),
            ended,
            ended.notDelivered(),
            ended.asReturned(),
            ended.inEpoch(7).asReturned());
    assertThat(new BatchReader(write(batch), 0).results()).isEqualTo(batch);
  }

  @Test
  @DisplayName(
      "refusals to a sender of an earlier release use the old format and always have a message")
  void earlierSender() {
    assertThat(write(batch(Outcome.refused(RANK, FailureKind.REFUSED, 404, ""))).getBytes())
        .startsWith(released(404, "the actor refused the message with code 404").getBytes());
  }

  @Test
  @DisplayName("the exception of a failed call follows all that release 0.8 reads")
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

  @ParameterizedTest
  @CsvSource({
    "404, '', REFUSED",
    "503, the database is busy, REFUSED",
    "503, rank 0 of scores is busy: 5 messages are already queued, BUSY",
    "-1, did not reply within 20 ms, TIMEOUT",
    "-1, does not consume what it is sent, NO_CONSUMER",
    "-1, java.lang.IllegalStateException, OTHER"
  })
  @DisplayName(
      "a message refused by an older proc counts as possibly processed, whatever the refusal says")
  void earlierProc(int code, String text, FailureKind kind) {
    Outcome outcome = readOne(released(code, text));
    assertThat(OlderWording.failure(outcome)).isEqualTo(kind);
    assertThat(outcome.code()).isEqualTo(code);
    assertThat(outcome.describe()).isNotEmpty();
    assertThat(outcome.mayHaveBeenProcessed()).isTrue();
  }

  @Test
  @DisplayName("an unknown failure kind from a later release is read as OTHER")
  void laterProc() {
    Buffer wire =
        released(-1, "no").appendInt(5).appendString("LATER").appendBytes(new byte[] {1, 0});
    assertThat(readOne(wire))
        .isEqualTo(Outcome.failed(FailureKind.OTHER, "no").at(RANK).notDelivered());
  }
}
