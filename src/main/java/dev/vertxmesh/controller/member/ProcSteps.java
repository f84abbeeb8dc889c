package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.ServiceActors;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Sends hosts the requests to start and stop procs. */
final class ProcSteps extends AgentSteps {

  private final HostSurvey survey;
  private final Optional<ServiceActors> service;

  ProcSteps(MeshView mesh, HostSurvey survey, Optional<ServiceActors> service) {
    super(mesh);
    this.survey = survey;
    this.service = service;
  }

  @Override
  public Optional<Duration> startTimeout() {
    return service.flatMap(any -> mesh.serviceRules().startTimeout());
  }

  @Override
  public Future<List<Report>> start(Placed placed) {
    return service
        .map(own -> own.admit(placed.instance(), startLimit()).compose(admitted -> launch(placed)))
        .orElseGet(() -> launch(placed));
  }

  private Future<List<Report>> launch(Placed placed) {
    Instance proc = placed.instance();
    SpawnProcs leased =
        SpawnProcs.of(
            specOf(proc),
            scope.epoch(),
            scope.address(),
            scope.lease(),
            mesh.assignments().extent(),
            placed.ranks(),
            proc.incarnation(),
            settings());
    SpawnProcs request =
        scope.isService()
            ? leased.ofService(proc.version(), mesh.serviceRules().isKept(proc))
            : leased;
    String host = scope.addressOf(proc.member());
    List<Report> accepted = List.of(Reports.of(placed, Status.INITIALIZING));
    Action action = replacedBy(placed).isEmpty() ? Action.SPAWN_PROCS : Action.SPAWN_BESIDE;
    return scope.client().tell(host, action, request, attemptTimeout()).map(accepted);
  }

  /** After the first start, each proc has a request of its own, because it may replace another. */
  @Override
  public List<Ranks> startedTogether(Ranks ranks) {
    return mesh.phase() == Phase.STARTING
        ? List.of(ranks)
        : ranks.stream().mapToObj(Ranks::of).toList();
  }

  /**
   * Returns the settings of a new proc. If its rank may be started elsewhere, the proc exits at
   * once when it resumes from a pause after its lease has expired. If the mesh has a restart
   * policy, the proc also exits when an event loop is blocked or memory runs out, because its next
   * actors would be affected too.
   */
  private Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    if (mesh.policy().relocates()) {
      settings.put(MeshSettings.LEASE_GRACE.name(), "false");
    }
    if (mesh.policy().restart().isEnabled()) {
      settings.put(MeshSettings.HANG_ACTION.name(), "end-proc");
    }
    String limit = MeshSettings.PROC_SPAWN_MAX_IDLE.name();
    Optional.ofNullable(scope.settings().explicit().get(limit))
        .ifPresent(text -> settings.put(limit, text));
    settings.putAll(scope.spec().settings());
    return settings;
  }

  @Override
  public Future<List<Report>> stop(Placed placed) {
    boolean kill = placed.instance().stop().orElseThrow().kill();
    Action action = kill ? Action.KILL_PROCS : Action.STOP_PROCS;
    return service
        .map(own -> own.release(placed).compose(released -> sendStop(released, action)))
        .orElseGet(() -> sendStop(placed, action));
  }

  /** Treats a conflict as temporary, because it means that the host is stopping or full. */
  @Override
  public Evidence refusal(Member host, Throwable failure) {
    survey.invalidate();
    ErrorCode code = ErrorCode.of(failure).orElse(ErrorCode.UNAVAILABLE);
    return code == ErrorCode.UNAVAILABLE || code == ErrorCode.CONFLICT
        ? Evidence.UNAVAILABLE
        : Evidence.REFUSED;
  }

  @Override
  public boolean isRepeatable(Placed placed) {
    return false;
  }
}
