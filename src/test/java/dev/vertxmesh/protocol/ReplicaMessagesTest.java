package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.ReplicaMessages.Exited;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import dev.vertxmesh.protocol.ReplicaMessages.Resumed;
import dev.vertxmesh.protocol.ReplicaMessages.StartFailed;
import dev.vertxmesh.protocol.ReplicaMessages.Stop;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReplicaMessagesTest {

  private static final Path PROTOCOL_ONE =
      Path.of("src/test/resources/golden/replica-protocol-1.txt");

  @Test
  @DisplayName("A note survives the control socket, whatever its texts contain")
  void roundTrip() {
    Throwable failure = new IllegalStateException("3:a\n\\n é😀", new Error(""));
    StartFailed note = new StartFailed(Cause.thrown(DetectedBy.START, failure));

    assertThat(ReplicaMessages.read(ControlMessage.decode(note.message().encode()))).contains(note);
  }

  @Test
  @DisplayName("A route's 'declared' flag survives serialization")
  void declaredRoute() {
    Latencies none = new Latencies(List.of(), List.of());
    Route route =
        new Route(
            "GET /users/:id",
            1,
            0,
            0,
            0,
            0,
            none,
            0,
            Optional.of(true),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());

    assertThat(RecordText.read(Route.class, RecordText.write(route))).isEqualTo(route);
  }

  @Test
  @DisplayName("A note is written as the manual shows it")
  void wire() {
    assertThat(new Stop(Duration.ofSeconds(10), "scaled down").message().encode())
        .isEqualTo("NOTE Stop 5:PT10S11:scaled down");
  }

  @Test
  @DisplayName("A note of another version may have more components, or lack optional ones")
  void otherVersions() {
    assertThat(ReplicaMessages.read(ControlMessage.decode("NOTE Resumed 1:14:true1:05:later")))
        .contains(new Resumed(1, true, Optional.empty()));
    assertThat(ReplicaMessages.read(ControlMessage.decode("NOTE Exited 1:7")))
        .contains(new Exited(7, Optional.empty(), Optional.empty()));
    assertThat(ReplicaMessages.read(ControlMessage.decode("NOTE Unknown 1:7"))).isEmpty();
  }

  @Test
  @DisplayName("Notes only gain optional components, so that running replicas can be adopted")
  void staysCompatibleWithProtocolOne() throws IOException {
    Map<String, List<String>> present = new TreeMap<>();
    List.of(Note.class.getPermittedSubclasses()).forEach(note -> describe(note, present));

    for (String line : Files.readAllLines(PROTOCOL_ONE)) {
      List<String> words = List.of(line.split(" ", -1));
      String[] pinned = words.subList(1, words.size()).toArray(String[]::new);
      List<String> components = present.get(words.get(0));
      assertThat(components).as(words.get(0)).startsWith(pinned);
      assertThat(components.subList(pinned.length, components.size()))
          .as("added to " + words.get(0))
          .allMatch(added -> added.matches("\\w+:(Optional|List)<.*"));
    }
  }

  /** Adds the components of a record and of those within it, or the constants of an enum. */
  private static void describe(Type type, Map<String, List<String>> all) {
    if (type instanceof ParameterizedType container) {
      describe(container.getActualTypeArguments()[0], all);
    } else if (type instanceof Class<?> plain && plain.isEnum()) {
      all.put(plain.getName(), Stream.of(plain.getFields()).map(Field::getName).toList());
    } else if (type instanceof Class<?> plain && plain.isRecord()) {
      List<String> components = new ArrayList<>();
      if (all.putIfAbsent(plain.getName(), components) == null) {
        for (RecordComponent component : plain.getRecordComponents()) {
          String name = component.getGenericType().getTypeName().replaceAll("\\w+[.$]", "");
          components.add(component.getName() + ":" + name);
          describe(component.getGenericType(), all);
        }
      }
    }
  }

  @Test
  @DisplayName("Other messages are not read as notes, and a malformed note is refused")
  void others() {
    assertThat(ReplicaMessages.read(ThreadDumpPart.ask(1))).isEmpty();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ReplicaMessages.read(new ControlMessage(Verb.NOTE, "Stop 9:x")))
        .withMessageContaining("Stop");
  }
}
