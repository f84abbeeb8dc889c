package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.docs.MarkdownPage;
import dev.vertxmesh.docs.MarkdownPage.Block;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.service.OptionTable;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("the pages of the public and the internal messages say what the code does")
class EventBusDocTest {

  private static final String CONTRACT = "docs/reference/event-bus.md";
  private static final String INTERNAL = "src/test/java/dev/vertxmesh/protocol/README.md";
  private static final int WIDTH = 140;
  private static final Set<String> OF_USERS = Set.of("config", "settings", "value");

  /** The examples that show an event in full; the others abbreviate it. */
  private static final Set<String> WITH_EVENT = Set.of("notice", "notices");

  static List<String> shownExamples() {
    return examplesOnPages().stream().map(Block::name).toList();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("shownExamples")
  @DisplayName("each JSON block is an example as it is on the wire (-Dgolden.update=true)")
  void examplesAreTrue(String name) {
    String golden =
        MessageExamples.all().stream()
            .filter(example -> example.name().equals(name))
            .map(EventBusDocTest::golden)
            .findFirst()
            .orElseThrow(() -> new AssertionError("there is no example '" + name + "'"));
    if (Boolean.getBoolean("golden.update")) {
      pages().forEach(page -> page.replace(name, golden));
    }
    assertThat(examplesOnPages())
        .filteredOn(block -> block.name().equals(name))
        .extracting(Block::text)
        .containsOnly(golden);
  }

  @Test
  @DisplayName("each example is on a page: as a block, or as a link to its golden file")
  void examplesAreThere() {
    List<String> shown = shownExamples();
    String text = textOfPages();
    assertThat(MessageExamples.all())
        .map(MessageExamples.Example::name)
        .filteredOn(name -> !shown.contains(name))
        .filteredOn(name -> !text.contains("/messages/" + name + ".json)"))
        .isEmpty();
  }

  @Test
  @DisplayName("each address is named")
  void addresses() {
    assertNamed(
        List.of(
            Addresses.spawn(),
            Addresses.controller("<mesh>"),
            Addresses.events("<mesh>"),
            Addresses.proc("<proc>"),
            Addresses.host("<host>"),
            Addresses.hub("<node>")));
  }

  @Test
  @DisplayName("each action and each header is named")
  void actions() {
    assertNamed(Arrays.stream(Action.values()).map(Action::text).toList());
    assertNamed(List.of(Headers.ACTION, Headers.MESH, Headers.RANKS, Headers.TIMEOUT_MS));
  }

  @Test
  @DisplayName("each refusal has its line, with its code")
  void refusals() {
    String page = MarkdownPage.of(CONTRACT).text();
    for (ErrorCode refusal : ErrorCode.values()) {
      assertThat(page).contains("| " + refusal.code() + " | " + textOf(refusal).replace('-', ' '));
    }
  }

  @Test
  @DisplayName("each field of each message is explained")
  void fields() {
    Set<String> fields = new TreeSet<>();
    MessageExamples.all().stream()
        .forEach(example -> collect(Json.toJson(example.message()), fields));
    assertNamed(fields);
  }

  @Test
  @DisplayName("each option of a service is named")
  void serviceOptions() {
    assertThat(MarkdownPage.of(CONTRACT).text())
        .contains(OptionTable.all().stream().map(option -> "`" + option.field() + "`").toList());
  }

  @Test
  @DisplayName("each enum value of a field is documented")
  void words() {
    assertNamed(
        Stream.<Enum<?>[]>of(
                Status.values(),
                MeshKind.values(),
                LogStream.values(),
                Cause.DetectedBy.values(),
                ExitEvidence.Memory.values(),
                Subject.Kind.values(),
                MeshEvent.Kind.values(),
                MeshEvent.Next.values(),
                ControllerMessages.Form.values(),
                SpawnActors.Threading.values(),
                Drill.Fault.values())
            .flatMap(Arrays::stream)
            .map(EventBusDocTest::textOf)
            .collect(Collectors.toSet()));
  }

  private static Stream<MarkdownPage> pages() {
    return Stream.of(CONTRACT, INTERNAL).map(MarkdownPage::of);
  }

  private static String textOfPages() {
    return pages().map(MarkdownPage::text).collect(Collectors.joining());
  }

  private static List<Block> examplesOnPages() {
    return pages().flatMap(page -> page.blocks("json").stream()).toList();
  }

  private static String golden(MessageExamples.Example example) {
    JsonObject message = Json.toJson(example.message());
    if (!WITH_EVENT.contains(example.name())) {
      abbreviateEvents(message);
    }
    return written(message, "").replace("\"…\"", "{…}") + "\n";
  }

  private static void abbreviateEvents(Object value) {
    if (value instanceof JsonObject object) {
      if (object.containsKey("event")) {
        object.put("event", "…");
      }
      object.forEach(entry -> abbreviateEvents(entry.getValue()));
    } else if (value instanceof JsonArray list) {
      list.forEach(EventBusDocTest::abbreviateEvents);
    }
  }

  /** JSON in few lines: as many entries on each as fit. */
  private static String written(Object value, String indent) {
    if (value instanceof JsonObject object) {
      return filled(
          "{",
          object.stream()
              .map(
                  entry -> '"' + entry.getKey() + "\": " + written(entry.getValue(), indent + "  "))
              .toList(),
          "}",
          indent);
    }
    if (value instanceof JsonArray list) {
      return filled(
          "[", list.stream().map(one -> written(one, indent + "  ")).toList(), "]", indent);
    }
    return io.vertx.core.json.Json.encode(value);
  }

  private static String filled(String start, List<String> entries, String end, String indent) {
    String separator = ",\n" + indent + "  ";
    StringBuilder text = new StringBuilder(start);
    int line = indent.length() + 1;
    for (String entry : entries) {
      int width = entry.lines().findFirst().orElse("").length() + 2;
      if (text.length() > 1) {
        boolean fits = line + width <= WIDTH;
        text.append(fits ? ", " : separator);
        line = fits ? line : indent.length() + 2;
      }
      text.append(entry);
      int broken = entry.lastIndexOf('\n');
      line = broken < 0 ? line + width : entry.length() - broken;
    }
    return text + end;
  }

  private static String textOf(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static void assertNamed(Collection<String> words) {
    String page = textOfPages();
    assertThat(words).isNotEmpty().filteredOn(word -> !page.contains("`" + word + "`")).isEmpty();
  }

  private static void collect(Object value, Set<String> fields) {
    if (value instanceof JsonObject object) {
      object.forEach(
          entry -> {
            fields.add(entry.getKey());
            if (!OF_USERS.contains(entry.getKey())) {
              collect(entry.getValue(), fields);
            }
          });
    } else if (value instanceof JsonArray list) {
      list.forEach(element -> collect(element, fields));
    }
  }
}
