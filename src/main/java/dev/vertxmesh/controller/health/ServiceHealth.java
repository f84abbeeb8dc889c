package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Connects the proc mesh of a service to its monitors, whose decisions are stored as commands. */
public final class ServiceHealth {

  private final Sampler sampler;
  private final ReleaseMonitor release;
  private final TrafficMonitor traffic;
  private final LivenessMonitor liveness;

  private final MeshView mesh;

  public ServiceHealth(MeshView mesh, PlanLoop loop, EventPublisher publisher, RankEvents events) {
    this.mesh = mesh;
    ControllerContext scope = mesh.scope();
    MonitoredService service = new MonitoredService(mesh, loop, publisher, events);
    this.sampler = new Sampler(mesh);
    this.release = new ReleaseMonitor(service, sampler);
    this.traffic = new TrafficMonitor(mesh, sampler);
    this.liveness =
        new LivenessMonitor(service, sampler, scope.settings().get(MeshSettings.HANG_TIMEOUT));
    sampler.add(release);
    sampler.add(traffic);
    sampler.add(liveness);
  }

  public void serve(Endpoint endpoint) {
    endpoint.on(Action.GET_TRAFFIC, TrafficReport.Query.class, traffic::onQuery);
  }

  public void onPlan() {
    sampler.schedule();
  }

  /** Asks a replica now, for the health gate. */
  Future<ProcState> describe(String proc, DescribeProc question) {
    return sampler.describe(proc, question, Duration.ZERO);
  }

  public Check judge(Check check) {
    Ranks verifying = mesh.ranks(slot -> slot.is(Stage.VERIFYING));
    return release.failUnresponsive(release.judge(check, verifying), verifying);
  }

  boolean compares() {
    return release.compares();
  }

  /** The remaining watch period, during which a regression starts a control replica. */
  public Optional<Duration> watchLeft() {
    if (!release.isWatching()) {
      return Optional.empty();
    }
    return mesh.rollout()
        .watch()
        .map(watch -> Duration.ofMillis(Math.max(0, watch.until() - mesh.now())));
  }

  public List<MeshState.Waiting> unhealthy() {
    return liveness.unhealthy();
  }

  public void close() {
    sampler.close();
    release.close();
    liveness.close();
  }
}
