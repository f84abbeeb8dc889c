package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Nodes of release 0.1 and of this version understand each other. The files were written by the
 * classes of that release, and never change; the package documentation of {@code protocol} says how
 * a message may.
 */
class ReleasedMessagesTest {

  private static final Path FOLDER = Path.of("src", "test", "resources", "golden", "release-0.1");

  private static final Map<String, Class<?>> RECORDS =
      Map.of(
          "host-record", HostRecord.class,
          "proc-record", ProcRecord.class,
          "mesh-record", MeshRecord.class);

  /** What users write: any field in it is theirs. */
  private static final Set<String> OF_USERS = Set.of("config", "settings", "value");

  private static JsonObject file(String group) {
    try {
      return new JsonObject(Files.readString(FOLDER.resolve(group + ".json")));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static Stream<Arguments> messages(String group) {
    return file(group).stream()
        .map(one -> Arguments.of(one.getKey(), type(one.getKey()), one.getValue()));
  }

  /** The name may say more after a blank. */
  private static Class<?> type(String name) {
    String message = name.split(" ", 2)[0];
    return RECORDS.containsKey(message)
        ? RECORDS.get(message)
        : MessageExamples.of(message).getClass();
  }

  static Stream<Arguments> requests() {
    return messages("requests");
  }

  static Stream<Arguments> orders() {
    return messages("orders");
  }

  static Stream<Arguments> news() {
    return messages("news");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("requests")
  @DisplayName("a released request round-trips unchanged, and an unknown field is refused")
  void request(String name, Class<?> type, JsonObject then) {
    assertThat(Json.toJson(Json.read(type, then))).isEqualTo(then);
    assertThatThrownBy(() -> Json.read(type, then.copy().put("later", 1)))
        .hasMessageStartingWith("field 'later' is not known; known here: ");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("orders")
  @DisplayName("a command is read even with extra fields, and is sent without new ones")
  void order(String name, Class<?> type, JsonObject then) {
    Object read = Json.readCommand(type, then, Long.MAX_VALUE);
    assertThat(Json.toJson(read)).isEqualTo(then);
    assertThat((Object) Json.readCommand(type, later(then), Long.MAX_VALUE)).isEqualTo(read);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("news")
  @DisplayName("released replies, reports, notices and records are read, even with extra fields")
  void news(String name, Class<?> type, JsonObject then) {
    Object read = Json.readLenient(type, then);
    assertSaysAll(name, then, Json.toJson(read));
    assertThat(Json.toJson(Json.readLenient(type, later(then)))).isEqualTo(Json.toJson(read));
  }

  private static void assertSaysAll(String where, Object then, Object now) {
    if (then instanceof JsonObject object) {
      assertThat(now).as(where).isInstanceOf(JsonObject.class);
      object.forEach(
          field ->
              assertSaysAll(
                  where + "." + field.getKey(),
                  field.getValue(),
                  ((JsonObject) now).getValue(field.getKey())));
    } else if (then instanceof JsonArray list) {
      assertThat(now).as(where).isInstanceOf(JsonArray.class);
      assertThat((JsonArray) now).as(where).hasSameSizeAs(list);
      for (int index = 0; index < list.size(); index++) {
        assertSaysAll(
            where + "[" + index + "]", list.getValue(index), ((JsonArray) now).getValue(index));
      }
    } else {
      assertThat(now).as(where).isEqualTo(then);
    }
  }

  /** The same with one more field in each object. */
  private static Object laterValue(Object value) {
    if (value instanceof JsonObject object) {
      return later(object);
    }
    return value instanceof JsonArray list
        ? new JsonArray(list.stream().map(ReleasedMessagesTest::laterValue).toList())
        : value;
  }

  private static JsonObject later(JsonObject object) {
    JsonObject more = new JsonObject().put("later", new JsonArray().add(1));
    object.forEach(
        field ->
            more.put(
                field.getKey(),
                OF_USERS.contains(field.getKey())
                    ? field.getValue()
                    : laterValue(field.getValue())));
    return more;
  }

  @Test
  @DisplayName("the released enum values of requests are still accepted")
  void words() {
    JsonObject words = file("words");
    assertKnown(words, "kind of a mesh", MeshKind.class);
    assertKnown(words, "form", ControllerMessages.Form.class);
    assertKnown(words, "threading", SpawnActors.Threading.class);
    assertKnown(words, "stream", LogStream.class);
    assertKnown(words, "fault", Drill.Fault.class);
    assertKnown(words, "restart", Restart.class);
    assertThat(Arrays.stream(Action.values()).map(Action::text).toList())
        .containsAll(texts(words, "action"));
  }

  @Test
  @DisplayName(
      "reports and notices use only released enum values, because that release refuses others")
  void wordsOfNews() {
    JsonObject words = file("words");
    assertSame(words, "status", Status.values());
    assertSame(words, "learned", Cause.DetectedBy.values());
    assertSame(words, "memory", ExitEvidence.Memory.values());
    assertSame(words, "kind of a subject", Subject.Kind.values());
  }

  @Test
  @DisplayName("an event kind that the release lacks is sent as the closest kind that it knows")
  void laterKinds() {
    for (MeshEvent.Kind kind : MeshEvent.Kind.values()) {
      Subject subject = new Subject(Subject.Kind.HOST, "host beta");
      Cause cause = Cause.of(Cause.DetectedBy.POLL, "news");
      MeshEvent event = new MeshEvent(kind, subject, Status.RUNNING, cause, Instant.EPOCH);
      JsonObject json = Json.toJson(event);
      assertThat(texts(file("words"), "kind of an event")).contains(json.getString("kind"));
      assertThat(Json.readLenient(MeshEvent.class, json)).isEqualTo(event);
      JsonObject later = json.put("exact-kind", "teleported");
      assertThat(Json.toJson(Json.readLenient(MeshEvent.class, later)).getString("kind"))
          .isEqualTo(json.getString("kind"));
    }
  }

  private static List<String> texts(JsonObject words, String name) {
    return words.getJsonArray(name).stream().map(Object::toString).toList();
  }

  private static void assertKnown(JsonObject words, String name, Class<?> type) {
    for (String word : texts(words, name)) {
      String json = '"' + word + '"';
      assertThat(Json.toBuffer(Json.read(type, json))).hasToString(json);
    }
  }

  private static void assertSame(JsonObject words, String name, Enum<?>... now) {
    assertThat(Arrays.stream(now).map(one -> Json.toBuffer(one).toString().replace("\"", "")))
        .as(name)
        .containsExactlyInAnyOrderElementsOf(texts(words, name));
  }
}
