package dev.vertxmesh.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.ScopeType.INHERIT;

import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.UserText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the {@code mesh} command, which lists its subcommands. */
@Command(
    name = "mesh",
    description = {
      "Runs Java applications as services: supervised, and updated without downtime.",
      "`${COMMAND-FULL-NAME} help COMMAND` shows the options and examples of a command."
    },
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "  ${COMMAND-FULL-NAME} up &",
      "  ${COMMAND-FULL-NAME} deploy target/shop-fat.jar --replicas 2 --health /health",
      "  ${COMMAND-FULL-NAME} describe shop",
      "  ${COMMAND-FULL-NAME} logs shop --follow"
    })
public final class Main {
  /**
   * How long JVM shutdown waits for a command. It exceeds the time that a host needs to kill its
   * procs.
   */
  private static final Duration STOP_LIMIT = Duration.ofSeconds(100);

  private static final int WIDTH = 100;

  /** The commands under their headings in the help. */
  private static final List<Group> GROUPS =
      List.of(
          new Group(
              "Services",
              "deploy services describe logs events top scale restart rollback roll stop run"),
          new Group("Hosts", "up hosts reload drain rebalance keys doctor config explain"),
          new Group("Meshes of verticles", "demo spawn meshes procs ask cast job kill drill"),
          new Group("Other", "completion version"));

  static final List<String> COMMANDS =
      GROUPS.stream().flatMap(group -> group.names().stream()).toList();

  private record Group(String heading, List<String> names) {
    Group(String heading, String names) {
      this(heading, List.of(names.split(" ")));
    }
  }

  @Option(names = "--debug", scope = INHERIT, description = "Shows the stack trace of an error.")
  private boolean debug;

  private Main() {}

  private static Class<?> command(String name) {
    return switch (name) {
      case "demo" -> DemoCommand.class;
      case "up" -> UpCommand.class;
      case "run" -> RunCommand.class;
      case "deploy" -> DeployCommand.class;
      case "rebalance" -> RebalanceCommand.class;
      case "reload" -> ReloadCommand.class;
      case "keys" -> KeysCommand.class;
      case "services" -> ListCommands.ServicesCommand.class;
      case "hosts" -> ListCommands.HostsCommand.class;
      case "procs" -> ListCommands.ProcsCommand.class;
      case "meshes" -> ListCommands.MeshesCommand.class;
      case "top" -> TopCommand.class;
      case "describe" -> DescribeCommand.class;
      case "events" -> FollowCommands.EventsCommand.class;
      case "logs" -> FollowCommands.LogsCommand.class;
      case "spawn" -> SpawnCommand.class;
      case "ask" -> MessageCommands.AskCommand.class;
      case "cast" -> MessageCommands.CastCommand.class;
      case "job" -> JobCommand.class;
      case "stop" -> StopCommands.StopCommand.class;
      case "kill" -> StopCommands.KillCommand.class;
      case "restart" -> StopCommands.RestartCommand.class;
      case "roll" -> RollCommand.class;
      case "rollback" -> RollbackCommand.class;
      case "scale" -> ScaleCommand.class;
      case "drain" -> StopCommands.DrainCommand.class;
      case "drill" -> DrillCommand.class;
      case "config" -> AboutCommands.ConfigCommand.class;
      case "explain" -> ExplainCommand.class;
      case "doctor" -> DoctorCommand.class;
      case "completion" -> AboutCommands.CompletionCommand.class;
      case "version" -> AboutCommands.VersionCommand.class;
      default -> throw new IllegalArgumentException("no command " + name);
    };
  }

  public static void main(String[] arguments) {
    Console console = Console.ofProcess();
    Await await = new Await(console);
    await.delayShutdown(STOP_LIMIT);
    int exitCode = await.exitCodeAfter(run(console, await, arguments));
    await.finished(exitCode);
    System.exit(exitCode);
  }

  static int run(Console console, Await await, String... arguments) {
    // picocli starts faster if it inspects only the requested command.
    Optional<String> requested =
        Arrays.stream(arguments).filter(argument -> !argument.startsWith("-")).findFirst();
    boolean isSingleCommand =
        requested.filter(COMMANDS::contains).isPresent() && !requested.get().equals("completion");
    List<String> commands = isSingleCommand ? List.of(requested.get()) : COMMANDS;
    return commandLine(console, await, commands).execute(arguments);
  }

  static CommandLine commandLine(Console console, Await await, List<String> commands) {
    IFactory factory =
        new IFactory() {
          @Override
          public <K> K create(Class<K> type) throws Exception {
            K instance = CommandLine.defaultFactory().create(type);
            if (instance instanceof MeshCommand command) {
              command.console = console;
              command.await = await;
            }
            return instance;
          }
        };
    Main mesh = new Main();
    CommandLine line = new CommandLine(mesh, factory);
    commands.forEach(name -> line.addSubcommand(new CommandLine(command(name), factory)));
    if (commands.size() > 1) {
      line.addSubcommand(new CommandLine.HelpCommand());
      line.getHelpSectionMap().put(SECTION_KEY_COMMAND_LIST_HEADING, help -> "");
      line.getHelpSectionMap().put(SECTION_KEY_COMMAND_LIST, Main::groupedCommandList);
    }
    line.setCommandName(console.program());
    line.setExpandAtFiles(false);
    line.setOut(console.stdout());
    line.setErr(console.stderr());
    line.setColorScheme(
        CommandLine.Help.defaultColorScheme(console.hasColours() ? Ansi.ON : Ansi.OFF));
    line.setUsageHelpWidth(WIDTH);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.registerConverter(Duration.class, Main::duration);
    line.registerConverter(Path.class, text -> Path.of(UserText.path(text)));
    configureHelp(line);
    line.setParameterExceptionHandler((refused, given) -> usage(console, refused));
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> report(console, failure, mesh.debug));
    return line;
  }

  private static String groupedCommandList(CommandLine.Help help) {
    StringBuilder text = new StringBuilder();
    for (Group group : GROUPS) {
      text.append(help.createHeading("%n@|bold " + group.heading() + ":|@%n"));
      for (String name : group.names()) {
        String summary = help.subcommands().get(name).commandSpec().usageMessage().description()[0];
        text.append("  %-12s%s%n".formatted(name, summary));
      }
    }
    return text.toString();
  }

  private static Duration duration(String text) {
    try {
      return DurationText.parse(text);
    } catch (IllegalArgumentException refused) {
      throw new TypeConversionException("'" + text + "': " + refused.getMessage());
    }
  }

  private static void configureHelp(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    spec.mixinStandardHelpOptions(true).versionProvider(new AboutCommands.VersionCommand());
    spec.usageMessage()
        .showDefaultValues(true)
        .footerHeading("%nExample:%n")
        .exitCodeListHeading("%nExit codes:%n")
        .exitCodeList(ExitCode.meanings());
    command.getSubcommands().values().forEach(Main::configureHelp);
  }

  private static int usage(Console console, ParameterException refused) {
    String name = refused.getCommandLine().getCommandSpec().qualifiedName();
    console.error(
        refused
            .getMessage()
            .replace("option option", "option")
            .replace("is not an int", "is not a whole number"));
    if (refused instanceof UnmatchedArgumentException unknown) {
      unknown.getSuggestions().stream()
          .findFirst()
          .ifPresent(nearest -> console.remark("Did you mean `" + name + " " + nearest + "`?"));
    }
    console.remark("`" + name + " --help` shows its usage.");
    return ExitCode.USAGE.number();
  }

  private static int report(Console console, Exception failure, boolean debug) {
    CliException explained = CliException.of(failure);
    console.error(explained.getMessage());
    if (debug) {
      console.trace(failure);
    }
    return explained.exitCode().number();
  }
}
