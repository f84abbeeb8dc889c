package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.docs.MarkdownPage;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

@DisplayName("the mesh command accepts the command lines in the documentation")
class DocumentedCommandsTest {

  /** Captures the arguments, up to a comment or a shell operator. */
  private static final Pattern CALL =
      Pattern.compile("(?:^|[ /])mesh (?!mesh )([a-z].*?)(?: +[#|>].*)?$", Pattern.MULTILINE);

  private static final Pattern WORD = Pattern.compile("'[^']*'|\"[^\"]*\"|\\S+");
  private static final List<String> LANGUAGES = List.of("shell", "bash", "text");

  @Test
  @DisplayName("every command line in a code block or in the help parses")
  void commandLines() {
    Stream<String> blocks =
        MarkdownPage.all().stream()
            .flatMap(page -> page.blocks().stream())
            .filter(block -> LANGUAGES.contains(block.language()))
            .map(MarkdownPage.Block::text);
    List<String> calls =
        Stream.concat(blocks, examples(commandLine(Main.COMMANDS)))
            .flatMap(text -> CALL.matcher(text).results())
            .map(call -> call.group(1))
            .toList();
    assertThat(calls)
        .hasSizeGreaterThan(80)
        .allSatisfy(call -> assertThatCode(() -> parse(call)).as(call).doesNotThrowAnyException());
  }

  @Test
  @DisplayName("an unknown option would be detected")
  void unknownOption() {
    assertThatThrownBy(() -> parse("roll pool --backwards")).isInstanceOf(ParameterException.class);
  }

  /** The examples in the help of all subcommands. */
  private static Stream<String> examples(CommandLine parent) {
    return parent.getSubcommands().values().stream()
        .flatMap(command -> Stream.concat(footer(command.getCommandSpec()), examples(command)));
  }

  private static Stream<String> footer(CommandSpec command) {
    return Stream.of(command.usageMessage().footer())
        .map(line -> line.replace("${COMMAND-FULL-NAME}", command.qualifiedName()).strip());
  }

  private static void parse(String call) {
    String[] words =
        WORD.matcher(call)
            .results()
            .map(word -> word.group().replaceAll("^['\"]|['\"]$", ""))
            .toArray(String[]::new);
    commandLine(List.of(words[0])).parseArgs(words);
  }

  private static CommandLine commandLine(List<String> commands) {
    PrintWriter discarded = new PrintWriter(Writer.nullWriter());
    Console console = new Console(discarded, discarded, false, "mesh");
    return Main.commandLine(console, new Await(console), commands);
  }
}
