package dev.vertxmesh.controller;

import dev.vertxmesh.controller.event.EventLog;
import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.health.ServiceHealth;
import dev.vertxmesh.controller.loop.RolloutProgress;
import dev.vertxmesh.controller.member.MeshMembers;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.controller.watch.MeshWatch;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.InstanceState;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.service.ServiceText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Builds the state of a mesh that users see: the desired state, the actual state, and why ranks
 * wait.
 */
record MeshStatus(
    MeshView mesh,
    MeshMembers members,
    EventPublisher publisher,
    RankEvents events,
    MeshWatch watch) {

  /**
   * The maximum number of terminations in the state of a mesh. The event pages list all of them.
   */
  private static final int MAX_TERMINATIONS = 100;

  MeshState state() {
    ControllerContext scope = mesh.scope();
    EventLog log = publisher.log();
    Assignments assignments = mesh.assignments();
    Ranks alive = assignments.slots().ranks(slot -> !slot.status().isTerminated());
    Optional<MeshEvent> reason = log.stop().or(log::latestProblem);
    boolean failed =
        log.stop().isEmpty()
            && reason.isPresent()
            && !(mesh.policy().direct() && mesh.desired().isStopped());
    boolean running = reason.isEmpty() && !alive.isEmpty();
    return new MeshState(
        scope.mesh(),
        scope.spec().kind(),
        scope.epoch(),
        assignments.extent(),
        members.shape().places(),
        running ? Status.RUNNING : failed ? Status.FAILED : Status.STOPPED,
        reason
            .map(this::describe)
            .map(
                text ->
                    events
                        .outage()
                        .describe()
                        .map(all -> all + ". The latest event: " + text)
                        .orElse(text))
            .orElse(""),
        statuses(),
        events.unreachable().intersect(alive),
        publisher.stalled().intersect(alive),
        events.forced(),
        publisher.subscribers().count(),
        watch.poller().stalls(),
        log.latestTerminations(MAX_TERMINATIONS, scope.now()),
        log.forgotten(),
        watch.lease(),
        Optional.of(mesh.policy().restart())
            .filter(Restart::isEnabled)
            .map(policy -> new MeshState.Restarts(policy, events.recentRestarts(), mesh.pending())),
        roll(),
        Optional.of(desired()),
        scope.spec().keyMapping(),
        Optional.empty());
  }

  private String describe(MeshEvent reason) {
    return mesh.scope()
        .service()
        .map(name -> new ServiceText(name).of(reason))
        .orElseGet(reason::toString);
  }

  private List<MeshState.StatusRun> statuses() {
    List<MeshState.StatusRun> runs = new ArrayList<>();
    for (Status status : Status.values()) {
      for (Ranks.Run run : mesh.ranks(slot -> slot.status() == status).runs()) {
        runs.add(new MeshState.StatusRun(Ranks.range(run.start(), run.end()), status));
      }
    }
    runs.sort(Comparator.comparing(run -> run.ranks().first()));
    return runs;
  }

  private MeshState.DesiredState desired() {
    int target = mesh.rollout().target();
    Predicate<SlotState> ready = slot -> !slot.isIntentionallyDown() && slot.current().isServing();
    return new MeshState.DesiredState(
        mesh.desired().generation(),
        mesh.ranks(slot -> !slot.isIntentionallyDown()).size(),
        mesh.ranks(ready).size(),
        mesh.ranks(ready.and(slot -> slot.current().version() == target)).size(),
        target,
        mesh.waiting().stream()
            .map(waiting -> new MeshState.Waiting(waiting.ranks(), waiting.reason()))
            .toList(),
        mesh.versions().all().stream().map(this::summary).toList(),
        members.health().map(ServiceHealth::unhealthy).filter(all -> !all.isEmpty()),
        Optional.of(unconfirmed()).filter(all -> !all.isEmpty()),
        beforeUpdate());
  }

  /**
   * The before-update of the latest deployment that has begun an update or failed. The update
   * begins as soon as the before-update succeeds, so a failure without an update is a failure of
   * the before-update.
   */
  private Optional<MeshState.BeforeUpdateRun> beforeUpdate() {
    return mesh.desired().deployments().stream()
        .filter(one -> !one.isFirst() && (one.update() != 0 || one.beforeUpdate().isPresent()))
        .reduce((earlier, later) -> later)
        .filter(one -> one.update() != 0 || one.stage() == Deployment.Stage.FAILED)
        .flatMap(
            one ->
                one.beforeUpdate()
                    .map(
                        run ->
                            new MeshState.BeforeUpdateRun(
                                run.generation(),
                                one.update() == 0
                                    ? Optional.of(one.failure())
                                    : Optional.empty())));
  }

  /**
   * The instances whose stop is unconfirmed, because their host is lost or has missed the stop of
   * the mesh, and the owned hosts that may still run although their ranks count as failed.
   */
  private List<MeshState.Unconfirmed> unconfirmed() {
    Map<String, Ranks> byHost = new TreeMap<>();
    for (Group<InstanceState> placed : mesh.assignments().instanceStates()) {
      Member member = placed.state().member();
      if (placed.state().stop().isPresent()
          && !member.host().isEmpty()
          && mesh.scope().kind() != Policy.Kind.EXTERNAL
          && (mesh.isLost(member) || mesh.phase() == Phase.ENDED)) {
        byHost.merge(member.host(), placed.ranks(), Ranks::union);
      }
    }
    Ranks shutdowns = members.steps().unconfirmedShutdowns();
    shutdowns.minus(mesh.liveRanks()).stream()
        .forEach(rank -> byHost.put(members.shape().places().get(rank).agent(), Ranks.of(rank)));
    return byHost.entrySet().stream()
        .map(one -> new MeshState.Unconfirmed(one.getKey(), one.getValue()))
        .toList();
  }

  private MeshState.VersionSummary summary(Versions.Version version) {
    int number = version.number();
    String failure = Vocabulary.withoutLog(version.failure());
    return new MeshState.VersionSummary(
        number,
        version.describe(),
        version.createdAt(),
        outcome(version),
        isUnstored(version) ? mesh.notStored(failure) : failure,
        mesh.ranks(slot -> slot.current().isAlive() && slot.current().version() == number),
        version.verdict(),
        number == mesh.rollout().target()
            ? members.health().flatMap(ServiceHealth::watchLeft)
            : Optional.empty(),
        mesh.versions().good(mesh.rollout()).contains(number)
            ? Optional.of(true)
            : Optional.empty());
  }

  /**
   * Whether the failure of this version is not on disk yet. A rollback is not reported while a
   * restart of all hosts could undo it.
   */
  private boolean isUnstored(Versions.Version version) {
    return version.number() == mesh.versions().latest()
        && !version.failure().isEmpty()
        && mesh.hasUnstoredFailure();
  }

  private String outcome(Versions.Version version) {
    if (isUnstored(version)) {
      return "rolling";
    }
    Rollout rollout = mesh.rollout();
    if (version.number() == rollout.target()) {
      return switch (rollout.state()) {
        case RUNNING -> "rolling";
        case HALTED -> "failed";
        case COMPLETE -> "current";
      };
    }
    if (version.number() == rollout.lastGood() && rollout.state() != Rollout.State.COMPLETE) {
      return "current";
    }
    return !version.failure().isEmpty() || version.number() > rollout.target()
        ? "rolled back"
        : "replaced";
  }

  /** The progress of the rolling update; empty if it is complete. */
  private Optional<MeshState.Roll> roll() {
    Rollout rollout = mesh.rollout();
    if (rollout.state() == Rollout.State.COMPLETE) {
      return Optional.empty();
    }
    Ranks left =
        mesh.ranks(slot -> !slot.isIntentionallyDown() && slot.version() != rollout.target());
    String why = rollout.failure().isEmpty() ? "" : ": " + Vocabulary.withoutLog(rollout.failure());
    return Optional.of(
        new MeshState.Roll(
            mesh.assignments().ranks().minus(left),
            left,
            rollout.isRunning(),
            new RolloutProgress(mesh).describe() + why));
  }
}
