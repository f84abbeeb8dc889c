package dev.vertxmesh.cli;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.node.HostNode;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Runs a host in this JVM for the duration of a command. It forms its own cluster unless the
 * settings name members to join. When the command finishes, its procs stop and their logs are
 * deleted.
 */
final class OwnHost implements AutoCloseable {

  private final MeshCommand command;
  private final HostNode node;
  private final Mesh mesh;
  private final Path directory;
  private volatile boolean closing;

  /** Starts the host. */
  OwnHost(MeshCommand command, Settings settings) {
    this.command = command;
    directory = temporaryDirectory();
    try {
      Map<String, String> overrides = new HashMap<>();
      overrides.put(MeshSettings.HOST_DIRECTORY.name(), directory.toString());
      if (settings.get(MeshSettings.CLUSTER_NAME).isEmpty()) {
        overrides.put(MeshSettings.CLUSTER_NAME.name(), "mesh-" + UUID.randomUUID());
      }
      Settings all = settings.with(SettingsLayer.commandLine(overrides));
      List<String> members = all.get(MeshSettings.CLUSTER_MEMBERS);
      node = command.await.get("starting a host", HostNode.start(all, members));
      node.url().ifPresent(url -> command.console.line("Dashboard  " + url));
      MeshOptions options = new MeshOptions();
      all.explicit().forEach(options::set);
      mesh = Mesh.create(node.vertx(), options);
    } catch (RuntimeException failure) {
      delete(directory);
      throw failure;
    }
  }

  String name() {
    return node.name();
  }

  Vertx vertx() {
    return node.vertx();
  }

  /** The directory that is deleted when the host closes. */
  Path directory() {
    return directory;
  }

  Mesh mesh() {
    return mesh;
  }

  /** Returns a command line that describes a mesh of this cluster, for the user to paste. */
  String describe(String name) {
    return command.console.program() + " describe " + name + " --cluster " + cluster();
  }

  /** The command by which another host joins. */
  String join() {
    return "%s up --cluster %s --members %s"
        .formatted(command.console.program(), cluster(), node.memberAddress());
  }

  String cluster() {
    return ClusteredVertx.clusterName(node.vertx());
  }

  /**
   * A no-op failure handler for an owner that also subscribes, so that each event is printed once.
   */
  static void ignore(MeshEvent event) {}

  /** Prints an event on one line, unless the command is shutting down. */
  void print(MeshEvent event, String sentence) {
    if (!closing) {
      JsonObject line =
          new JsonObject()
              .put("time", event.time().truncatedTo(ChronoUnit.MILLIS).toString())
              .put("event", event.isFailure() ? "failed" : "")
              .put("sentence", sentence);
      command.console.line(ClientCommand.sentence(command.console, line));
    }
  }

  @Override
  public void close() {
    closing = true;
    try {
      command.await.finish(
          "stopping the procs of this host",
          node::stopLimit,
          node.stop("the command that started it is exiting"));
    } finally {
      delete(directory);
    }
  }

  private static Path temporaryDirectory() {
    try {
      return Files.createTempDirectory("mesh-");
    } catch (IOException failure) {
      throw new UncheckedIOException("Cannot create a directory for logs", failure);
    }
  }

  private static void delete(Path directory) {
    try {
      UserDirectory.delete(directory);
    } catch (IOException failure) {
      throw new UncheckedIOException(directory + " could not be deleted", failure);
    }
  }
}
