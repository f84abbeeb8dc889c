package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceSecrets;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/** The monitors' view of a service, and the controller operations that they can call. */
record MonitoredService(MeshView mesh, PlanLoop loop, EventPublisher publisher, RankEvents events) {

  /** A smaller service needs the full trial of each replica to collect enough evidence. */
  private static final int MIN_REPLICAS_FOR_BRIEF_TRIALS = 4;

  /**
   * A proc that serves.
   *
   * @param onTrial whether it is being compared: the new instance of an update, or the control
   */
  record Replica(
      int rank, String proc, String host, long incarnation, int version, boolean onTrial) {}

  /** The current time on the mesh's clock, in milliseconds. */
  long now() {
    return mesh.now();
  }

  Rollout rollout() {
    return mesh.rollout();
  }

  /** The value of an option in that version. */
  <T> Optional<T> option(ServiceOption<T> option, int version) {
    return mesh.versions().get(version).spec().service().flatMap(option::of);
  }

  boolean startsFirst(int version) {
    return mesh.versions().get(version).spec().startsFirst();
  }

  /**
   * Whether replicas may have shortened trials: the update is a deployment of enough replicas, and
   * sets neither a minimum healthy time nor a warm-up.
   */
  boolean allowsBriefTrials() {
    int target = rollout().target();
    long update = rollout().terms().id();
    return mesh.desired().shape().size() >= MIN_REPLICAS_FOR_BRIEF_TRIALS
        && mesh.desired().openDeployment().filter(open -> open.update() == update).isPresent()
        && mesh.versions().get(target).spec().minHealthy().isEmpty()
        && option(OptionTable.WARM_UP, target).isEmpty();
  }

  List<Replica> replicas() {
    List<Replica> replicas = new ArrayList<>();
    for (Assignment one : mesh.slots().all()) {
      Slot slot = one.slot();
      boolean tried = slot.is(Stage.MIGRATING) || slot.is(Stage.VERIFYING);
      List<Instance> serving =
          Stream.concat(
                  Stream.of(slot.current()),
                  tried ? slot.replacement().stream() : Stream.<Instance>empty())
              .filter(proc -> proc.isServing() && !mesh.isLost(proc.member()))
              .toList();
      for (Instance proc : serving) {
        boolean onTrial =
            tried && rollout().compares(slot) && slot.candidate().filter(proc::equals).isPresent();
        // The proc of a clustered replica serves before its verticles are ready.
        if (!onTrial || slot.is(Stage.VERIFYING)) {
          one.ranks().stream().forEach(rank -> replicas.add(replica(rank, proc, onTrial)));
        }
      }
    }
    return replicas;
  }

  private Replica replica(int rank, Instance proc, boolean onTrial) {
    String id = mesh.scope().procId(rank, proc.incarnation());
    return new Replica(rank, id, proc.member().name(), proc.incarnation(), proc.version(), onTrial);
  }

  /**
   * Whether the service runs with quorum, and neither a deployment nor a replica is changing. A
   * replica that stays down, or cannot be placed, does not count as changing, because it would
   * block the replacement of unhealthy ones.
   */
  boolean isAtRest() {
    return mesh.phase() == Phase.RUNNING
        && mesh.noQuorum().isEmpty()
        && mesh.canDetectFailures()
        && !mesh.isEditing()
        && mesh.desired().openDeployment().isEmpty()
        && !rollout().isRunning()
        && !mesh.slots()
            .anyMatch(
                slot ->
                    slot.candidate().isPresent()
                        || (slot.isChanging() && slot.current().isAlive()));
  }

  /** Whether a replica of the previous version may run beside one of the current version. */
  boolean allowsControl() {
    return Stream.of(rollout().target(), rollout().previous()).allMatch(this::startsFirst);
  }

  /** Records the verdict with its version, and runs the reconciler. */
  void onVerdict(int version, Verdict verdict) {
    loop.annotate(versions -> versions.judged(version, verdict));
  }

  /** Stores whether the control replica of the given update should run. */
  Future<Void> setControl(long update, boolean wanted) {
    return edit(
        desired ->
            desired.rollout().terms().id() == update && desired.rollout().watch().isPresent(),
        intent ->
            intent.with(intent.desired().roll(intent.desired().rollout().withControl(wanted))));
  }

  /** Stores the decision to roll back the given update. */
  Future<Void> rollBack(long update, Verdict verdict) {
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

  /** Stores a restart of the replica. The restart event includes the {@code evidence}. */
  Future<Void> replace(Replica replica, String reason, List<String> evidence) {
    Ranks rank = Ranks.of(replica.rank());
    Desired.RestartRequest restart =
        new Desired.RestartRequest(rank, replica.incarnation(), reason, 0);
    // Mask the secrets, because a thread's name may contain the URL of a database.
    Secrets secrets =
        mesh.versions()
            .get(replica.version())
            .spec()
            .service()
            .map(service -> ServiceSecrets.of(mesh.scope().mesh(), service))
            .orElse(Secrets.NONE);
    events.explainRestart(
        rank,
        Optional.of(Cause.of(Cause.DetectedBy.PING, reason).printed(evidence).masked(secrets)));
    return edit(
            desired ->
                desired.shape().ranks().minus(desired.stopped()).containsAll(rank)
                    && !desired.restarting().intersects(rank)
                    && replicas().contains(replica),
            intent -> intent.with(intent.desired().restart(restart)))
        .andThen(
            stored -> {
              if (!mesh.desired().restarting().intersects(rank)) {
                events.explainRestart(rank, Optional.empty());
              }
            });
  }

  /**
   * Stores a decision unless a command has made it obsolete. If the write fails, the monitor makes
   * the decision again.
   */
  private Future<Void> edit(Predicate<Desired> applies, UnaryOperator<Intent> change) {
    return loop.edit(
        intent ->
            !intent.desired().terminating() && applies.test(intent.desired())
                ? change.apply(intent)
                : intent);
  }

  void log(Level level, String message) {
    publisher.logLater(level, message);
  }
}
