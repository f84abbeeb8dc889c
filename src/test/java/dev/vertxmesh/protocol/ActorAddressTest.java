package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.protocol.ActorAddress.ActorAddresses;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.AskReply.Reply;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class ActorAddressTest {

  private static final Extent EXTENT = Extent.of("hosts", 2).and("procs", 2);

  @Test
  @DisplayName("an inbox address contains the actor's full position, and round-trips")
  void roundTrip() {
    ActorAddress inbox = new ActorAddress("scores", 3, 2, EXTENT);
    assertThat(inbox.address()).isEqualTo("mesh.inbox/scores/3/2/" + EXTENT);
    assertThat(ActorAddress.parse(inbox.address())).isEqualTo(inbox);
    ActorAddress alone = new ActorAddress("one", 0, 1, Extent.unity());
    assertThat(ActorAddress.parse(alone.address())).isEqualTo(alone);
  }

  @Test
  @DisplayName("addresses built for a whole incarnation equal those built per rank")
  void many() {
    ActorAddresses inboxes = new ActorAddresses("scores", 2, EXTENT);
    assertThat(inboxes.address(0)).isEqualTo(new ActorAddress("scores", 0, 2, EXTENT).address());
    assertThat(inboxes.address(3)).isEqualTo(new ActorAddress("scores", 3, 2, EXTENT).address());
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(
      strings = {
        "",
        "scores",
        "mesh.inbox/scores/3",
        "other/scores/3/1/hosts=2",
        "mesh.inbox/scores/x/1/hosts=2",
        "mesh.inbox/scores/3/99999999999999999999/hosts=2"
      })
  @DisplayName("an invalid inbox address is an error that says where to find the right one")
  void notAnInbox(String address) {
    assertThatThrownBy(() -> ActorAddress.parse(address))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage(
            "'"
                + address
                + "' is not the inbox address of an actor; a verticle deployed by a mesh finds its"
                + " address in the entry 'mesh' of its config()");
  }

  static Stream<Object> bodies() {
    return Stream.of(
        "text",
        7,
        0.5,
        true,
        new JsonArray().add(1).addNull(),
        new JsonObject().put("a", new JsonObject().putNull("b")),
        Buffer.buffer(new byte[] {0, -1, 62, 63, 127}));
  }

  @ParameterizedTest
  @NullSource
  @MethodSource("bodies")
  @DisplayName("an actor's reply arrives unchanged, whether encoded as bytes or as a JSON object")
  void replies(Object body) {
    AskReply reply = new AskReply(List.of(Reply.of(2, body)), null, null, null);
    AskReply fromBytes = Json.read(AskReply.class, Json.toBuffer(reply));
    AskReply fromJson = Json.read(AskReply.class, Json.toJson(reply));
    assertThat(fromBytes.replies().get(0).body()).isEqualTo(body);
    assertThat(fromJson.replies().get(0).body()).isEqualTo(body);
    AskReply again = Json.read(AskReply.class, Json.toBuffer(fromBytes));
    assertThat(again.replies().get(0).body()).isEqualTo(body);
    assertThat(fromBytes.refused()).isEmpty();
  }

  @Test
  @DisplayName("a plain consumer reads bytes by getBinary")
  void binary() {
    byte[] bytes = {0, -1, 62, 63, 127};
    AskReply reply = new AskReply(List.of(Reply.of(2, Buffer.buffer(bytes))), null, null, null);
    JsonObject first = Json.toJson(reply).getJsonArray("replies").getJsonObject(0);
    assertThat(first.getBinary("buffer")).isEqualTo(bytes);
  }

  @Test
  @DisplayName("an unsupported reply body is an error that lists the supported types")
  void strangeReply() {
    assertThatThrownBy(() -> Reply.of(1, new Object()))
        .hasMessage(
            "it replied with a java.lang.Object; an ask takes JSON, text, numbers, booleans and"
                + " buffers");
  }

  @ParameterizedTest
  @EnumSource(ErrorCode.class)
  @DisplayName("each error code is unique, and is recognized in a failed reply")
  void refusals(ErrorCode refusal) {
    assertThat(ErrorCode.of(refusal.because("x"))).contains(refusal);
    assertThat(ErrorCode.of(reply(ReplyFailure.RECIPIENT_FAILURE, refusal.code())))
        .contains(refusal);
    assertThat(ErrorCode.of(reply(ReplyFailure.TIMEOUT, refusal.code()))).isEmpty();
    assertThat(Arrays.stream(ErrorCode.values()).filter(one -> one.code() == refusal.code()))
        .containsExactly(refusal);
  }

  @Test
  @DisplayName("other failures are not mistaken for refusals")
  void noRefusal() {
    assertThat(ErrorCode.of(reply(ReplyFailure.RECIPIENT_FAILURE, 418))).isEmpty();
    assertThat(ErrorCode.of(new IllegalStateException())).isEmpty();
  }

  private static ReplyException reply(ReplyFailure kind, int code) {
    return new ReplyException(kind, code, "x");
  }

  @ParameterizedTest
  @EnumSource(Action.class)
  @DisplayName("each action has its name on the wire")
  void actions(Action action) {
    assertThat(action.text()).matches("[a-z]+(-[a-z]+)*");
    assertThat(Action.of(action.text())).contains(action);
    assertThat(Action.of(action.name())).isEmpty();
  }
}
