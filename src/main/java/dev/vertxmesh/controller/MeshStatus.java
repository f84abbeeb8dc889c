package dev.vertxmesh.controller;

import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Change.Reason;
import dev.vertxmesh.reconciler.Change.Stage;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.service.ServiceText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Describes a mesh: what should run, what does, and why ranks wait. */
record MeshStatus(ControlledMesh mesh) {

  /** In the state of a mesh; all are in the pages of its events. */
  private static final int MOST_ENDS = 100;

  MeshState state() {
    ControllerContext scope = mesh.scope;
    EventLog log = mesh.publisher.log();
    Assignments assignments = assignments();
    Ranks alive = assignments.ranks(slot -> !slot.status().isTerminated());
    Optional<MeshEvent> reason = log.stop().or(log::trouble);
    boolean failed = log.stop().isEmpty() && reason.isPresent();
    boolean running = reason.isEmpty() && !alive.isEmpty();
    return new MeshState(
        scope.mesh(),
        scope.spec().kind(),
        scope.epoch(),
        assignments.extent(),
        mesh.strategy.places(),
        running ? Status.RUNNING : failed ? Status.FAILED : Status.STOPPED,
        reason.map(MeshEvent::toString).orElse(""),
        statuses(),
        mesh.events.unreachable().intersect(alive),
        mesh.publisher.stalled().intersect(alive),
        mesh.events.forced(),
        mesh.publisher.subscribers().count(),
        mesh.poller.stalls(),
        log.latestEnds(MOST_ENDS, scope.now()),
        log.forgotten(),
        mesh.poller.lease(),
        Optional.of(mesh.runner.policy().restart())
            .filter(Restart::isEnabled)
            .map(policy -> new MeshState.Restarts(policy, mesh.events.recentRestarts(), pending())),
        roll(),
        Optional.of(desired()),
        scope.spec().keyMapping());
  }

  private Assignments assignments() {
    return mesh.runner.assignments();
  }

  private Rollout rollout() {
    return mesh.runner.desired().rollout();
  }

  /** The ranks that do not serve now, and will. */
  Ranks pending() {
    return mesh.phase() == Phase.ENDED ? Ranks.none() : assignments().ranks(Slot::isPending);
  }

  private List<MeshState.StatusRun> statuses() {
    List<MeshState.StatusRun> runs = new ArrayList<>();
    for (Status status : Status.values()) {
      for (Ranks.Run run : assignments().ranks(slot -> slot.status() == status).runs()) {
        runs.add(new MeshState.StatusRun(Ranks.range(run.start(), run.end()), status));
      }
    }
    runs.sort(Comparator.comparing(run -> run.ranks().first()));
    return runs;
  }

  private MeshState.DesiredState desired() {
    int target = rollout().target();
    Predicate<Slot> ready = slot -> !slot.isResting() && slot.current().isServing();
    return new MeshState.DesiredState(
        mesh.runner.desired().generation(),
        assignments().ranks(slot -> !slot.isResting()).size(),
        assignments().ranks(ready).size(),
        assignments().ranks(ready.and(slot -> slot.current().version() == target)).size(),
        target,
        mesh.runner.waiting().stream()
            .map(waiting -> new MeshState.Waiting(waiting.ranks(), reason(waiting)))
            .toList(),
        mesh.runner.versions().all().stream().map(this::summary).toList(),
        mesh.strategy
            .health()
            .map(health -> health.liveness.unhealthy())
            .filter(all -> !all.isEmpty()));
  }

  private boolean isService() {
    return mesh.scope.spec().serviceName().isPresent();
  }

  private String reason(Plan.Waiting waiting) {
    return isService() && waiting.reason().equals(Plan.Waiting.MIGRATING)
        ? "switching the traffic of " + named(waiting.ranks())
        : restated(waiting.reason());
  }

  /** Speaks of replicas if the mesh is a part of a service. */
  private String restated(String text) {
    SpawnMesh spec = mesh.scope.spec();
    return spec.serviceName()
        .or(() -> mesh.strategy.service().map(follower -> spec.mesh()))
        .map(name -> new ServiceText(name).of(text))
        .orElse(text);
  }

  /** The ranks of a service are its replicas. */
  private String named(Ranks ranks) {
    return isService() ? ServiceText.named(ranks) : ranks.named();
  }

  private MeshState.VersionSummary summary(Versions.Version version) {
    int number = version.number();
    return new MeshState.VersionSummary(
        number,
        version.describe(),
        version.createdAt(),
        outcome(version),
        restated(version.failure()),
        assignments().ranks(slot -> slot.current().isAlive() && slot.current().version() == number),
        version.verdict(),
        watchLeft().filter(any -> number == rollout().target()));
  }

  private Optional<Duration> watchLeft() {
    long now = mesh.runner.now();
    return mesh.strategy
        .health()
        .filter(health -> health.release.isWatching())
        .flatMap(any -> rollout().watch())
        .map(watch -> Duration.ofMillis(Math.max(0, watch.until() - now)));
  }

  private String outcome(Versions.Version version) {
    Rollout rollout = rollout();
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

  /** How far the rolling update is; empty if it is complete. */
  private Optional<MeshState.Roll> roll() {
    Rollout rollout = rollout();
    if (rollout.state() == Rollout.State.COMPLETE) {
      return Optional.empty();
    }
    Ranks left =
        assignments().ranks(slot -> !slot.isResting() && slot.version() != rollout.target());
    String why = rollout.failure().isEmpty() ? "" : ": " + rollout.failure();
    return Optional.of(
        new MeshState.Roll(
            assignments().ranks().minus(left),
            left,
            rollout.isRunning(),
            restated(progress() + why)));
  }

  /** As "half rolled: ranks 0-3 have class path v2, ranks 4-7 have class path v1". */
  String progress() {
    Rollout rollout = rollout();
    Ranks wanted = assignments().ranks(slot -> !slot.isResting());
    if (rollout.isRunning()) {
      Ranks updating = assignments().ranks(slot -> slot.is(Reason.UPDATE));
      Ranks verifying = assignments().ranks(slot -> slot.is(Stage.VERIFYING));
      String now =
          updating.isEmpty()
              ? ""
              : (verifying.equals(updating) ? "; checking the health of " : "; updating ")
                  + named(updating);
      return "%s: %s of %s %s have %s%s"
          .formatted(
              rollout.failure().isEmpty() ? "rolling" : "rolling back",
              having(rollout.target()).minus(updating).size(),
              wanted.size(),
              isService() ? "replicas" : "ranks",
              name(rollout.target()),
              now);
    }
    List<Versions.Version> latestFirst = new ArrayList<>(mesh.runner.versions().all());
    Collections.reverse(latestFirst);
    return latestFirst.stream()
        .map(Versions.Version::number)
        .filter(version -> !having(version).isEmpty())
        .map(
            version ->
                named(having(version))
                    + (having(version).size() == 1 ? " has " : " have ")
                    + name(version))
        .collect(Collectors.joining(", ", "half rolled: ", ""));
  }

  private Ranks having(int version) {
    return assignments().ranks(slot -> !slot.isResting() && slot.version() == version);
  }

  /** A version by its class path or verticle, or by its number if those do not tell it apart. */
  private String name(int number) {
    Versions versions = mesh.runner.versions();
    String description = versions.get(number).describe();
    if (isService()) {
      return "version " + number + " (" + description + ")";
    }
    int other = number == rollout().target() ? rollout().lastGood() : rollout().target();
    return description.isEmpty()
            || (other != number && description.equals(versions.get(other).describe()))
        ? "version " + number
        : description;
  }
}
