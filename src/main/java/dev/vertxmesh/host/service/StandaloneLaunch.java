package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.HostAgentOptions;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.ReplicaMessages.AgentOptions;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.SpawnPermission;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceDefinition.Standalone;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.storage.AtomicFiles;
import dev.vertxmesh.service.artifact.ClassVersion;
import dev.vertxmesh.service.artifact.Program;
import dev.vertxmesh.service.javaagent.JavaAgent;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * How the replicas of a standalone service start: by the application's own {@code main}, with the
 * Java agent.
 */
public record StandaloneLaunch(List<String> command, List<String> arguments, AgentOptions agent) {

  /**
   * Matches the standard proc options that also apply to standalone replicas. The others configure
   * the host's libraries.
   */
  private static final String JVM_OPTIONS =
      "-XX:(\\+ExitOnOutOfMemoryError|ErrorFile=.*)|-Dvertx.cacheDirBase=.*";

  private static final Duration BEAT_WITHOUT_HANG_TIMEOUT = Duration.ofMillis(2500);
  private static final Duration DEFAULT_PORT_WAIT = Duration.ofMinutes(1);

  /**
   * Prepares the files of a spawn. Blocks.
   *
   * @param directory the prepared working directory of this version
   * @param jvmOptions those of the spawn and the service
   * @param expectedPorts the ports of other replicas of the service
   * @param readyTimeout the start timeout unless the service has its own; zero for none
   */
  public static StandaloneLaunch prepare(
      HostAgentOptions host,
      String cluster,
      SpawnProcs request,
      Path upload,
      Path directory,
      List<String> jvmOptions,
      List<Integer> expectedPorts,
      Duration readyTimeout)
      throws IOException {
    Settings settings = host.settings();
    ServiceDefinition service = request.service().orElseThrow();
    Standalone standalone = service.standalone().orElseThrow();
    Program program = Program.of(upload, standalone.main(), directory);
    List<String> command = command(host, service, program, jvmOptions);

    List<String> arguments = new ArrayList<>(standalone.arguments());
    if (!service.config().isEmpty()) {
      arguments.addAll(List.of("-conf", writeConfig(service, upload).toString()));
    }
    if (service.instances() > 1) {
      arguments.addAll(List.of("-instances", String.valueOf(service.instances())));
    }

    String name = ServiceMessages.serviceOf(request.mesh());
    Duration start = OptionTable.START_TIMEOUT.of(service).orElse(readyTimeout);
    Duration hang =
        OptionTable.HANG_TIMEOUT.of(service).orElse(settings.get(MeshSettings.HANG_TIMEOUT));
    AgentOptions agent =
        new AgentOptions(
            // The same port booking as a clustered replica, so both can overlap when the runtime
            // changes.
            cluster + "/" + name,
            OptionTable.HEALTH.of(service),
            expectedPorts,
            // Stop waiting before the start times out: a version may drop a port on purpose, and
            // the release checks then decide.
            start.isZero() ? DEFAULT_PORT_WAIT : start.multipliedBy(3).dividedBy(4),
            hang.isZero() ? BEAT_WITHOUT_HANG_TIMEOUT : hang.dividedBy(4),
            hang,
            settings.get(MeshSettings.LIFELINE_CLOSE_GRACE),
            Optional.of(request.lease())
                .filter(lease -> !lease.isZero())
                .map(Ticker.sinceBoot().now()::plus),
            mayOutliveHost(request)
                ? settings.get(MeshSettings.HOST_DETACHED_TIMEOUT)
                : Duration.ZERO,
            settings.get(MeshSettings.HOST_LOG_LIMIT),
            OptionTable.AGENT_MODE.of(service).isPresent());
    return new StandaloneLaunch(command, arguments, agent);
  }

  /**
   * Whether a replica may keep running without its host. With fast failover it may not, because the
   * host must kill it on losing quorum.
   */
  public static boolean mayOutliveHost(SpawnProcs request) {
    return request.isStandalone() && !request.fastFailover().orElse(false);
  }

  /**
   * The command line that starts {@code program} with the Java agent, if this host allows it.
   * Blocks.
   */
  public static List<String> command(
      HostAgentOptions host, ServiceDefinition service, Program program, List<String> jvmOptions)
      throws IOException {
    Settings settings = host.settings();
    SpawnPermission.require(program.mainClass(), settings.get(MeshSettings.SPAWN_ALLOW), false);

    String java = host.javaFor(service, ClassVersion.of(program));
    List<String> command = new ArrayList<>(List.of(java));
    LaunchPlan.standardOptions(java).stream()
        .filter(option -> option.matches(JVM_OPTIONS))
        .forEach(command::add);
    command.add(LaunchPlan.OWN_TEMPORARY);
    command.addAll(JavaAgent.jvmOptions(host.directory()));
    command.addAll(jvmOptions);
    command.addAll(program.words());
    return command;
  }

  /**
   * Writes the service's configuration to a file, which keeps secrets out of the process list. The
   * file is removed with the upload.
   */
  private static synchronized Path writeConfig(ServiceDefinition service, Path upload)
      throws IOException {
    byte[] config = service.config().toBuffer().getBytes();
    Path file = upload.resolveSibling("conf-" + UUID.nameUUIDFromBytes(config) + ".json");
    if (!Files.exists(file)) {
      AtomicFiles.write(file, config);
    }
    return file;
  }
}
