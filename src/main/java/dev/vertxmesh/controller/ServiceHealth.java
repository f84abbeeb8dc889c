package dev.vertxmesh.controller;

import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.controller.PlanRunner.Intent;
import dev.vertxmesh.controller.health.LivenessMonitor;
import dev.vertxmesh.controller.health.MonitoredService;
import dev.vertxmesh.controller.health.ReleaseMonitor;
import dev.vertxmesh.controller.health.Sampler;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Change.Stage;
import dev.vertxmesh.reconciler.Desired;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Observed.Check;
import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.verdict.Verdict;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/** Connects the proc mesh of a service to its monitors, whose decisions are stored as commands. */
final class ServiceHealth implements MonitoredService {

  final ReleaseMonitor release;
  final LivenessMonitor liveness;

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final PlanRunner runner;

  ServiceHealth(ControlledMesh mesh, String service) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.runner = mesh.runner;
    Sampler sampler = new Sampler(scope.client(), service);
    this.release = new ReleaseMonitor(this, sampler, scope.scheduler());
    this.liveness =
        new LivenessMonitor(
            this, sampler, scope.scheduler(), scope.settings().get(MeshSettings.HANG_TIMEOUT));
  }

  void onPlan() {
    release.onPlan();
    liveness.onPlan();
  }

  Check judge(Check check) {
    return release.judge(check, runner.assignments().ranks(slot -> slot.is(Stage.VERIFYING)));
  }

  void close() {
    release.close();
    liveness.close();
  }

  @Override
  public long now() {
    return runner.now();
  }

  @Override
  public Rollout rollout() {
    return runner.desired().rollout();
  }

  @Override
  public List<Replica> replicas() {
    List<Replica> replicas = new ArrayList<>();
    for (Assignment one : runner.assignments().slots()) {
      Slot slot = one.slot();
      boolean tried = slot.is(Stage.MIGRATING) || slot.is(Stage.VERIFYING);
      List<Instance> serving =
          Stream.concat(Stream.of(slot.current()), slot.replacement().filter(any -> tried).stream())
              .filter(proc -> proc.isServing() && !mesh.lost.contains(proc.member()))
              .toList();
      for (Instance proc : serving) {
        boolean onTrial =
            tried && rollout().compares(slot) && slot.candidate().filter(proc::equals).isPresent();
        one.ranks().stream().forEach(rank -> replicas.add(replica(rank, proc, onTrial)));
      }
    }
    return replicas;
  }

  private Replica replica(int rank, Instance proc, boolean onTrial) {
    String id = InternalNames.proc(scope.mesh(), rank, scope.epoch(), proc.incarnation());
    return new Replica(rank, id, proc.member().name(), proc.incarnation(), proc.version(), onTrial);
  }

  /** A replica that is down for long, or cannot be placed, must not keep others unhealthy. */
  @Override
  public boolean isAtRest() {
    return mesh.phase() == Phase.RUNNING
        && mesh.noQuorum().isEmpty()
        && mesh.health.mayJudge()
        && !runner.isEditing()
        && runner.desired().openDeployment().isEmpty()
        && !rollout().isRunning()
        && !runner
            .assignments()
            .anyMatch(
                slot ->
                    slot.candidate().isPresent()
                        || (slot.change().isPresent() && slot.current().isAlive()));
  }

  @Override
  public boolean allowsControl() {
    return Stream.of(rollout().target(), rollout().previous())
        .allMatch(version -> runner.versions().get(version).spec().startsFirst());
  }

  @Override
  public void onVerdict(int version, Verdict verdict) {
    runner.annotate(versions -> versions.judged(version, verdict));
  }

  @Override
  public Future<Void> setControl(long update, boolean wanted) {
    return edit(
        desired ->
            desired.rollout().terms().id() == update && desired.rollout().watch().isPresent(),
        intent ->
            new Intent(
                intent.desired().roll(intent.desired().rollout().withControl(wanted)),
                intent.versions()));
  }

  @Override
  public Future<Void> rollBack(long update, Verdict verdict) {
    log(Level.WARN, "rolling back: " + verdict.cause());
    return edit(
        desired -> desired.rollout().terms().id() == update && desired.rollout().hasControl(),
        intent -> {
          Rollout watched = intent.desired().rollout();
          return new Intent(
              intent
                  .desired()
                  .roll(
                      watched.yieldToControl(verdict.cause(), runner.assignments().incarnation())),
              intent
                  .versions()
                  .failed(watched.target(), verdict.cause())
                  .judged(watched.target(), verdict));
        });
  }

  @Override
  public Future<Void> replace(Replica replica, String reason, List<String> evidence) {
    Ranks rank = Ranks.of(replica.rank());
    mesh.events.explainRestart(
        rank, Optional.of(Cause.of(Cause.DetectedBy.PING, reason).printed(evidence)));
    return edit(
            desired ->
                desired.shape().ranks().minus(desired.stopped()).containsAll(rank)
                    && !desired.restarting().intersects(rank)
                    && replicas().contains(replica),
            intent ->
                new Intent(
                    intent
                        .desired()
                        .restart(
                            new Desired.RestartRequest(rank, replica.incarnation(), reason, 0)),
                    intent.versions()))
        .andThen(
            stored -> {
              if (!runner.desired().restarting().intersects(rank)) {
                mesh.events.explainRestart(rank, Optional.empty());
              }
            });
  }

  /** A command may have overtaken the decision. One that is not stored is made again. */
  private Future<Void> edit(Predicate<Desired> applies, UnaryOperator<Intent> change) {
    return runner.edit(
        intent ->
            !intent.desired().terminating() && applies.test(intent.desired())
                ? change.apply(intent)
                : intent);
  }

  @Override
  public void log(Level level, String message) {
    mesh.publisher.logLater(level, message);
  }
}
