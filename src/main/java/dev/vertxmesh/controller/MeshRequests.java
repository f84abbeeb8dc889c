package dev.vertxmesh.controller;

import dev.vertxmesh.controller.event.RankEvents;
import dev.vertxmesh.controller.loop.CurrentMesh;
import dev.vertxmesh.controller.loop.DeploymentCommands;
import dev.vertxmesh.controller.loop.MeshCommands;
import dev.vertxmesh.controller.loop.ServiceFollower;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceControl.ApplyService;
import dev.vertxmesh.protocol.ServiceControl.FollowService;
import dev.vertxmesh.protocol.ServiceControl.ServiceQuery;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.service.Services;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Handles the requests that users send to a controller: passes each to its command, and replies
 * with the state of the mesh.
 */
record MeshRequests(
    CurrentMesh mesh,
    MeshStatus status,
    RankEvents events,
    MeshCommands commands,
    DeploymentCommands deployments,
    Optional<ServiceFollower> follower,
    Supplier<Future<Boolean>> hasSteppedDown) {

  void serve(Endpoint endpoint) {
    endpoint
        .on(Action.GET_STATE, MeshQuery.class, this::onGetState)
        .on(Action.RESTART, RestartRanks.class, this::onRestart)
        .on(Action.ROLL, RollMesh.class, this::onRoll)
        .on(Action.SCALE, ScaleMesh.class, this::onScale)
        .on(Action.STOP, StopMesh.class, request -> onStop(request, false))
        .on(Action.KILL, StopMesh.class, request -> onStop(request, true));
  }

  /** Registers the actions that the two meshes of a service serve under their own names. */
  void serveService(Endpoint endpoint) {
    if (mesh.scope().isService()) {
      endpoint
          .on(Action.GET_SERVICE, ServiceQuery.class, deployments::onQuery)
          .on(Action.APPLY_SERVICE, ApplyService.class, deployments::onApply);
    }
    follower.ifPresent(
        own -> endpoint.on(Action.FOLLOW_SERVICE, FollowService.class, own::onFollow));
  }

  private Future<MeshState> onGetState(MeshQuery query) {
    mesh.requireOwn(query.mesh(), Ranks.none());
    return hasSteppedDown
        .get()
        .compose(
            superseded ->
                superseded
                    ? Future.failedFuture(mesh.referral())
                    : Future.succeededFuture(status.state()));
  }

  private Future<MeshState> onRoll(RollMesh request) {
    mesh.requireOwn(request.mesh(), Ranks.none());
    return command(
        false,
        (services, service) -> services.roll(service, request),
        () -> confirmed(commands.roll(request)));
  }

  private Future<MeshState> onScale(ScaleMesh request) {
    mesh.requireOwn(request.mesh(), Ranks.none());
    return command(
        false,
        (services, service) ->
            services.scale(
                service,
                request.dimension(),
                request.size(),
                request.reason(),
                Optional.ofNullable(request.deadline())),
        () ->
            confirmed(
                mesh.scope().isService() ? deployments.scale(request) : commands.scale(request)));
  }

  private Future<MeshState> onStop(StopMesh request, boolean kill) {
    mesh.requireOwn(request.mesh(), request.ranks());
    Optional<Duration> deadline = Optional.ofNullable(request.deadline());
    return command(
        true,
        (services, service) ->
            kill
                ? services.kill(service, request.ranks(), request.reason(), deadline)
                : services.stop(service, request.ranks(), request.reason(), deadline),
        () ->
            confirmed(commands.stop(request, kill))
                .map(new StopOutcome(mesh, request, kill)::require));
  }

  /** Forwards a command for the actors of a service to the service itself. */
  private Future<MeshState> command(
      boolean stops,
      BiFunction<Services, Service, Future<MeshState>> verb,
      Supplier<Future<MeshState>> here) {
    return follower.map(own -> own.forward(stops, verb, here)).orElseGet(here);
  }

  private Future<MeshState> confirmed(Future<?> command) {
    long before = events.droppedCasts();
    return command
        .compose(done -> confirmedState())
        .map(state -> state.withDroppedCasts(events.droppedCasts() - before));
  }

  /**
   * Returns the state of the mesh once a majority has confirmed this host. The outcome of a command
   * is final only if it was stored on the majority's side of a partition.
   */
  private Future<MeshState> confirmedState() {
    ControllerContext scope = mesh.scope();
    MeshState state = status.state();
    if (!scope.resident() || mesh.phase() != Phase.RUNNING) {
      return Future.succeededFuture(state);
    }
    return scope
        .quorum()
        .confirm()
        .map(state)
        .recover(
            failure ->
                Future.failedFuture(
                    ErrorCode.UNAVAILABLE.because(
                        "the outcome for %s is uncertain: %s; see `mesh describe` later"
                            .formatted(scope.title(), failure.getMessage()))));
  }

  private Future<MeshState> onRestart(RestartRanks request) {
    mesh.requireOwn(request.mesh(), request.ranks());
    return command(
        false,
        (services, service) ->
            services.restart(
                service,
                request.ranks(),
                request.reason(),
                Optional.ofNullable(request.deadline())),
        () -> restart(request));
  }

  /** Restarts the ranks, or spawns the mesh again if it has terminated. */
  private Future<MeshState> restart(RestartRanks request) {
    ControllerContext scope = mesh.scope();
    mesh.requireNotHandedOver();
    return mesh.phase() == Phase.ENDED
        ? scope.node().spawn(mesh.spec(), scope.settings(), scope.owner())
        : confirmed(commands.restart(request));
  }
}
