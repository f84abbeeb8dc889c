package dev.vertxmesh.cli;

import static dev.vertxmesh.protocol.Json.read;

import dev.vertxmesh.protocol.HostMessages.HostState.Memory;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceOption.Scope;
import dev.vertxmesh.service.Advice;
import dev.vertxmesh.service.MemoryAdvice;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
      "Without a jar and a name it deploys the services of mesh.yaml, exactly as the file has them.",
      "Otherwise, options that are left out keep their values, except --accept and --watch.",
      "A version that fails is rolled back.",
      "Words after -- replace the program arguments of a standalone service; -- alone removes them."
    },
    footer = {
      "  ${COMMAND-FULL-NAME} --dry-run",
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

  @Option(
      names = "--name",
      description = "The service. Default: the jar's name without version; with --file, all.")
  private String name;

  @Option(names = "--conf", description = "The verticle's config(), as JSON or a file.")
  private String conf;

  @Mixin(name = "service")
  private ServiceOptions options;

  @Mixin private OptionFlags.OfUpdate verdict;

  @Option(
      names = "--unset-env",
      paramLabel = "<name>",
      description = "Removes an environment variable.")
  private List<String> unsetEnv = new ArrayList<>();

  @Option(
      names = "--file",
      description = "The service file. Default: mesh.yaml, if neither a jar nor a name is given.")
  private Path file;

  @Option(names = "--dry-run", description = "Prints what would change, and changes nothing.")
  private boolean dryRun;

  @Override
  ExitCode run() {
    if (file != null || (jar == null && name == null)) {
      deployFile();
    } else {
      deployOne();
    }
    return ExitCode.OK;
  }

  @Override
  Optional<Path> namedFile() {
    return Optional.ofNullable(file);
  }

  private void deployOne() {
    if (jar != null && jar.toString().matches("(?i).*\\.ya?ml")) {
      throw CliException.usage(
          "%s is not a jar. To deploy its services, give --file %s.".formatted(jar, jar));
    }
    Optional<Path> application = Optional.ofNullable(jar).map(DeployCommand::requireFile);
    String service = name == null ? ServiceMessages.defaultName(jar) : name;
    JsonObject given = JsonObject.of("service", service, "unset-env", unsetEnv);
    if (conf != null) {
      given.put(OptionTable.CONFIG.field(), Json.configuration(conf));
    }
    DeployService request = toRequest(Json.of(options.request(given)));
    Rollout rollout = new Rollout(console, await, connect());
    JsonObject result = deploy(rollout, request, application);
    if (options.hasEnvFile() && !result.getString("outcome").equals("created")) {
      warnOfOtherVariables(rollout, request);
    }
    if (json) {
      console.json(dryRun ? result.put("changed", isChange(result)) : result);
    }
  }

  /**
   * Warns of variables that remain from an earlier deployment: deleting a line from an env file
   * does not remove its variable.
   */
  private void warnOfOtherVariables(Rollout rollout, DeployService request) {
    List<String> others =
        rollout.read(ClusterSession.path("meshes", request.service())).stream()
            .flatMap(mesh -> Stream.ofNullable(mesh.getJsonObject("service")))
            .flatMap(service -> service.getJsonArray("env").stream().map(String::valueOf))
            .filter(
                variable ->
                    !OptionTable.ENV.orDefault(request).containsKey(variable)
                        && !unsetEnv.contains(variable))
            .toList();
    if (!others.isEmpty()) {
      console.remark(
          "Warning: %s still has %s from an earlier deployment, which --env-file does not remove. Use --unset-env, or mesh.yaml."
              .formatted(request.service(), String.join(", ", others)));
    }
  }

  private void deployFile() {
    ServiceFile services = openFile();
    List<ServiceFile.Service> all = services.services();
    List<ServiceFile.Service> chosen =
        all.stream().filter(one -> name == null || one.name().equals(name)).toList();
    if (chosen.isEmpty()) {
      throw CliException.usage(
          "%s has no service '%s', only %s.".formatted(file, name, names(all)));
    }
    // An invalid option is refused before a host is asked.
    chosen.forEach(one -> toRequest(one.request().copy()));
    Rollout rollout = new Rollout(console, await, connect());
    List<DeployService> requests = chosen.stream().map(one -> toRequest(rollout, one)).toList();
    List<JsonObject> results = new ArrayList<>();
    try {
      for (int at = 0; at < chosen.size(); at++) {
        results.add(deploy(rollout, requests.get(at), Optional.of(chosen.get(at).jar())));
      }
    } catch (RuntimeException failure) {
      List<ServiceFile.Service> skipped = chosen.subList(results.size() + 1, chosen.size());
      if (!skipped.isEmpty() && !dryRun) {
        console.remark("Not deployed: " + names(skipped) + ".");
      }
      List<JsonObject> notDeployed = new ArrayList<>();
      notDeployed.add(outcome(chosen.get(results.size()), CliException.of(failure)));
      skipped.forEach(service -> notDeployed.add(outcome(service, "skipped")));
      printResults(results, notDeployed);
      throw failure;
    }
    if (dryRun) {
      warnOfCombinedMemory(rollout.session(), requests);
    }
    printResults(results, List.of());
  }

  /** Refuses to make a clustered service standalone only because the file names no runtime. */
  private DeployService toRequest(Rollout rollout, ServiceFile.Service service) {
    JsonObject request = service.request().copy();
    if (!service.hasRuntime()) {
      String runtime = OptionTable.RUNTIME.field();
      JsonObject running = new JsonObject();
      try {
        running = rollout.session().getQuietly(ClusterSession.path("meshes", service.name()));
      } catch (CliException unknown) {
        if (unknown.exitCode() != ExitCode.NOT_FOUND) {
          // The host waits for the controller, and then makes the same check.
          request.remove(runtime);
        }
      }
      if ("clustered"
          .equals(running.getJsonObject("service", JsonObject.of()).getString(runtime))) {
        throw CliException.usage(file + ": " + Advice.runtimeIsMissing(service.name()) + ".");
      }
    }
    return toRequest(request);
  }

  /** Checks the services of a file together, because a host previews each one by itself. */
  private void warnOfCombinedMemory(ClusterSession session, List<DeployService> requests) {
    Map<String, Long> planned = new HashMap<>();
    for (DeployService request : requests) {
      long heap =
          request.applyTo(Optional.empty(), ServiceDefinition.NO_VERTICLE).heapBytes().orElse(0L);
      planned.put(request.service(), heap * OptionTable.REPLICAS.orDefault(request));
    }
    if (planned.values().stream().filter(bytes -> bytes > 0).count() > 1) {
      Collection<Optional<Memory>> hosts = session.memory().values();
      if (hosts.stream().allMatch(Optional::isPresent)) {
        MemoryAdvice.ofCluster(planned, hosts.stream().flatMap(Optional::stream).toList())
            .ifPresent(warning -> console.remark("Warning: " + warning + "."));
      }
    }
  }

  /**
   * Describes a deployment that did not succeed. Without an answer its outcome is unknown, because
   * the cluster may still complete it.
   */
  private static JsonObject outcome(ServiceFile.Service service, CliException failure) {
    boolean unanswered =
        failure.exitCode() == ExitCode.INTERRUPTED || failure.exitCode() == ExitCode.UNAVAILABLE;
    return outcome(service, unanswered ? "unknown" : "failed").put("error", failure.getMessage());
  }

  private static JsonObject outcome(ServiceFile.Service service, String outcome) {
    return JsonObject.of("service", service.name(), "outcome", outcome);
  }

  private void printResults(List<JsonObject> deployed, List<JsonObject> notDeployed) {
    if (json) {
      boolean changed = deployed.stream().anyMatch(DeployCommand::isChange);
      JsonArray services =
          new JsonArray(Stream.concat(deployed.stream(), notDeployed.stream()).toList());
      console.json(JsonObject.of("changed", changed, "services", services));
    }
  }

  private static String names(List<ServiceFile.Service> services) {
    return services.stream().map(ServiceFile.Service::name).collect(Collectors.joining(", "));
  }

  private ServiceFile openFile() {
    Path path = file == null ? Path.of(ServiceFile.NAME) : file;
    if (file == null && !Files.exists(path)) {
      throw CliException.usage(
          "give a jar, or the --name of a deployed service, or write a mesh.yaml here"
              + (Files.exists(Path.of("mesh.yml"))
                  ? ": rename mesh.yml, or add --file mesh.yml."
                  : "."));
    }
    Stream.concat(
            Stream.of("<jar>", "--env-file", "--unset-env"),
            OptionTable.all().stream()
                .filter(option -> option.scope() != Scope.DEPLOYMENT)
                .flatMap(option -> option.flags().stream()))
        .filter(this::isGiven)
        .findFirst()
        .ifPresent(
            option -> {
              throw CliException.usage(
                  "%s has all options of its services: edit it instead of giving %s."
                      .formatted(path, option));
            });
    return new ServiceFile(path, variable -> Optional.ofNullable(System.getenv(variable)));
  }

  @Override
  boolean isGiven(String option) {
    return switch (option) {
      case "<jar>" -> jar != null;
      case "--" -> options.hasArguments();
      default -> super.isGiven(option);
    };
  }

  private DeployService toRequest(JsonObject request) {
    return read(
        DeployService.class,
        Json.encode(verdict.addTo(dryRun ? request.put("dry-run", true) : request), false));
  }

  private JsonObject deploy(Rollout rollout, DeployService request, Optional<Path> application) {
    JsonObject result =
        dryRun ? rollout.preview(request, application) : rollout.deploy(request, application);
    if (json) {
      return result;
    }
    if (!dryRun) {
      rollout.announce(result);
      console.line("Details:  " + hint(" describe " + request.service()));
    } else if (isChange(result)) {
      console.line(
          "Service %s would be %s:".formatted(request.service(), result.getString("outcome")));
      result.getJsonArray("changes").forEach(change -> console.line("  " + change));
    } else {
      console.line("Service " + request.service() + " is up to date.");
    }
    return result;
  }

  private static boolean isChange(JsonObject result) {
    return !result.getString("outcome").equals("unchanged");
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
      ClusterSession session = session();
      address().api().ifPresent(url -> console.remark("Cluster: " + url));
      return session;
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
