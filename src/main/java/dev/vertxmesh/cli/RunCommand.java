package dev.vertxmesh.cli;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.HostMesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.service.ServiceText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Deployable;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh run}. */
@Command(
    name = "run",
    preprocessor = ServiceOptions.ProgramArguments.class,
    description = {
      "Runs a jar or a verticle under supervision, in the foreground.",
      "It runs until Ctrl-C or until all verticles have stopped, and exits 1 if any failed.",
      "Given a jar, it starts a host, deploys the jar as `mesh deploy` does, and prints its log.",
      "The application runs in the current directory, with the words after -- as its arguments."
    },
    footer = {
      "  ${COMMAND-FULL-NAME} target/shop-fat.jar --replicas 2",
      "  ${COMMAND-FULL-NAME} -cp scores.jar com.acme.ScoreVerticle --procs 2 --actors 4"
    })
final class RunCommand extends MeshCommand.NodeCommand {
  private static final String CLASS_PATH = "run";
  private static final Duration STOP_LIMIT = Duration.ofMinutes(1);

  @Parameters(
      paramLabel = "<jar>|<class>",
      description = "An application's jar, directory or archive, or the class of a verticle.")
  private String type;

  @Option(
      names = {"-cp", "--classpath"},
      defaultValue = "",
      description = "The class path of the verticle, as for java -cp.")
  private String classPath;

  @Option(
      names = "--name",
      defaultValue = "run",
      description = "The name of the mesh; a service is named after its jar.")
  private String name;

  @Option(names = "--procs", defaultValue = "1", description = "The number of procs.")
  private int procs;

  @Option(
      names = "--actors",
      defaultValue = "1",
      description = "The number of verticles in each proc.")
  private int actors;

  @Option(
      names = "--conf",
      defaultValue = "{}",
      description = "The verticles' config(), as JSON or a file.")
  private String conf;

  @Mixin private SpawnCommand.RestartOptions restart;

  @Mixin(name = "service")
  private ServiceOptions service;

  private final AtomicReference<Ranks> failed = new AtomicReference<>(Ranks.none());
  private volatile boolean lost;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  @Override
  boolean isService() {
    return true;
  }

  @Override
  ExitCode run() {
    if (isApplication()) {
      refuse(
          Stream.of("--classpath", "--procs", "--actors", "--restart", "--restarts"),
          "a class; a jar takes the options of `mesh deploy`");
      return runService(DeployCommand.requireFile(Path.of(UserText.path(type))));
    }
    refuse(spec.mixins().get("service").options().stream().map(OptionSpec::longestName), "a jar");
    if (service.hasArguments()) {
      throw CliException.usage("arguments after -- are only for a jar.");
    }
    return runClass();
  }

  private boolean isApplication() {
    return type.matches(".*\\.(jar|zip|tar|tar\\.gz|tgz)")
        || (!isGiven("--classpath") && Files.isDirectory(Path.of(UserText.path(type))));
  }

  private void refuse(Stream<String> options, String appliesTo) {
    options
        .filter(this::isGiven)
        .findFirst()
        .ifPresent(
            option -> {
              throw CliException.usage(option + " is only for " + appliesTo + ".");
            });
  }

  private ExitCode runService(Path jar) {
    String serviceName = isGiven("--name") ? name : ServiceMessages.defaultName(jar);
    JsonObject given = new JsonObject().put("service", serviceName);
    if (isGiven("--conf")) {
      given.put(OptionTable.CONFIG.field(), Json.configuration(conf));
    }
    // An invalid option is refused before a host starts.
    service.request(given.copy());
    try (OwnHost host = new OwnHost(this, settings())) {
      if (Service.resolve(serviceName, await.get("listing meshes", host.mesh().list()))
          .filter(mesh -> !mesh.hasEnded())
          .isPresent()) {
        throw new CliException(
            ExitCode.CONFLICT,
            serviceName
                + " already runs in this cluster: update it with `mesh deploy`, or pass another --name.");
      }
      // Other hosts may be on machines that lack this directory.
      if (service.isStandalone()
          || await.get("listing hosts", host.mesh().hostList()).size() == 1) {
        given.put(OptionTable.WORKDIR.field(), Path.of("").toAbsolutePath().toString());
      }
      DeployService request = service.request(given);
      Rollout rollout =
          new Rollout(console, await, ClusterSession.local(await, Optional.of(host.cluster())));
      rollout.announce(rollout.deploy(request, Optional.of(jar)));
      console.line("Details:  " + host.describe(serviceName));
      Handler<MeshEvent> printer =
          event -> onEvent(host, event, new ServiceText(serviceName).of(event));
      await.get(
          "subscribing", host.mesh().find(serviceName).compose(all -> all.subscribe(printer)));
      Main.run(console, await, "logs", serviceName, "--follow", "--cluster", host.cluster());
      await.untilDoneOrShutdown(ended);
      await.finish(
          "stopping " + serviceName,
          STOP_LIMIT.plus(
              OptionTable.STOP_TIMEOUT.of(request).orElse(Duration.ZERO).multipliedBy(2)),
          host.mesh().undeploy(serviceName, "mesh run was stopped"));
    }
    return ExitCode.OK;
  }

  private ExitCode runClass() {
    NameRules.require("--name", name);
    requirePositive("--procs", procs);
    requirePositive("--actors", actors);
    JsonObject config = Json.configuration(conf);
    String absolute = absoluteClassPath();
    Settings settings = settings();
    if (!absolute.isEmpty()) {
      String key = MeshSettings.HOST_CLASSPATH.key(CLASS_PATH);
      settings = settings.with(SettingsLayer.commandLine(Map.of(key, absolute)));
    }
    try (OwnHost host = new OwnHost(this, settings)) {
      HostMesh localHost = await.get("looking up the host", host.mesh().hosts(host.name()));
      ProcSpec proc = ProcSpec.named(name + "-procs").perHost(Extent.of("procs", procs));
      if (!absolute.isEmpty()) {
        proc.classPath(CLASS_PATH);
      }
      proc.restart(restart.policy());
      ProcMesh mesh = await.get("starting procs", localHost.spawn(proc.onFailure(OwnHost::ignore)));
      ActorSpec actor = ActorSpec.of(name, type).perProc(Extent.of("actors", actors));
      actor.config(config).restart(restart.policy()).onFailure(OwnHost::ignore);
      ActorMesh deployed = await.get("deploying " + type, mesh.spawn(actor));
      await.get("subscribing", deployed.subscribe(event -> onEvent(host, event, event.toString())));
      String up = "Mesh " + name + " of " + deployed.extent() + " runs " + type + ".";
      console.line(console.paint(Console.Colour.GREEN, up));
      console.line("More hosts:  " + host.join());
      console.line("Look at it:  " + host.describe(name));
      console.line("Ctrl-C stops it.");
      await.untilDoneOrShutdown(ended);
    }
    if (lost || !failed.get().isEmpty()) {
      String problem = lost ? "it was lost." : failed.get().size() + " failed.";
      throw new CliException(ExitCode.FAILED, "mesh " + name + ": " + problem);
    }
    console.line("Mesh " + name + " has stopped; nothing failed.");
    return ExitCode.OK;
  }

  private void onEvent(OwnHost host, MeshEvent event, String sentence) {
    host.print(event, sentence);
    Kind kind = event.kind();
    lost |= kind == Kind.CONTROLLER_LOST || kind == Kind.CLUSTER_LOST;
    if (event.isFailure()) {
      failed.updateAndGet(before -> before.union(event.ranks()));
    } else if (event.isBack()) {
      failed.updateAndGet(before -> before.minus(event.ranks()));
    }
    if (kind == Kind.ENDED || lost) {
      ended.complete(null);
    }
  }

  /** Makes the class path absolute, and refuses it if the verticle cannot be loaded from it. */
  private String absoluteClassPath() {
    List<String> paths = new ArrayList<>();
    List<URL> urls = new ArrayList<>();
    try {
      for (String entry : classPath.split(File.pathSeparator, -1)) {
        if (!entry.isEmpty()) {
          Path path = Path.of(UserText.path(entry)).toAbsolutePath();
          paths.add(path.toString());
          for (Path jar : jars(path)) {
            urls.add(jar.toUri().toURL());
          }
        }
      }
      try (URLClassLoader loader =
          new URLClassLoader(urls.toArray(URL[]::new), RunCommand.class.getClassLoader())) {
        if (!Deployable.class.isAssignableFrom(Class.forName(type, false, loader))) {
          throw CliException.usage("class " + type + " does not extend VerticleBase.");
        }
      }
    } catch (ClassNotFoundException | LinkageError | IOException missing) {
      throw CliException.usage("class " + type + " is not in --classpath " + paths + ".", missing);
    }
    return String.join(File.pathSeparator, paths);
  }

  /** Expands a wildcard such as {@code lib/*} to its jars. Returns any other path unchanged. */
  private static List<Path> jars(Path path) throws IOException {
    boolean all = path.endsWith("*");
    Path location = all ? path.getParent() : path;
    if (!Files.isReadable(location)) {
      throw CliException.usage("--classpath: there is no " + location + ", or it cannot be read.");
    }
    if (!all) {
      return List.of(path);
    }
    try (Stream<Path> files = Files.list(location)) {
      return files.filter(file -> file.toString().matches("(?i).*\\.jar")).toList();
    }
  }
}
