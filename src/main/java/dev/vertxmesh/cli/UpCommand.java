package dev.vertxmesh.cli;

import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.node.HostNode;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mesh up}: keeps this JVM a host until it is to end. */
@Command(
    name = "up",
    description = {
      "Starts a host on this machine, and runs it until Ctrl-C.",
      "The first host forms the cluster, and later ones join it."
    },
    footer = "  ${COMMAND-FULL-NAME} --host alpha --set mesh.host.max-procs=8")
final class UpCommand extends MeshCommand.NodeCommand {
  private static final Duration STOP_LIMIT = Duration.ofSeconds(95);

  @Option(names = "--host", description = "Short for --set mesh.host.name=.")
  private String host;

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
    HostNode node = await.get("starting the host", HostNode.start(settings));
    introduce(node);
    CompletableFuture<Void> lost = node.lost().toCompletionStage().toCompletableFuture();
    await.untilEnd(lost);
    console.remark("Stopping: procs shut down first.");
    await.finish("stopping host " + node.name(), STOP_LIMIT, node.stop("its host was stopped"));
    console.line("Host " + node.name() + " has stopped.");
    return lost.isDone() ? ExitCode.FAILED : ExitCode.OK;
  }

  private void introduce(HostNode node) {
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
