package dev.vertxmesh.cli;

import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.ServiceRuntime;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import java.util.stream.Stream;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options that {@code mesh deploy} and {@code mesh run app.jar} share. */
final class ServiceOptions {

  @Option(names = "--verticle", description = "The verticle. Initially the jar's Main-Verticle.")
  private String verticle;

  @Option(names = "--replicas", description = "JVMs, spread over the hosts. Initially 1.")
  private Integer replicas;

  @Option(names = "--instances", description = "Verticle instances in each JVM. Initially 1.")
  private Integer instances;

  @Option(
      names = "--env",
      paramLabel = "<name[=value]>",
      description = "Sets an environment variable. A name alone takes its value from this shell.")
  private final List<String> env = new ArrayList<>();

  @Option(
      names = "--env-file",
      paramLabel = "<file>",
      description = "Sets the variables of a .env file; --env overrides them.")
  private final List<String> envFiles = new ArrayList<>();

  @Option(
      names = "--memory",
      paramLabel = "<size>",
      description = "The maximum heap of each JVM, such as 512m, or none.")
  private String memory;

  @Option(
      names = "--health",
      paramLabel = "<path>",
      description = "An HTTP path that must answer with a 2xx status, or none.")
  private String health;

  @Option(
      names = "--min-healthy",
      converter = VerdictOptions.DurationOrZero.class,
      paramLabel = "<duration>",
      description =
          "How long each updated replica must stay healthy. Initially 5s; 0s turns the comparison off.")
  private Duration minHealthy;

  @Option(
      names = "--standalone",
      description = "Runs the application's own main, with its own Vert.x and event bus.")
  private boolean standalone;

  @Option(
      names = "--clustered",
      description = "Runs the verticle in the host's Vert.x, on the cluster's event bus.")
  private boolean clustered;

  @Option(
      names = "--main",
      paramLabel = "<jar|class>",
      description = "Standalone: the jar within a directory or archive, or the class; or none.")
  private String main;

  @Option(
      names = "--jvm-option",
      paramLabel = "<option>",
      description =
          "An option of the JVM. Those given replace all earlier ones; none removes them.")
  private final List<String> jvmOptions = new ArrayList<>();

  @Option(
      names = "--workdir",
      paramLabel = "<path>",
      description = "The working directory, an absolute path on each host; or none.")
  private String workdir;

  @Option(
      names = "--update-order",
      paramLabel = "<order>",
      description =
          "start-first, or stop-first if two versions cannot overlap. Initially start-first.")
  private String updateOrder;

  @Option(
      names = "--start-timeout",
      paramLabel = "<duration>",
      description = "How long a replica may take to become ready; none restores the default.")
  private String startTimeout;

  @Option(
      names = "--stop-timeout",
      paramLabel = "<duration>",
      description =
          "How long a replica may take to finish its requests; none restores the default.")
  private String stopTimeout;

  @Option(
      names = "--before-update",
      paramLabel = "<word>",
      parameterConsumer = AnyWord.class,
      description =
          "Runs the new jar once with these arguments before each new version starts, as for a migration. Repeat it for each word; none removes it.")
  private final List<String> beforeUpdate = new ArrayList<>();

  @Option(
      names = "--before-update-timeout",
      paramLabel = "<duration>",
      description = "How long that may take. Initially 5m.")
  private String beforeUpdateTimeout;

  private Optional<List<String>> arguments = Optional.empty();

  /** Takes the words after {@code --} as program arguments, before they count as the jar. */
  static final class ProgramArguments implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      // The next word is the last of the stack. A leading -- ends the options, as it always did.
      int separator = words.lastIndexOf("--");
      if (separator >= 0 && separator < words.size() - 1) {
        List<String> given = new ArrayList<>(words.subList(0, separator));
        Collections.reverse(given);
        words.subList(0, separator + 1).clear();
        ((ServiceOptions) command.mixins().get("service").userObject()).arguments =
            Optional.of(given);
      }
      return false;
    }
  }

  /** Takes a word of before-update as it is, also one that is an option of this command. */
  static final class AnyWord implements IParameterConsumer {
    @Override
    public void consumeParameters(Stack<String> words, ArgSpec option, CommandSpec command) {
      if (words.isEmpty()) {
        throw new ParameterException(
            command.commandLine(), "--before-update needs a word, such as migrate");
      }
      option.<List<String>>getValue().add(words.pop());
    }
  }

  boolean hasArguments() {
    return arguments.isPresent();
  }

  boolean hasEnvFile() {
    return !envFiles.isEmpty();
  }

  boolean isStandalone() {
    return standalone;
  }

  void defaultWorkdir(Path directory) {
    workdir = workdir == null ? directory.toString() : workdir;
  }

  /** Returns the validated request, without its jar. */
  DeployService request(String name, Optional<JsonObject> config, List<String> unsetEnv) {
    try {
      return new DeployService(
          name,
          Optional.empty(),
          Optional.ofNullable(verticle),
          Optional.ofNullable(replicas),
          Optional.ofNullable(instances),
          config,
          environment(),
          unsetEnv,
          Optional.ofNullable(memory),
          Optional.ofNullable(health),
          Optional.ofNullable(minHealthy),
          runtime(),
          Optional.ofNullable(main),
          arguments,
          words(jvmOptions),
          Optional.ofNullable(workdir),
          Optional.ofNullable(updateOrder).map(ServiceOptions::updateOrder),
          timeout("--start-timeout", startTimeout),
          timeout("--stop-timeout", stopTimeout),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          words(beforeUpdate),
          timeout("--before-update-timeout", beforeUpdateTimeout));
    } catch (IllegalArgumentException invalid) {
      throw CliException.usage(
          invalid
                  .getMessage()
                  .replaceFirst("^field '([\\w-]+?)(-ms)?'", "--$1")
                  .replaceFirst("^--jvm-options", "--jvm-option")
              + ".",
          invalid);
    }
  }

  private static Optional<List<String>> words(List<String> repeated) {
    return Optional.of(repeated)
        .filter(given -> !given.isEmpty())
        .map(given -> given.equals(List.of(ServiceMessages.NONE)) ? List.of() : given);
  }

  private Optional<ServiceRuntime> runtime() {
    if (standalone && clustered) {
      throw CliException.usage("give --standalone or --clustered, not both.");
    }
    return Optional.of(standalone ? ServiceRuntime.STANDALONE : ServiceRuntime.CLUSTERED)
        .filter(any -> standalone || clustered);
  }

  private static UpdateOrder updateOrder(String text) {
    return Stream.of(UpdateOrder.values())
        .filter(order -> UserText.of(order).equals(text))
        .findFirst()
        .orElseThrow(
            () ->
                CliException.usage(
                    "--update-order is '" + text + "': give start-first or stop-first."));
  }

  private static Optional<Duration> timeout(String option, String text) {
    return ServiceMessages.NONE.equals(text)
        ? Optional.of(Duration.ZERO)
        : CliException.reading(
            option + " is '" + text + "': ",
            () -> Optional.ofNullable(text).map(DurationText::parse));
  }

  private Map<String, String> environment() {
    Map<String, String> variables = new HashMap<>();
    for (String file : envFiles) {
      String text = Json.file("--env-file", file);
      variables.putAll(
          CliException.reading("--env-file " + file + ", ", () -> EnvFile.parse(text)));
    }
    for (String assignment : env) {
      String[] parts = assignment.split("=", 2);
      String value = parts.length == 2 ? parts[1] : System.getenv(parts[0]);
      if (value == null) {
        throw CliException.usage(
            "--env " + parts[0] + " is not set in this shell: export it, or write NAME=value.");
      }
      variables.put(parts[0], value);
    }
    return variables;
  }
}
