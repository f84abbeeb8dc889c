package dev.vertxmesh.cli;

import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.MeshSettings.LogFormat;
import dev.vertxmesh.settings.Settings;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The base class of all subcommands. {@link Main} sets its fields. */
abstract class MeshCommand implements Callable<Integer> {
  Console console;
  Await await;
  @Spec CommandSpec spec;

  abstract ExitCode run();

  @Override
  public final Integer call() {
    return run().number();
  }

  boolean isGiven(String option) {
    return spec.commandLine().getParseResult().hasMatchedOption(option);
  }

  static void requirePositive(String option, int count) {
    if (count < 1) {
      throw CliException.usage(option + " is " + count + ": give 1 or more.");
    }
  }

  /** A command that concerns a node on this machine, or starts one. */
  abstract static class NodeCommand extends MeshCommand {

    @Option(names = "--config", description = "A .properties file with settings.")
    private Path config;

    @Option(
        names = "--set",
        paramLabel = "<key=value>",
        description = "Sets one setting; it" + " overrides the file.")
    private Map<String, String> set = new LinkedHashMap<>();

    @Option(names = "--cluster", description = "Short for --set mesh.cluster.name=.")
    private String cluster;

    @Option(names = "--members", description = "Short for --set mesh.cluster.members=.")
    private String members;

    /** Whether the command runs until it is stopped, so that its output is a log. */
    boolean isService() {
      return false;
    }

    Settings settings() {
      Map<String, String> commandLine = new LinkedHashMap<>(set);
      if (cluster != null) {
        commandLine.put(MeshSettings.CLUSTER_NAME.name(), cluster);
      }
      if (members != null) {
        commandLine.put(MeshSettings.CLUSTER_MEMBERS.name(), members);
      }
      Settings settings = Settings.fromProcess(Optional.ofNullable(config), commandLine);
      Console.writeObjects(isService() && settings.get(MeshSettings.LOG_FORMAT) == LogFormat.JSON);
      settings.warnings().forEach(console::remark);
      return settings;
    }
  }
}
