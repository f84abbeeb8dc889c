package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class JsonTest {

  static List<MessageExamples.Example> examples() {
    return MessageExamples.all();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("examples")
  @DisplayName("each message round-trips, as bytes, as a JSON object and as text")
  void roundTrips(MessageExamples.Example example) {
    Object message = example.message();
    Buffer bytes = Json.toBuffer(message);
    assertThat((Object) Json.read(message.getClass(), bytes)).isEqualTo(message);
    assertThat((Object) Json.read(message.getClass(), Json.toJson(message))).isEqualTo(message);
    assertThat((Object) Json.read(message.getClass(), bytes.toString())).isEqualTo(message);
  }

  @Test
  @DisplayName("optional fields of subscribe can be omitted")
  void plainSubscribe() {
    JsonObject body = new JsonObject().put("mesh", "scores").put("address", "page");
    assertThat(Json.read(Subscribe.class, body))
        .isEqualTo(new Subscribe("scores", "page", "", Form.PLAIN, Ranks.none(), 1));
    assertThat(Json.read(Subscribe.class, body.putNull("ranks").putNull("node")).node()).isEmpty();
  }

  @Test
  @DisplayName("optional fields of stop, get-states and spawn-mesh can be omitted")
  void plainRequests() {
    JsonObject body = new JsonObject().put("mesh", "scores");
    StopMesh stop = Json.read(StopMesh.class, body);
    assertThat(stop)
        .isEqualTo(new StopMesh("scores", Ranks.none(), "no reason given", null, false));
    assertThat(Json.read(GetStates.class, body).renewal()).isEmpty();
    SpawnMesh hosts = Json.read(SpawnMesh.class, body.copy().put("kind", "hosts"));
    assertThat(hosts.kind()).isEqualTo(MeshKind.HOSTS);
    assertThat(hosts.hosts()).isZero();
    assertThat(hosts.extent()).isEqualTo(Extent.unity());
    assertThat(hosts.lease()).isEmpty();
    assertThat(hosts.owner()).isEmpty();
    assertThat(hosts.config()).isEqualTo(new JsonObject());
  }

  @Test
  @DisplayName("a configuration arrives as it was, nulls, lists and objects included")
  void configuration() {
    JsonObject config =
        new JsonObject()
            .putNull("nothing")
            .put("list", new JsonArray().add(1).addNull().add(new JsonObject().putNull("x")))
            .put("bytes", Buffer.buffer("abc"));
    JsonObject body =
        Json.toJson(
            new SpawnActors(
                "scores",
                1,
                "c",
                Duration.ZERO,
                Extent.unity(),
                Ranks.of(0),
                1,
                "T",
                config,
                null,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()));
    assertThat(body.fieldNames())
        .as("absent fields are left out")
        .doesNotContain("on-escape", "inbox");
    assertThat(Json.read(SpawnActors.class, body).config())
        .isEqualTo(new JsonObject(config.encode()));
  }

  @Test
  @DisplayName("the exact kind of an event of release 0.10 becomes its kind")
  void exactKind() {
    JsonObject notice = Json.toJson(MessageExamples.of("notice"));
    notice
        .getJsonArray("failures")
        .getJsonObject(0)
        .getJsonObject("event")
        .put("exact-kind", "threw");
    Notice read = Json.readLenient(Notice.class, notice);
    assertThat(read.failures().get(0).kind()).isEqualTo(MeshEvent.Kind.THREW);
    assertThat(Json.toJson(read).encode())
        .contains("\"kind\":\"threw\"")
        .doesNotContain("exact-kind");
  }

  @Test
  @DisplayName("unknown enum values from a later version are tolerated, and never read as failures")
  void laterWords() {
    JsonObject notice = Json.toJson(MessageExamples.of("notice"));
    JsonObject event = notice.getJsonArray("failures").getJsonObject(0).getJsonObject("event");
    notice.getJsonArray("failures").getJsonObject(0).put("next", "sleeping");
    event.put("kind", "teleported").put("status", "elsewhere");
    event.getJsonObject("subject").put("kind", "satellite");
    event.getJsonObject("cause").put("learned", "telepathy");
    MeshEvent read = Json.readLenient(Notice.class, notice).failures().get(0);
    assertThat(read.kind()).isEqualTo(MeshEvent.Kind.OTHER);
    assertThat(read.status()).isEqualTo(Status.UNKNOWN);
    assertThat(read.isFailure() || read.isEnd()).isFalse();
    assertThat(read.next()).isEmpty();
    assertThat(read)
        .hasToString(
            "scores, rank 2: scores[2] {hosts: 1/2, procs: 0/2}: java.lang.IllegalStateException:"
                + " no model");
    assertThatThrownBy(() -> Json.read(Notice.class, notice))
        .hasMessageStartingWith(
            "field 'failures[0].event.kind': 'teleported' is not one of failed, ");
    JsonObject state = Json.toJson(MessageExamples.of("mesh-state"));
    state.getJsonObject("restarts").put("policy", "on-tuesdays");
    assertThat(Json.readLenient(MeshState.class, state).restarts()).isPresent();
  }

  @Test
  @DisplayName("a deeply nested answer is encoded within a quarter of the default thread stack")
  void deepNesting() throws InterruptedException {
    JsonArray deep = new JsonArray("[".repeat(990) + "]".repeat(990)).copy();
    AskReply reply = new AskReply(List.of(AskReply.Reply.of(0, deep)), null, null, null);
    CompletableFuture<Integer> sent = new CompletableFuture<>();
    Runnable send = () -> sent.complete(Json.toBuffer(reply).length());
    Thread small = new Thread(null, send, "small stack", 256 * 1024);
    small.setUncaughtExceptionHandler((thread, failure) -> sent.completeExceptionally(failure));
    small.start();
    small.join();
    assertThat(sent).isCompletedWithValueMatching(length -> length > 1980);
  }

  @Test
  @DisplayName("values that need Jackson databind are encoded too")
  void beans() {
    JsonObject config = new JsonObject().put("limits", new SubscriberCount(3));
    assertThat(Json.toJson(new SpawnActorsConfig(config)).encode())
        .isEqualTo("{\"config\":{\"limits\":{\"count\":3}}}");
  }

  private record SpawnActorsConfig(JsonObject config) {}

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"kind": "actors", "on": "p", "type": "T", "settings": {"mesh.x": "1"}, "class-path": ["lib"]} | 'class-path', 'settings' would have no effect: only for procs that the mesh starts
          {"kind": "actors", "on": "p", "type": "T", "jvm-options": "big"} | 'jvm-options' would
          {"kind": "actors", "on": "p", "type": "T", "members": ["a"]}     | 'members' would
          {"kind": "actors", "on": "p", "type": "T", "hosts": 2}           | 'hosts' would
          {"kind": "procs", "type": "T", "config": {"a": 1}}               | 'config', 'type' would have no effect: only for actors
          {"kind": "procs", "threading": "worker"}                         | 'threading' would
          {"kind": "procs", "members": ["a"], "jvm-options": "big"}        | 'jvm-options' would
          {"kind": "procs", "members": ["a"], "extent": "procs=2"}         | 'extent' would
          {"kind": "procs", "on": "machines", "hosts": 2}                  | 'hosts' would
          {"kind": "procs", "slice": "hosts=1/1"}                          | 'slice' would
          {"kind": "hosts", "on": "machines"}                              | 'on' would
          {"kind": "hosts", "members": ["a"], "hosts": 2}                  | 'hosts' would
          """)
  @DisplayName("a field that would have no effect on the new mesh is refused")
  void fieldsWithoutEffect(String order, String words) {
    assertThatThrownBy(() -> Json.read(SpawnMesh.class, new JsonObject(order).put("mesh", "m")))
        .isInstanceOf(RequestRejectedException.class)
        .hasMessageStartingWith(words);
  }

  @Test
  @DisplayName("half of a surrogate pair does not stop a message")
  void halfSurrogate() {
    StopAll read = Json.read(StopAll.class, Json.toBuffer(new StopAll("a\ud83d", Duration.ZERO)));
    assertThat(read.reason()).isEqualTo("a?");
  }

  @Test
  @DisplayName("a value that JSON cannot represent is an error that names the message")
  void unfit() {
    JsonObject config = new JsonObject().put("context", new Object());
    SpawnActors message =
        new SpawnActors(
            "scores",
            1,
            "c",
            null,
            Extent.unity(),
            Ranks.of(0),
            1,
            "T",
            config,
            null,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    assertThatThrownBy(() -> Json.toBuffer(message))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageStartingWith("a SpawnActors cannot be encoded: ");
    assertThatThrownBy(() -> Json.read(SpawnActors.class, config))
        .isInstanceOf(RequestRejectedException.class)
        .hasMessage("the body holds a value that is not JSON");
  }

  record Slow(@JsonDeserialize(using = SlowToBuild.class) String text) {}

  record Unseen(int number) {}

  /** Jackson creates it while it holds the lock of its cache. */
  static final class SlowToBuild extends JsonDeserializer<String> {
    static final CompletableFuture<Void> BEGUN = new CompletableFuture<>();
    static final CompletableFuture<Void> RELEASED = new CompletableFuture<>();

    SlowToBuild() {
      BEGUN.complete(null);
      RELEASED.join();
    }

    @Override
    public String deserialize(JsonParser in, DeserializationContext context) throws IOException {
      return in.getText();
    }
  }

  @Test
  @DisplayName("a read does not wait for a thread that is reading its first message of a type")
  void firstReadBlocksNoOtherThread() {
    Duration limit = Duration.ofSeconds(30);
    List<Thread> readers = new ArrayList<>();
    Executor threads =
        task -> {
          Thread reader = new Thread(task);
          readers.add(reader);
          reader.start();
        };
    CompletableFuture<Slow> slow =
        CompletableFuture.supplyAsync(() -> Json.read(Slow.class, "{\"text\": \"a\"}"), threads);
    try {
      assertThat(SlowToBuild.BEGUN).succeedsWithin(limit);
      assertThat(
              CompletableFuture.supplyAsync(
                  () -> Json.read(Unseen.class, "{\"number\": 1}"), threads))
          .as(() -> "the second reader, at " + Arrays.toString(readers.get(1).getStackTrace()))
          .succeedsWithin(limit)
          .isEqualTo(new Unseen(1));
    } finally {
      SlowToBuild.RELEASED.complete(null);
    }
    assertThat(slow).succeedsWithin(limit).isEqualTo(new Slow("a"));
  }
}
