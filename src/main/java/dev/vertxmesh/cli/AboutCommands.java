package dev.vertxmesh.cli;

import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.service.artifact.Build;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that describe the {@code mesh} tool itself. */
final class AboutCommands {
  private AboutCommands() {}

  @Command(
      name = "config",
      description = "Lists the settings, their values, and their sources.",
      footer = "  ${COMMAND-FULL-NAME} --config mesh.properties")
  static final class ConfigCommand extends MeshCommand.NodeCommand {
    @Option(names = "--json", description = "Prints JSON.")
    private boolean json;

    @Override
    ExitCode run() {
      List<JsonObject> rows = settings().shown().stream().map(ConfigCommand::row).toList();
      if (json) {
        console.json(rows);
      } else {
        console.table("", rows, "setting", "value", "source");
      }
      return ExitCode.OK;
    }

    private static JsonObject row(Settings.Shown setting) {
      JsonObject row = new JsonObject().put("setting", setting.name());
      return row.put("value", setting.value()).put("source", setting.source());
    }
  }

  @Command(
      name = "version",
      description =
          "Prints the versions of this command, Vert.x, Hazelcast and Java, and the build id.",
      footer = "  ${COMMAND-FULL-NAME} --json")
  static final class VersionCommand extends MeshCommand implements IVersionProvider {
    @Option(names = "--json", description = "Prints JSON.")
    private boolean json;

    @Override
    ExitCode run() {
      if (json) {
        console.json(versions());
      } else {
        List.of(getVersion()).forEach(console::line);
      }
      return ExitCode.OK;
    }

    @Override
    public String[] getVersion() {
      return versions().stream()
          .map(part -> part.getKey() + " " + part.getValue())
          .toArray(String[]::new);
    }

    private static JsonObject versions() {
      return new JsonObject()
          .put("vertx-mesh", Main.class.getPackage().getImplementationVersion())
          .put("vertx", Vertx.class.getPackage().getImplementationVersion())
          .put("hazelcast", ClusteredVertx.hazelcastVersion())
          .put("java", Runtime.version().toString())
          .put("build", Build.id());
    }
  }

  @Command(
      name = "completion",
      description = "Prints a completion script for bash or zsh.",
      footer = {
        "  source <(${COMMAND-FULL-NAME} bash)",
        "  ${COMMAND-FULL-NAME} zsh > ~/.mesh-completion; echo '. ~/.mesh-completion' >> ~/.zshrc"
      })
  static final class CompletionCommand extends MeshCommand {

    /** Both shells use the same script. */
    enum Shell {
      BASH,
      ZSH;

      @Override
      public String toString() {
        return name().toLowerCase(Locale.ROOT);
      }
    }

    @Parameters(description = "One of: ${COMPLETION-CANDIDATES}.")
    private Shell shell;

    @Override
    ExitCode run() {
      console.line(AutoComplete.bash("mesh", spec.root().commandLine()) + "# for " + shell);
      return ExitCode.OK;
    }
  }
}
