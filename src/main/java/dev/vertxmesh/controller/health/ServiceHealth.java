package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.health.MonitoredService.Replica;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.MeshState;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/** Connects the proc mesh of a service to its monitors, whose decisions are stored as commands. */
public final class ServiceHealth implements MonitoredService {

  private final ReleaseMonitor release;
  private final LivenessMonitor liveness;

  private final MeshView mesh;
  private final PlanLoop loop;
  private final EventPublisher publisher;
  private final RankEvents events;
  private final ControllerContext scope;

  public ServiceHealth(MeshView mesh, PlanLoop loop, EventPublisher publisher, RankEvents events) {
    this.mesh = mesh;
    this.loop = loop;
    this.publisher = publisher;
    this.events = events;
    this.scope = mesh.scope();
    Sampler sampler = new Sampler(scope.client(), scope.service().orElseThrow());
    this.release = new ReleaseMonitor(this, sampler, scope.scheduler());
    this.liveness =
        new LivenessMonitor(
            this, sampler, scope.scheduler(), scope.settings().get(MeshSettings.HANG_TIMEOUT));
  }

  public void onPlan() {
    release.onPlan();
    liveness.onPlan();
  }

  public Check judge(Check check) {
    return release.judge(check, mesh.ranks(slot -> slot.is(Stage.VERIFYING)));
  }

  boolean compares() {
    return release.compares();
  }

  /** How long a regression would still start a control. */
  public Optional<Duration> watchLeft() {
    return rollout()
        .watch()
        .filter(any -> release.isWatching())
        .map(watch -> Duration.ofMillis(Math.max(0, watch.until() - now())));
  }

  public List<MeshState.Waiting> unhealthy() {
    return liveness.unhealthy();
  }

  public void close() {
    release.close();
    liveness.close();
  }

  @Override
  public long now() {
    return mesh.now();
  }

  @Override
  public Rollout rollout() {
    return mesh.rollout();
  }

  @Override
  public List<Replica> replicas() {
    List<Replica> replicas = new ArrayList<>();
    for (Assignment one : mesh.assignments().slots()) {
      Slot slot = one.slot();
      boolean tried = slot.is(Stage.MIGRATING) || slot.is(Stage.VERIFYING);
      List<Instance> serving =
          Stream.concat(Stream.of(slot.current()), slot.replacement().filter(any -> tried).stream())
              .filter(proc -> proc.isServing() && !mesh.isLost(proc.member()))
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
    String id = scope.procId(rank, proc.incarnation());
    return new Replica(rank, id, proc.member().name(), proc.incarnation(), proc.version(), onTrial);
  }

  /** A replica that is down for long, or cannot be placed, must not keep others unhealthy. */
  @Override
  public boolean isAtRest() {
    return mesh.phase() == Phase.RUNNING
        && mesh.noQuorum().isEmpty()
        && mesh.mayJudge()
        && !mesh.isEditing()
        && mesh.desired().openDeployment().isEmpty()
        && !rollout().isRunning()
        && !mesh.assignments()
            .anyMatch(
                slot ->
                    slot.candidate().isPresent()
                        || (slot.change().isPresent() && slot.current().isAlive()));
  }

  @Override
  public boolean allowsControl() {
    return Stream.of(rollout().target(), rollout().previous())
        .allMatch(version -> mesh.versions().get(version).spec().startsFirst());
  }

  @Override
  public void onVerdict(int version, Verdict verdict) {
    loop.annotate(versions -> versions.judged(version, verdict));
  }

  @Override
  public Future<Void> setControl(long update, boolean wanted) {
    return edit(
        desired ->
            desired.rollout().terms().id() == update && desired.rollout().watch().isPresent(),
        intent ->
            intent.with(intent.desired().roll(intent.desired().rollout().withControl(wanted))));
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
                  .roll(watched.yieldToControl(verdict.cause(), mesh.assignments().incarnation())),
              intent
                  .versions()
                  .failed(watched.target(), verdict.cause())
                  .judged(watched.target(), verdict));
        });
  }

  @Override
  public Future<Void> replace(Replica replica, String reason, List<String> evidence) {
    Ranks rank = Ranks.of(replica.rank());
    events.explainRestart(
        rank, Optional.of(Cause.of(Cause.DetectedBy.PING, reason).printed(evidence)));
    return edit(
            desired ->
                desired.shape().ranks().minus(desired.stopped()).containsAll(rank)
                    && !desired.restarting().intersects(rank)
                    && replicas().contains(replica),
            intent ->
                intent.with(
                    intent
                        .desired()
                        .restart(
                            new Desired.RestartRequest(rank, replica.incarnation(), reason, 0))))
        .andThen(
            stored -> {
              if (!mesh.desired().restarting().intersects(rank)) {
                events.explainRestart(rank, Optional.empty());
              }
            });
  }

  /** A command may have overtaken the decision. One that is not stored is made again. */
  private Future<Void> edit(Predicate<Desired> applies, UnaryOperator<Intent> change) {
    return loop.edit(
        intent ->
            !intent.desired().terminating() && applies.test(intent.desired())
                ? change.apply(intent)
                : intent);
  }

  @Override
  public void log(Level level, String message) {
    publisher.logLater(level, message);
  }
}
