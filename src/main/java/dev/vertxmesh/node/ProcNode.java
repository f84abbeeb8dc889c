package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.host.attach.AttachedClusterManager;
import dev.vertxmesh.host.attach.AttachedClusterManager.LiteMembers;
import dev.vertxmesh.logging.LogSetup;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.metrics.ProcMetrics;
import dev.vertxmesh.platform.MemberHints;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.proc.ProcMain;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.protocol.service.ServiceSecrets;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The main class of a proc: a node of the cluster, attached to its host, that runs a proc agent.
 */
public final class ProcNode implements ProcMain.Node, LiteMembers {

  private final Settings settings;
  private final Optional<ProcMetrics> metrics;
  private final AttachedClusterManager manager = new AttachedClusterManager(this);

  ProcNode(Settings settings, Optional<ProcMetrics> metrics) {
    this.settings = settings;
    this.metrics = metrics;
  }

  /** Starts the proc that the environment describes, and exits the JVM when it has stopped. */
  public static void main(String[] arguments) {
    // Loading the logging framework takes as long as loading the JSON parser, so both run in
    // parallel.
    CompletableFuture<ProcBootstrap> parsed =
        CompletableFuture.supplyAsync(
            () ->
                Json.readLenient(ProcBootstrap.class, System.getenv().get(ProcBootstrap.VARIABLE)),
            task -> new Thread(task).start());
    StderrLogging.findProvider();
    // The first check reads a jar, which the event loop of the agent must not do.
    Platform.requireVertx();
    ProcBootstrap bootstrap = parsed.join();
    bootstrap.service().ifPresent(ServiceSecrets::readOwnFiles);
    Settings settings = settings(bootstrap.settings());
    LogSetup.applyToProc(settings);
    ProcMain.run(bootstrap, settings, new ProcNode(settings, metrics(bootstrap, settings)));
  }

  @Override
  public Future<Vertx> join(Consumer<String> sendToHost) {
    manager.connect(sendToHost);
    return ClusteredVertx.attach(ClusterOptions.proc(settings, List.of()), manager, metrics);
  }

  @Override
  public void onHostMessage(String message) {
    manager.onHostMessage(message);
  }

  @Override
  public Config config(List<String> members) {
    return HazelcastConfigs.load(ClusterOptions.proc(settings, members));
  }

  @Override
  public HazelcastInstance start(Config config, String joiner) {
    Optional<KeyFile> keys = NodeKeys.named(ClusterOptions.proc(settings, List.of()));
    return SecureHazelcast.start(config, keys, Optional.of(joiner), MemberHints.NONE);
  }

  private static Optional<ProcMetrics> metrics(ProcBootstrap proc, Settings settings) {
    String cluster = settings.get(MeshSettings.CLUSTER_NAME);
    return settings.get(MeshSettings.PROC_METRICS)
        ? Optional.of(new ProcMetrics(cluster, proc.mesh(), proc.rank()))
        : Optional.empty();
  }

  /** Applies the host's settings, also as system properties, where a {@code Mesh} reads them. */
  static Settings settings(Map<String, String> given) {
    given.forEach(System::setProperty);
    return Settings.of(SettingsLayer.commandLine(given));
  }
}
