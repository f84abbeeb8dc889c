package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.member.MemberObserver;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.PlanLoop.Intent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceControl.ApplyService;
import dev.vertxmesh.protocol.ServiceControl.ServiceQuery;
import dev.vertxmesh.protocol.ServiceControl.ServiceState;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/**
 * The commands that store a {@link Deployment} in the proc mesh of a service, and report its
 * progress.
 */
public record DeploymentCommands(
    MeshView mesh, PlanLoop loop, MeshCommands commands, MemberObserver observer) {

  private static final Duration DEFAULT_SCALE_TIMEOUT = Duration.ofHours(2);

  public Future<ServiceState> onQuery(ServiceQuery query) {
    return loop.await(any -> state(query.deployment()).settled(), query.patience())
        .map(over -> state(query.deployment()));
  }

  /** Stores a deployment, unless the service has changed since its sender has read it. */
  public Future<Ack> onApply(ApplyService request) {
    if (find(request.id()).isPresent()) {
      return Future.succeededFuture(Ack.YES);
    }
    commands.requireStartable("deploy");
    Desired seen = mesh.desired();
    if (seen.generation() != request.generation()
        || seen.rollout().target() != request.version()
        || seen.awaitingBeforeUpdate().isPresent()) {
      return Future.succeededFuture(new Ack(false));
    }
    Optional<ServiceDefinition> next = request.update().flatMap(RollMesh::service);
    if (next.flatMap(OptionTable.BEFORE_UPDATE::of).isPresent()) {
      String encoded = Json.toBuffer(request).toString();
      BiFunction<Intent, Shape, Intent> edit =
          (intent, shape) ->
              intent.with(intent.desired().deployAfterBeforeUpdate(request.id(), encoded, shape));
      return store(seen, request.replicas(), edit).map(Ack::new);
    }
    return update(request)
        .compose(change -> store(request.id(), seen, request.replicas(), change))
        .map(Ack::new);
  }

  /** The version that a deployment will start once its before-update has succeeded. */
  SpawnMesh versionOf(Deployment waiting) {
    return waiting.isFirst()
        ? mesh.spec()
        : mesh.spec().with(requestOf(waiting).update().orElseThrow());
  }

  private static ApplyService requestOf(Deployment waiting) {
    return Json.readLenient(ApplyService.class, waiting.beforeUpdate().orElseThrow().request());
  }

  /** Returns the edit to apply after a successful before-update. */
  Future<UnaryOperator<Intent>> proceed(Deployment waiting) {
    if (waiting.isFirst()) {
      return Future.succeededFuture(intent -> intent.with(intent.desired().startFirstDeployment()));
    }
    return update(requestOf(waiting)).map(change -> intent -> proceed(intent, waiting, change));
  }

  private static Intent proceed(Intent intent, Deployment waiting, UnaryOperator<Intent> update) {
    Rollout.Terms latest = intent.desired().rollout().terms();
    if (latest.id() > waiting.beforeUpdate().orElseThrow().generation()) {
      String cause = "before-update has run, but another update has begun: " + latest.reason();
      return intent.with(intent.desired().abandonDeployment(Deployment.Stage.SUPERSEDED, cause));
    }
    return deploy(intent, waiting.id(), waiting.shape(), update);
  }

  private Future<UnaryOperator<Intent>> update(ApplyService request) {
    if (request.update().isEmpty()) {
      return Future.succeededFuture(UnaryOperator.identity());
    }
    RollMesh roll = request.update().get();
    SpawnMesh spec = mesh.spec().deployed(roll, request.updateOrder());
    return observer
        .gateFor(spec)
        .map(rules -> intent -> commands.forward(intent, roll, rules, any -> spec));
  }

  private Future<Boolean> store(
      String id, Desired seen, int replicas, UnaryOperator<Intent> update) {
    return store(seen, replicas, (intent, shape) -> deploy(intent, id, shape, update));
  }

  /**
   * Stores the edit. Completes with false, and stores nothing, if the desired state is no longer
   * the one that was {@code seen}.
   */
  private Future<Boolean> store(
      Desired seen, int replicas, BiFunction<Intent, Shape, Intent> edit) {
    AtomicBoolean accepted = new AtomicBoolean();
    AtomicBoolean outdated = new AtomicBoolean();
    UnaryOperator<Intent> check =
        intent -> {
          // The edit runs twice, to be stored and to be applied. Only the first run checks: a
          // stored edit applies, whatever the reconciler has done meanwhile.
          if (!accepted.get() && !isSame(intent.desired(), seen)) {
            outdated.set(true);
            throw ErrorCode.CONFLICT.because("the service has changed");
          }
          accepted.set(true);
          return intent;
        };
    return commands
        .shapeFor(seen.shape(), Optional.of("replicas"), replicas)
        .compose(shape -> loop.edit(intent -> edit.apply(check.apply(intent), shape)))
        .map(true)
        .recover(
            failure ->
                outdated.get() ? Future.succeededFuture(false) : Future.failedFuture(failure));
  }

  private static boolean isSame(Desired one, Desired other) {
    return one.generation() == other.generation()
        && one.rollout().target() == other.rollout().target();
  }

  private static Intent deploy(
      Intent intent, String id, Shape shape, UnaryOperator<Intent> update) {
    Intent next = update.apply(intent);
    Optional<Rollout> rollout =
        Optional.of(next.desired().rollout())
            .filter(one -> !one.equals(intent.desired().rollout()));
    return new Intent(intent.desired().deploy(id, rollout, shape), next.versions());
  }

  /**
   * Scales the service as a deployment that keeps the version, once the open deployment is over.
   */
  public Future<?> scale(ScaleMesh request) {
    commands.requireStartable("start more");
    if (!request.dimension().orElse("replicas").equals("replicas")) {
      throw ErrorCode.BAD_REQUEST.because(
          "a service scales by replicas, not by " + request.dimension().get());
    }
    Duration deadline = Optional.ofNullable(request.deadline()).orElse(DEFAULT_SCALE_TIMEOUT);
    return scale(request.size(), mesh.scope().now().plus(deadline));
  }

  private Future<Void> scale(int replicas, Duration until) {
    return loop.await(
            any -> mesh.desired().openDeployment().isEmpty() || maySupersede(), timeLeft(until))
        .compose(
            free -> {
              commands.requireStartable("start more");
              if (!free) {
                throw commands.refusal(
                    ErrorCode.CONFLICT, "is being deployed: scale it when that has completed");
              }
              Desired seen = mesh.desired();
              String id = "scale-" + seen.generation() + "-to-" + replicas;
              return store(id, seen, replicas, UnaryOperator.identity())
                  .compose(stored -> stored ? awaitScaled(id, until) : scale(replicas, until));
            });
  }

  private Future<Void> awaitScaled(String id, Duration until) {
    return loop.await(any -> state(Optional.of(id)).settled(), timeLeft(until))
        .map(
            over -> {
              if (!over) {
                throw commands.unfinished("scaling", mesh.assignments().ranks());
              }
              Optional<String> failure = state(Optional.of(id)).failure();
              if (failure.isPresent()) {
                throw ErrorCode.FAILED.because(failure.get());
              }
              return null;
            });
  }

  private Duration timeLeft(Duration until) {
    return Duration.ofMillis(Math.max(1, until.minus(mesh.scope().now()).toMillis()));
  }

  // The outcome of a deployment

  private Optional<Deployment> find(String id) {
    return mesh.desired().deployments().stream().filter(one -> one.id().equals(id)).findFirst();
  }

  private ServiceState state(Optional<String> id) {
    Desired desired = mesh.desired();
    Optional<Deployment> found = id.flatMap(this::find);
    boolean settled = found.map(this::isOver).orElseGet(() -> id.isPresent() || isSettled());
    return new ServiceState(
        mesh.spec(),
        desired.generation(),
        desired.rollout().target(),
        desired.rollout().state() == Rollout.State.COMPLETE,
        desired.terminating() || mesh.phase() == Phase.ENDED,
        found.isPresent(),
        settled,
        found.flatMap(this::failure),
        found.filter(one -> one.stage() == Deployment.Stage.FAILED).map(this::isRolledBack),
        desired.deployments().stream()
            .flatMap(one -> BeforeUpdateRunner.describe(mesh.scope(), one).stream())
            .reduce((earlier, later) -> later));
  }

  private boolean isSettled() {
    if (mesh.phase() != Phase.RUNNING) {
      return mesh.phase() == Phase.ENDED;
    }
    return (mesh.desired().openDeployment().isEmpty() && !isUpdating()) || maySupersede();
  }

  private boolean isUpdating() {
    Rollout rollout = mesh.rollout();
    return rollout.isRunning()
        || mesh.slots()
            .anyMatch(
                slot ->
                    (slot.is(Reason.UPDATE) && !rollout.hasControl()) || slot.is(Reason.RESTORE));
  }

  private boolean maySupersede() {
    return isBlocked() && mesh.desired().awaitingBeforeUpdate().isEmpty();
  }

  private boolean isBlocked() {
    return mesh.blocked().stream().anyMatch(one -> one.obstacle() != Obstacle.TEMPORARY);
  }

  /**
   * A deployment is finished once the replicas that it has replaced, removed or rolled back have
   * exited, and the actor mesh has followed.
   */
  private boolean isOver(Deployment deployment) {
    List<Deployment> all = mesh.desired().deployments();
    if (deployment.isOpen() || (deployment.isFirst() && mesh.phase() == Phase.STOPPING)) {
      return false;
    }
    if (deployment.isFirst() && deployment.stage() == Deployment.Stage.FAILED) {
      return mesh.phase() == Phase.ENDED;
    }
    if (isUnstoredFailure(deployment)
        && mesh.diskFailure().isEmpty()
        && mesh.phase() != Phase.ENDED) {
      return false;
    }
    if (deployment.stage() == Deployment.Stage.SUPERSEDED
        || !all.get(all.size() - 1).equals(deployment)) {
      return true;
    }
    boolean rollingBack = deployment.stage() == Deployment.Stage.FAILED && isOwn(deployment);
    return !(rollingBack && isUpdating() && !isBlocked())
        && (mesh.phase() != Phase.RUNNING
            || observer.followers().generation() == mesh.desired().generation())
        && mesh.desired().shape().ranks().containsAll(mesh.liveRanks())
        && commands.haveReplacedExited();
  }

  private boolean isUnstoredFailure(Deployment deployment) {
    return deployment.stage() == Deployment.Stage.FAILED
        && !mesh.isDurable(
            stored -> stored.terminating() || stored.deployments().contains(deployment));
  }

  private boolean isOwn(Deployment deployment) {
    return deployment.update() != 0 && mesh.rollout().terms().id() == deployment.update();
  }

  private Optional<String> failure(Deployment deployment) {
    return switch (deployment.stage()) {
      case BEFORE_UPDATE, UPDATING, SCALING, COMPLETE -> Optional.empty();
      case SUPERSEDED -> Optional.of("the deployment has not completed: " + deployment.failure());
      case FAILED -> Optional.of(explain(deployment));
    };
  }

  private String explain(Deployment failed) {
    if (isUnstoredFailure(failed)) {
      return "the deployment has failed: " + mesh.notStored(failed.failure());
    }
    if (failed.update() == 0) {
      return failed.failure();
    }
    return isRolledBack(failed)
        ? "the update was rolled back: " + failed.failure()
        : "the update has halted, %s: %s"
            .formatted(new RolloutProgress(mesh).describe(), mesh.rollout().failure());
  }

  private boolean isRolledBack(Deployment failed) {
    return failed.update() != 0
        && !isUnstoredFailure(failed)
        && (!isOwn(failed) || mesh.rollout().state() == Rollout.State.COMPLETE);
  }
}
