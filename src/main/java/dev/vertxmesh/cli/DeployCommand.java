package dev.vertxmesh.cli;

import static dev.vertxmesh.protocol.Json.read;
import static dev.vertxmesh.protocol.Json.toJson;

import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh deploy}. */
@Command(
    name = "deploy",
    preprocessor = ServiceOptions.ProgramArguments.class,
    description = {
      "Deploys an application as a service, or updates it without downtime.",
      "A version that fails is rolled back. Options that are left out keep their values.",
      "Words after -- replace the program arguments of a standalone service; -- alone removes them."
    },
    footer = {
      "  ${COMMAND-FULL-NAME} target/shop-fat.jar --replicas 3 --health /health",
      "  ${COMMAND-FULL-NAME} target/shop-fat.jar",
      "  ${COMMAND-FULL-NAME} --name shop --env-file production.env"
    })
final class DeployCommand extends ClientCommand {

  @Parameters(
      paramLabel = "<jar>",
      arity = "0..1",
      description =
          "A jar, a directory or an archive. Without it, the service of --name keeps its jar.")
  private Path jar;

  @Option(names = "--name", description = "The service. Default: the jar's name without version.")
  private String name;

  @Option(names = "--conf", description = "The verticle's config(), as JSON or a file.")
  private String conf;

  @Mixin(name = "service")
  private ServiceOptions options;

  @Mixin private VerdictOptions verdict;

  @Option(
      names = "--unset-env",
      paramLabel = "<name>",
      description = "Removes an environment variable.")
  private final List<String> unsetEnv = new ArrayList<>();

  @Override
  ExitCode run() {
    Optional<Path> file = Optional.ofNullable(jar).map(DeployCommand::requireFile);
    String service =
        Optional.ofNullable(name)
            .or(() -> file.map(ServiceMessages::defaultName))
            .orElseThrow(
                () -> CliException.usage("give a jar, or the --name of a deployed service."));
    DeployService request =
        options.request(service, Optional.ofNullable(conf).map(Json::configuration), unsetEnv);
    request = read(DeployService.class, verdict.addTo(toJson(request)));
    Rollout rollout = new Rollout(console, await, connect());
    JsonObject result = rollout.deploy(request, file);
    if (json) {
      console.json(result);
    } else {
      rollout.announce(result);
      console.line("Details:  " + hint(" describe " + service));
    }
    return ExitCode.OK;
  }

  static Path requireFile(Path jar) {
    if (!(Files.isRegularFile(jar) || Files.isDirectory(jar)) || !Files.isReadable(jar)) {
      throw CliException.usage(
          jar + " is not a readable file or directory. Build the application first.");
    }
    return jar;
  }

  private ClusterSession connect() {
    try {
      return session();
    } catch (CliException failure) {
      if (failure.exitCode() != ExitCode.UNAVAILABLE || jar == null) {
        throw failure;
      }
      throw new CliException(
          ExitCode.UNAVAILABLE,
          failure.getMessage()
              + " `mesh run "
              + jar
              + "` starts a host and the service in the foreground.",
          failure);
    }
  }
}
