package dev.vertxmesh.node;

import dev.vertxmesh.agent.VertxVersion;
import dev.vertxmesh.logging.LogSetup;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.metrics.ProcMetrics;
import dev.vertxmesh.proc.ProcMain;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The main class of a proc: a node of the cluster, attached to its host, that runs a proc agent.
 */
public final class ProcNode {

  private ProcNode() {}

  /** Starts the proc that the environment describes, and ends the JVM when it has ended. */
  public static void main(String[] arguments) {
    // To load a logging framework takes as long as what reads JSON: a start has both side by side.
    CompletableFuture<ProcBootstrap> read =
        CompletableFuture.supplyAsync(
            () -> ProcBootstrap.from(System.getenv()), task -> new Thread(task).start());
    StderrLogging.findProvider();
    // The first check reads a jar, which the event loop of the agent must not do.
    VertxVersion.requireSupported();
    ProcBootstrap bootstrap = read.join();
    Settings settings = settings(bootstrap.settings());
    LogSetup.applyToProc(settings);
    ProcMain.run(
        bootstrap, settings, new AttachedClusterManager(settings, metrics(bootstrap, settings)));
  }

  private static Optional<ProcMetrics> metrics(ProcBootstrap proc, Settings settings) {
    String cluster = settings.get(MeshSettings.CLUSTER_NAME);
    return settings.get(MeshSettings.PROC_METRICS)
        ? Optional.of(new ProcMetrics(cluster, proc.mesh(), proc.rank()))
        : Optional.empty();
  }

  /** Those that the host gives; also for what reads the settings of its process, as a Mesh does. */
  static Settings settings(Map<String, String> given) {
    given.forEach(System::setProperty);
    return Settings.of(SettingsLayer.commandLine(given));
  }
}
