package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class GoldenMessagesTest {

  private static final Path FOLDER = Path.of("docs", "messages");

  static List<MessageExamples.Example> examples() {
    return MessageExamples.all();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("examples")
  @DisplayName("each message matches its golden file (-Dgolden.update=true writes it)")
  void golden(MessageExamples.Example example) throws IOException {
    String text = Json.toJson(example.message()).encodePrettily() + "\n";
    Path file = FOLDER.resolve(example.name() + ".json");
    if (Boolean.getBoolean("golden.update")) {
      Files.createDirectories(FOLDER);
      Files.writeString(file, text);
    }
    assertThat(file).usingCharset(StandardCharsets.UTF_8).hasContent(text);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("examples")
  @DisplayName("each golden file round-trips")
  void goldenIsRead(MessageExamples.Example example) throws IOException {
    String text = Files.readString(FOLDER.resolve(example.name() + ".json"));
    Object message = Json.read(example.message().getClass(), text);
    assertThat(message).isEqualTo(example.message());
  }

  @Test
  @DisplayName("there is no golden file without an example")
  void noOthers() {
    assertThat(names())
        .containsExactlyInAnyOrderElementsOf(
            examples().stream().map(example -> example.name() + ".json").toList());
  }

  private static List<String> names() {
    try (Stream<Path> files = Files.list(FOLDER)) {
      return files.map(file -> file.getFileName().toString()).toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
