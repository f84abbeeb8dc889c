package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceOption.Scope;
import dev.vertxmesh.protocol.service.ServiceOption.Shown;
import dev.vertxmesh.protocol.service.ServiceOption.Syntax;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Both schemas have the rows of the table of options. {@code -Dgolden.update=true} writes them. */
class OptionSchemasTest {

  private static final Path OF_FILE = Path.of("docs/mesh.schema.json");
  private static final Path OF_API =
      Path.of("src/main/resources/dev/vertxmesh/http/webroot/openapi.json");
  private static final String TEXTS = "{\"type\": \"array\", \"items\": {\"type\": \"string\"}}";

  /**
   * What editors should know beyond the type. ServiceFileSchemaTest compares it with the parser.
   */
  private static final Map<ServiceOption<?>, JsonObject> HINTS =
      Map.ofEntries(
          Map.entry(OptionTable.RUNTIME, JsonObject.of("default", "standalone")),
          Map.entry(OptionTable.VERTICLE, defined("text")),
          Map.entry(OptionTable.MAIN, defined("text")),
          Map.entry(OptionTable.REPLICAS, JsonObject.of("minimum", 0, "maximum", 999_999_999)),
          Map.entry(OptionTable.INSTANCES, JsonObject.of("minimum", 1, "maximum", 1024)),
          Map.entry(OptionTable.CONFIG, JsonObject.of("pattern", "\\S")),
          Map.entry(
              OptionTable.JAVA,
              new JsonObject(
                  "{\"anyOf\": [{\"minimum\": 17, \"maximum\": 999999999}, {\"const\": 0}]}")),
          Map.entry(OptionTable.MEMORY, noneOr("\\d+(\\.\\d\\d?)? ?[MmGg][Ii]?[Bb]?")),
          Map.entry(OptionTable.JVM_OPTIONS, defined("jvm-options")),
          Map.entry(OptionTable.WORKDIR, noneOr("/.*")),
          Map.entry(OptionTable.HEALTH, noneOr(ProbeUrl.SYNTAX.pattern())),
          Map.entry(OptionTable.METRICS, noneOr(ProbeUrl.SYNTAX.pattern())),
          Map.entry(OptionTable.AGENT_MODE, noneOr("full|minimal")),
          Map.entry(OptionTable.ACCEPT, defined("routes")));

  /** What holds only for requests. */
  private static final Map<ServiceOption<?>, String> NOTES =
      Map.of(
          OptionTable.RUNTIME,
          " The first time, the jar decides by default.",
          OptionTable.CONFIG,
          " It replaces the whole configuration.",
          OptionTable.FILES,
          " Each name has its content in Base64. They replace all earlier ones.",
          OptionTable.ENV,
          " They are added to those of the service.");

  @Test
  void serviceFileHasEachOption() throws IOException {
    assertRows(
        OF_FILE,
        "\"env-file\": ",
        rows(OptionTable.all().stream(), ServiceOption::key, OptionSchemasTest::inFile));
  }

  @Test
  void deploymentHasEachOption() throws IOException {
    assertRows(
        OF_API,
        "\"dry-run\": ",
        rows(OptionTable.all().stream(), ServiceOption::field, OptionSchemasTest::inRequest));
  }

  @Test
  void descriptionSchemaHasEveryDisplayedOption() throws IOException {
    Stream<ServiceOption<?>> shown =
        OptionTable.all().stream()
            .filter(option -> option.scope() != Scope.DEPLOYMENT && option.shown() != Shown.NOTHING)
            .filter(option -> option != OptionTable.REPLICAS && option != OptionTable.MIN_HEALTHY);
    assertRows(
        OF_API,
        "\"description\": \"the uploaded jar of the service\"",
        rows(shown, ServiceOption::field, OptionSchemasTest::inDescription));
  }

  private static JsonObject inFile(ServiceOption<?> option) {
    JsonObject type =
        switch (option.type().syntax()) {
          case TEXT, NUMBER -> inJson(option);
          case DURATION -> defined("duration");
          case TEXTS -> defined("list");
          case WORDS -> defined("words");
          case JSON -> JsonObject.of("type", List.of("object", "string", "null"));
          case FILES -> defined("files");
          case VARIABLES -> defined("variables");
        };
    JsonObject hint = HINTS.getOrDefault(option, new JsonObject());
    return (hint.containsKey("$ref") ? hint.copy() : type.mergeIn(hint))
        .put("description", help(option));
  }

  private static JsonObject defined(String name) {
    return JsonObject.of("$ref", "#/definitions/" + name);
  }

  private static JsonObject noneOr(String pattern) {
    return JsonObject.of("pattern", "^(none|" + pattern + ")$");
  }

  private static JsonObject inRequest(ServiceOption<?> option) {
    if (option.isReset(ServiceOption.NO_DURATION)) {
      return JsonObject.of(
              "anyOf", List.of(inJson(option), JsonObject.of("enum", List.of(ServiceOption.NONE))))
          .put("description", help(option) + " none restores the default.");
    }
    String reset =
        option
            .type()
            .reset()
            .filter(any -> option.scope() != Scope.DEPLOYMENT)
            .map(value -> option.type().syntax() == Syntax.DURATION ? 0 : value)
            .map(value -> " " + value + " restores the default.")
            .orElse("");
    return inJson(option).put("description", help(option) + reset + NOTES.getOrDefault(option, ""));
  }

  private static JsonObject inDescription(ServiceOption<?> option) {
    if (option == OptionTable.VERTICLE) {
      return inJson(option).put("description", "Empty if it is standalone.");
    }
    return option.shown() == Shown.NAMES
        ? new JsonObject(TEXTS).put("description", "Only the names, never the values.")
        : inJson(option);
  }

  private static JsonObject inJson(ServiceOption<?> option) {
    JsonObject type =
        switch (option.type().syntax()) {
          case TEXT -> JsonObject.of("type", "string");
          case NUMBER, DURATION -> JsonObject.of("type", "integer");
          case TEXTS, WORDS -> new JsonObject(TEXTS);
          case JSON, VARIABLES, FILES -> JsonObject.of("type", "object");
        };
    Object[] choices = option.type().json().getEnumConstants();
    return choices == null
        ? type
        : type.put("enum", Stream.of(choices).map(one -> UserText.of((Enum<?>) one)).toList());
  }

  private static String help(ServiceOption<?> option) {
    return option.help()
        + OptionFlags.defaultText(option).map(text -> " Default: " + text + ".").orElse("");
  }

  private static List<String> rows(
      Stream<ServiceOption<?>> options,
      Function<ServiceOption<?>, String> name,
      Function<ServiceOption<?>, JsonObject> schema) {
    return options
        .map(
            option ->
                "\"%s\": %s"
                    .formatted(
                        name.apply(option),
                        schema
                            .apply(option)
                            .encode()
                            .replaceAll("(\":(?=\\S)|[\"}\\]\\d],(?=[\"{]))", "$1 ")))
        .toList();
  }

  /** The rows are the last properties of their object, after the line with {@code marker}. */
  private static void assertRows(Path file, String marker, List<String> rows) throws IOException {
    String text = Files.readString(file);
    assertThat(text).containsOnlyOnce(marker);
    int at = text.indexOf(marker);
    String indent = text.substring(text.lastIndexOf('\n', at) + 1, at).replaceFirst("\\S.*", "");
    int from = text.indexOf('\n', at) + 1;
    int to = text.indexOf("\n" + indent.substring(2) + "}", from);
    String expected = rows.stream().map(row -> indent + row).collect(Collectors.joining(",\n"));
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(file, text.substring(0, from) + expected + text.substring(to));
    } else {
      assertThat(text.substring(from, to)).isEqualTo(expected);
    }
  }
}
