package dev.vertxmesh.cli;

import static dev.vertxmesh.protocol.Json.read;

import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceOption.Scope;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options that {@code mesh deploy} and {@code mesh run app.jar} share. */
final class ServiceOptions extends OptionFlags {

  @Option(
      names = "--env",
      paramLabel = "<name[=value]>",
      description = "Sets an environment variable. A name alone takes its value from this shell.")
  private List<String> env = new ArrayList<>();

  @Option(
      names = "--env-file",
      paramLabel = "<file>",
      description = "Sets the variables of a .env file; --env overrides them.")
  private List<String> envFiles = new ArrayList<>();

  @Option(
      names = "--standalone",
      description = "Runs the application's own main, with its own Vert.x and event bus.")
  private boolean standalone;

  @Option(
      names = "--clustered",
      description = "Runs the verticle in the host's Vert.x, on the cluster's event bus.")
  private boolean clustered;

  private Optional<List<String>> arguments = Optional.empty();

  ServiceOptions() {
    super(Scope.VERSION, Scope.FIELD);
  }

  /**
   * Takes the words after {@code --} as program arguments, before picocli can parse one of them as
   * the jar.
   */
  static final class ProgramArguments implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      // The next argument is at the end of the stack. A leading -- only ends the options.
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

  boolean hasArguments() {
    return arguments.isPresent();
  }

  boolean hasEnvFile() {
    return !envFiles.isEmpty();
  }

  boolean isStandalone() {
    return standalone;
  }

  /** Adds the options that were given to {@code request}, and validates it. */
  DeployService request(JsonObject request) {
    if (standalone && clustered) {
      throw CliException.usage("give --standalone or --clustered, not both.");
    }
    if (standalone || clustered) {
      request.put(OptionTable.RUNTIME.field(), standalone ? "standalone" : "clustered");
    }
    arguments.ifPresent(words -> request.put(OptionTable.ARGUMENTS.field(), words));
    request.put(OptionTable.ENV.field(), environment());
    try {
      return read(DeployService.class, Json.encode(addTo(request), false));
    } catch (RequestRejectedException invalid) {
      String problem = invalid.getMessage();
      for (ServiceOption<?> option : OptionTable.all()) {
        problem = problem.replace("field '" + option.field() + "'", option.flags().get(0));
      }
      throw CliException.usage(problem + ".", invalid);
    }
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
      if (value == null || (value.isEmpty() && parts.length == 1)) {
        throw CliException.usage(
            "--env %s is %s in this shell: export its value, or write NAME=value, or NAME= for an empty one."
                .formatted(parts[0], value == null ? "not set" : "empty"));
      }
      variables.put(parts[0], value);
    }
    return variables;
  }
}
