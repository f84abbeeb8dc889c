package dev.vertxmesh.cli;

import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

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
      paramLabel = "<duration>",
      description = "How long each updated replica must stay healthy. Initially 5s.")
  private Duration minHealthy;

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
          Optional.ofNullable(minHealthy));
    } catch (IllegalArgumentException invalid) {
      throw new CliException(
          ExitCode.USAGE,
          invalid.getMessage().replaceFirst("^field '(\\w+)'", "--$1") + ".",
          invalid);
    }
  }

  private Map<String, String> environment() {
    Map<String, String> variables = new HashMap<>();
    for (String file : envFiles) {
      try {
        variables.putAll(EnvFile.parse(Json.file("--env-file", file)));
      } catch (IllegalArgumentException malformed) {
        throw new CliException(
            ExitCode.USAGE, "--env-file " + file + ", " + malformed.getMessage() + ".", malformed);
      }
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
