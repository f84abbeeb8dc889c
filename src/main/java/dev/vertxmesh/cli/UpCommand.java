package dev.vertxmesh.cli;

import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.node.HostNode;
import dev.vertxmesh.runtime.process.Successor;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mesh up}: runs this JVM as a host until it is stopped. */
@Command(
    name = "up",
    description = {
      "Starts a host on this machine, and runs it until Ctrl-C.",
      "The first host forms the cluster, and later ones join it."
    },
    footer = "  ${COMMAND-FULL-NAME} --host alpha --set mesh.host.max-procs=8")
final class UpCommand extends MeshCommand.NodeCommand {

  /** A running host calls the installed version with this option, so every version must keep it. */
  private static final String CHECK_TAKEOVER = "--check-takeover";

  /**
   * A supervisor gives this option to drain replicas that have no host. Every version must keep it.
   */
  private static final String ADOPT_AND_STOP = "--adopt-and-stop";

  @Option(names = "--host", description = "Short for --set mesh.host.name=.")
  private String host;

  @Option(names = CHECK_TAKEOVER, hidden = true)
  private Integer replicaFormat;

  @Option(names = ADOPT_AND_STOP, hidden = true)
  private boolean adoptAndStop;

  @Override
  boolean isService() {
    return true;
  }

  @Override
  ExitCode run() {
    Settings settings = settings();
    if (host != null) {
      settings =
          settings.with(SettingsLayer.commandLine(Map.of(MeshSettings.HOST_NAME.name(), host)));
    }
    if (replicaFormat != null) {
      HostNode.requireValidSuccessor(settings, replicaFormat);
      return ExitCode.OK;
    }
    Successor.supervisor().ifPresent(UpCommand::exitWith);
    HostNode node = await.get("starting the host", HostNode.start(settings));
    if (adoptAndStop) {
      stop(node);
      return ExitCode.OK;
    }
    Optional<Successor> successor = successor(node, settings);
    CompletableFuture<Void> reload =
        successor.map(next -> enableReload(node, next)).orElseGet(CompletableFuture::new);
    printBanner(node);
    CompletableFuture<Void> lost = node.lost().toCompletionStage().toCompletableFuture();
    CompletableFuture<Void> requested =
        node.shutdownRequested().toCompletionStage().toCompletableFuture();
    await.untilDoneOrShutdown(CompletableFuture.anyOf(lost, reload, requested));
    if (reload.isDone()) {
      return reload(node, successor.orElseThrow());
    }
    stop(node);
    return lost.isDone() ? ExitCode.FAILED : ExitCode.OK;
  }

  private void stop(HostNode node) {
    console.remark("Stopping: procs shut down first.");
    await.finish(
        "stopping host " + node.name(), node::stopLimit, node.stop("its host was stopped"));
    console.line("Host " + node.name() + " has stopped.");
  }

  /**
   * Exits with the supervisor: a user who kills the process they started expects the host to stop.
   */
  private static void exitWith(ProcessHandle supervisor) {
    Future.fromCompletionStage(supervisor.onExit())
        .onSuccess(gone -> Runtime.getRuntime().halt(ExitCode.FAILED.number()));
  }

  /**
   * Returns the command that starts this host again after a reload; empty if the launcher script
   * did not start this JVM.
   */
  private Optional<Successor> successor(HostNode node, Settings settings) {
    List<String> arguments =
        new ArrayList<>(spec.root().commandLine().getParseResult().originalArgs());
    // An unnamed host takes the first free name, but must keep its name across a reload.
    if (host == null && settings.get(MeshSettings.HOST_NAME).isEmpty()) {
      arguments.add("--host=" + node.name());
    }
    return Optional.ofNullable(System.getProperty("launcher.path"))
        .map(launcher -> new Successor(launcher, arguments));
  }

  private static CompletableFuture<Void> enableReload(HostNode node, Successor successor) {
    return node.enableReload(
            () -> {
              successor.check(CHECK_TAKEOVER + "=" + HostNode.replicaFormat());
              return null;
            })
        .toCompletionStage()
        .toCompletableFuture();
  }

  private ExitCode reload(HostNode node, Successor successor) {
    console.remark("Reloading: standalone replicas keep serving, and other procs shut down first.");
    await.finish("stopping host " + node.name(), node::stopLimit, node.stop("its host reloads"));
    if (Successor.supervisor().isPresent()) {
      await.exitWith(Successor.RELOAD);
    } else {
      CompletableFuture<Integer> finalExitCode =
          Await.start(() -> successor.supervise(await.stopping, ADOPT_AND_STOP));
      await.exitWith(await.getThroughShutdown(Services.MAX_WAIT, finalExitCode));
    }
    return ExitCode.OK;
  }

  private void printBanner(HostNode node) {
    String cluster = ClusteredVertx.clusterName(node.vertx());
    String address = node.memberAddress();
    console.line(console.paint(Console.Colour.GREEN, "Host " + node.name() + " is up."));
    console.line("cluster    " + cluster);
    console.line("address    " + address);
    console.line("members    " + String.join(", ", ClusteredVertx.memberAddresses(node.vertx())));
    node.url().ifPresent(url -> console.line("dashboard  " + url));
    String program = console.program();
    console.line(
        "\nMore hosts:  " + program + " up --cluster " + cluster + " --members " + address);
    console.line("Look at it:  " + program + " hosts --cluster " + cluster);
    console.line("Ctrl-C stops this host, and the procs on it.");
  }
}
