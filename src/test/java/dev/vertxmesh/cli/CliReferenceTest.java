package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

final class CliReferenceTest {
  private static final Path REFERENCE = Path.of("docs/reference/cli.md");

  /** A shorter meaning is repeated, instead of referring to an earlier command. */
  private static final int SHORTEST_REFERENCE = 40;

  /** The commands that another page explains. Their first line of help links to it. */
  private static final Map<String, String> TOPICS =
      Map.of(
          "deploy", "services/deploying-services.md",
          "rollback", "services/deploying-services.md#returning-to-an-earlier-version",
          "roll", "hosts/rolling-updates.md",
          "scale", "hosts/scaling-and-placement.md#scaling",
          "drain", "hosts/scaling-and-placement.md#draining-a-host",
          "rebalance", "hosts/scaling-and-placement.md#rebalancing",
          "reload", "hosts/high-availability.md#reloading-a-host",
          "hosts", "hosts/high-availability.md#recovering-from-a-lost-quorum",
          "keys", "hosts/security.md");

  private static final String HEAD =
      """
      # The mesh command

      This page lists every command with its options. `mesh COMMAND --help` also explains the arguments, and has examples. In a checkout, `mesh` is the script `launcher/mesh`, which there also has [`mesh bench`](performance.md). The binary archive lacks the benchmarks.

      A command writes its results to stdout, and progress, warnings and errors to stderr. With `--json`, stdout contains only JSON. Colours appear only on a terminal, and not if `NO_COLOR` is set.

      `up`, `run` and `demo` start nodes of a cluster, and `keys`, `config`, `explain`, `doctor`, `completion` and `version` work without one. All others ask a host of the same user on this machine, or the one that `--api` selects.

      Where a command takes `<mesh>`, you can give the name of a service. A [rank](../hosts/concepts.md) of a service is the number of a replica, so `mesh logs shop/1` prints the log of replica 1.

      ## Common options and exit codes
      """;

  @Test
  @DisplayName(
      "docs/reference/cli.md is what the commands declare (-Dgolden.update=true writes it)")
  void golden() throws IOException {
    String page = page();
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(REFERENCE, page);
    }
    assertThat(REFERENCE).usingCharset(StandardCharsets.UTF_8).hasContent(page);
  }

  @Test
  @DisplayName("the options of a service are documented in docs/services/deploying-services.md")
  void serviceOptions() throws IOException {
    assertThat(Files.readString(Path.of("docs/services/deploying-services.md")))
        .contains(
            spec(commandLine(), "deploy").mixins().get("service").options().stream()
                .map(option -> "`" + option.longestName() + "`")
                .toList());
  }

  private static CommandLine commandLine() {
    Console console =
        new Console(
            new PrintWriter(new StringWriter()),
            new PrintWriter(new StringWriter()),
            false,
            "mesh");
    return Main.commandLine(console, new Await(console), Main.COMMANDS);
  }

  private static String page() {
    CommandLine mesh = commandLine();
    CommandSpec hosts = spec(mesh, "hosts");
    CommandSpec up = spec(mesh, "up");
    StringBuilder page = new StringBuilder(HEAD);
    List<ArgSpec> ofAll = new ArrayList<>(mesh.getCommandSpec().options());
    List<ArgSpec> ofClients = declaredBy(ClientCommand.class, hosts);
    List<ArgSpec> ofNodes = declaredBy(MeshCommand.NodeCommand.class, up);
    page.append("\n| option of all commands | meaning |\n").append(table(ofAll));
    page.append("\n| option of commands that ask a host | meaning |\n").append(table(ofClients));
    page.append("\n| option of `up`, `run`, `demo`, `config`, `explain`, `doctor` | meaning |\n");
    page.append(table(ofNodes));
    page.append("\n| exit code | meaning |\n| --- | --- |\n");
    ExitCode.meanings()
        .forEach((code, meaning) -> page.append("| %s | %s |\n".formatted(code.strip(), meaning)));
    Set<Object> common =
        List.of(ofAll, ofClients, ofNodes).stream()
            .flatMap(List::stream)
            .map(ArgSpec::userObject)
            .collect(Collectors.toSet());
    Map<String, CommandSpec> explained = new HashMap<>();
    Main.COMMANDS.forEach(name -> append(page, spec(mesh, name), common, explained));
    return page.toString();
  }

  private static CommandSpec spec(CommandLine mesh, String name) {
    return mesh.getSubcommands().get(name).getCommandSpec();
  }

  private static List<ArgSpec> declaredBy(Class<?> type, CommandSpec command) {
    Set<String> fields =
        Arrays.stream(type.getDeclaredFields())
            .map(java.lang.reflect.Field::getName)
            .collect(Collectors.toSet());
    return command.options().stream()
        .filter(option -> option.userObject() instanceof java.lang.reflect.Field)
        .filter(
            option -> fields.contains(((java.lang.reflect.Field) option.userObject()).getName()))
        .map(ArgSpec.class::cast)
        .toList();
  }

  /**
   * Appends a command with all its options.
   *
   * @param explained the lines of options so far, each with the command that has it
   */
  private static void append(
      StringBuilder page,
      CommandSpec command,
      Set<Object> common,
      Map<String, CommandSpec> explained) {
    if (!command.subcommands().isEmpty()) {
      command
          .subcommands()
          .values()
          .forEach(part -> append(page, part.getCommandSpec(), common, explained));
      return;
    }
    page.append("\n## ").append(command.qualifiedName());
    command.positionalParameters().forEach(one -> page.append(" `" + one.paramLabel() + "`"));
    page.append("\n\n").append(description(command)).append("\n");
    StringBuilder options = new StringBuilder();
    List<OptionSpec> ofServices =
        command.mixins().containsKey("service")
            ? command.mixins().get("service").options()
            : List.of();
    if (!ofServices.isEmpty()) {
      options.append("- All [options of a service](../services/deploying-services.md#options).\n");
    }
    Map<String, List<String>> repeated = new LinkedHashMap<>();
    for (OptionSpec option : command.options()) {
      if (option.hidden() || common.contains(option.userObject()) || ofServices.contains(option)) {
        continue;
      }
      String line = "- `%s`: %s\n".formatted(name(option), meaning(option));
      CommandSpec first = explained.putIfAbsent(line, command);
      if (first == null || meaning(option).length() < SHORTEST_REFERENCE) {
        options.append(line);
      } else {
        repeated
            .computeIfAbsent(first.qualifiedName(), other -> new ArrayList<>())
            .add("`" + option.longestName() + "`");
      }
    }
    repeated.forEach(
        (other, names) ->
            options.append("- %s: as in `%s`.\n".formatted(String.join(", ", names), other)));
    page.append(options.isEmpty() ? "" : "\n" + options);
  }

  private static String description(CommandSpec command) {
    String[] lines = command.usageMessage().description();
    String topic = TOPICS.get(command.name());
    return topic == null ? String.join(" ", lines) : "[%s](../%s)".formatted(lines[0], topic);
  }

  private static String table(List<ArgSpec> arguments) {
    return arguments.stream()
        .map(one -> "| `%s` | %s |\n".formatted(escape(name(one)), escape(meaning(one))))
        .collect(Collectors.joining("", "| --- | --- |\n", ""));
  }

  private static String name(ArgSpec argument) {
    if (argument instanceof OptionSpec option) {
      String names = String.join(", ", option.names());
      return option.arity().max() == 0 ? names : names + " " + option.paramLabel();
    }
    return argument.paramLabel();
  }

  private static String meaning(ArgSpec argument) {
    String values =
        argument.type().isEnum()
            ? Arrays.stream(argument.type().getEnumConstants())
                .map(Object::toString)
                .collect(Collectors.joining(", "))
            : "";
    String text = String.join(" ", argument.description());
    String provided =
        argument.command().defaultValueProvider() instanceof StopCommands.DefaultDeadline deadline
            ? deadline.defaultValue(argument)
            : null;
    String byDefault = argument.defaultValue() == null ? provided : argument.defaultValueString();
    return text.replace("${COMPLETION-CANDIDATES}", values)
        + (byDefault == null || byDefault.isEmpty() ? "" : " Default: `" + byDefault + "`.");
  }

  private static String escape(String text) {
    return text.replace("|", "\\|");
  }
}
