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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

final class CliReferenceTest {
  private static final Path REFERENCE = Path.of("docs", "cli.md");

  private static final String HEAD =
      """
      # The mesh command

      `mesh COMMAND --help` also explains the arguments, and has examples. `mesh` is `launcher/mesh` in a checkout. Results go to stdout, and everything else to stderr;
      with `--json` stdout contains only JSON. Colours appear on a terminal only, and not if `NO_COLOR` is set.

      `up`, `run` and `demo` start nodes; `keys`, `config`, `explain`, `doctor`, `completion` and `version` need none.
      The others call a host: a local one of the same user, through its Unix-domain socket, or the one at `--api`.
      """;

  @Test
  @DisplayName("docs/cli.md is what the commands declare (-Dgolden.update=true writes it)")
  void golden() throws IOException {
    String page = page();
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(REFERENCE, page);
    }
    assertThat(REFERENCE).usingCharset(StandardCharsets.UTF_8).hasContent(page);
  }

  @Test
  @DisplayName("docs/deploying-services.md explains the options of a service instead")
  void serviceOptions() throws IOException {
    assertThat(Files.readString(Path.of("docs", "deploying-services.md")))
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
    Set<String> explained = new HashSet<>();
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

  /** Appends a command. Options that an earlier command has explained are only named. */
  private static void append(
      StringBuilder page, CommandSpec command, Set<Object> common, Set<String> explained) {
    if (!command.subcommands().isEmpty()) {
      command
          .subcommands()
          .values()
          .forEach(part -> append(page, part.getCommandSpec(), common, explained));
      return;
    }
    page.append("\n## ").append(command.qualifiedName());
    command.positionalParameters().forEach(one -> page.append(" `" + one.paramLabel() + "`"));
    page.append("\n\n").append(String.join(" ", command.usageMessage().description())).append("\n");
    StringBuilder options = new StringBuilder();
    List<String> repeated = new ArrayList<>();
    List<OptionSpec> ofServices =
        command.mixins().containsKey("service")
            ? command.mixins().get("service").options()
            : List.of();
    if (!ofServices.isEmpty()) {
      options.append("- The [options of a service](deploying-services.md#options).\n");
    }
    for (OptionSpec option : command.options()) {
      if (common.contains(option.userObject()) || ofServices.contains(option)) {
        continue;
      }
      if (explained.add(name(option) + meaning(option))) {
        options.append("- `%s`: %s\n".formatted(name(option), meaning(option)));
      } else {
        repeated.add("`" + option.longestName() + "`");
      }
    }
    if (!repeated.isEmpty()) {
      options.append("- As above: ").append(String.join(", ", repeated)).append(".\n");
    }
    page.append(options.isEmpty() ? "" : "\n" + options);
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
    String byDefault = argument.defaultValue() == null ? null : argument.defaultValueString();
    return text.replace("${COMPLETION-CANDIDATES}", values)
        + (byDefault == null || byDefault.isEmpty() ? "" : " Default: `" + byDefault + "`.");
  }

  private static String escape(String text) {
    return text.replace("|", "\\|");
  }
}
