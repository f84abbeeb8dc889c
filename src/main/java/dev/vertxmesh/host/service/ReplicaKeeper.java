package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.ProcLauncher;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Supervises the replicas of services on this host, even while their controllers are unreachable:
 * see {@link KeptService}. Belongs to the agent's context.
 */
public final class ReplicaKeeper {

  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /**
   * The keeper's dependencies on its host.
   *
   * @param planner fails for a request that this host cannot run
   */
  public record Ports(
      String name,
      Scheduler scheduler,
      Transport client,
      HostRegistration.Directory directory,
      Procs procs,
      ProcLauncher runner,
      Function<SpawnProcs, Future<List<ProcPlan>>> planner,
      Settings settings) {}

  private final Ports host;
  private final PeriodicTask rounds;

  /** The services, by the name of their proc mesh. */
  private final Map<String, KeptService> services = new LinkedHashMap<>();

  public ReplicaKeeper(Ports host) {
    this.host = host;
    this.rounds =
        new PeriodicTask(
            host.scheduler(), () -> host.scheduler().coalesced(INTERVAL), (due, now) -> round());
  }

  public void start() {
    host.procs()
        .watchServices(
            mesh -> {
              services.computeIfAbsent(mesh, name -> new KeptService(host, name));
              rounds.start();
            });
  }

  public void stop() {
    host.procs().watchServices(mesh -> {});
    rounds.stop();
  }

  private void round() {
    List.copyOf(services.values()).forEach(KeptService::round);
    services.values().removeIf(KeptService::isOver);
    if (services.isEmpty()) {
      rounds.stop();
    }
  }
}
