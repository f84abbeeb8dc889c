package dev.vertxmesh.controller;

import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.ReplayQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import dev.vertxmesh.protocol.ControllerMessages.Unsubscribe;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceControl.ApplyService;
import dev.vertxmesh.protocol.ServiceControl.ServiceQuery;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The endpoint of a controller: it answers queries, and passes commands on. */
final class MeshRequests {

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final EventPublisher publisher;
  private final MeshStatus status;
  private final MeshCommands commands;
  private final DeploymentCommands deployments;

  MeshRequests(ControlledMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.publisher = mesh.publisher;
    this.status = new MeshStatus(mesh);
    this.commands = new MeshCommands(mesh);
    this.deployments = new DeploymentCommands(mesh);
  }

  Endpoint consumer() {
    Endpoint endpoint =
        forUsers(scope.address()).on(Action.REPORT, StateReport.class, this::onReport);
    if (scope.spec().serviceName().isPresent()) {
      endpoint
          .on(Action.GET_SERVICE, ServiceQuery.class, deployments::onQuery)
          .on(Action.APPLY_SERVICE, ApplyService.class, deployments::onApply);
    }
    mesh.strategy.serve(endpoint);
    return endpoint;
  }

  /** The endpoint at the name of a service that has no actor mesh. */
  Endpoint alias(String service) {
    return forUsers(Addresses.controller(service));
  }

  private Endpoint forUsers(String address) {
    return scope
        .client()
        .endpoint(address, scope.settings().get(MeshSettings.MESSAGE_LIMIT))
        .on(Action.SUBSCRIBE, Subscribe.class, this::onSubscribe)
        .on(
            Action.UNSUBSCRIBE,
            Unsubscribe.class,
            request -> answer(request.mesh(), () -> publisher.unsubscribe(request.address())))
        .on(
            Action.REPLAY,
            ReplayQuery.class,
            query -> answer(query.mesh(), () -> new Notices(publisher.log().since(query.since()))))
        .on(Action.GET_STATE, MeshQuery.class, query -> answer(query.mesh(), status::state))
        .on(
            Action.GET_EVENTS,
            EventsQuery.class,
            query -> answer(query.mesh(), () -> events(query)))
        .on(
            Action.GET_INCIDENTS,
            MeshQuery.class,
            query ->
                answer(
                    query.mesh(), () -> new EventPage(mesh.events.incidents(), Optional.empty())))
        .on(Action.FIND_RANKS, FindRanks.class, this::onFindRanks)
        .on(
            Action.GET_SUBSCRIBER_COUNT,
            MeshQuery.class,
            query ->
                answer(query.mesh(), () -> new SubscriberCount(publisher.subscribers().count())))
        .on(Action.RENEW, MeshQuery.class, query -> answer(query.mesh(), mesh.owner::renew))
        .on(Action.RESTART, RestartRanks.class, this::onRestart)
        .on(Action.ROLL, RollMesh.class, this::onRoll)
        .on(Action.SCALE, ScaleMesh.class, this::onScale)
        .on(Action.STOP, StopMesh.class, request -> onStop(request, false))
        .on(Action.KILL, StopMesh.class, request -> onStop(request, true));
  }

  private Future<MeshState> onRoll(RollMesh request) {
    requireMine(request.mesh(), Ranks.none());
    return command(
        false,
        (services, service) -> services.roll(service, request),
        () -> confirmed(commands.roll(request)));
  }

  private Future<MeshState> onScale(ScaleMesh request) {
    requireMine(request.mesh(), Ranks.none());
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
                scope.spec().serviceName().isPresent()
                    ? deployments.scale(request)
                    : commands.scale(request)));
  }

  private Future<MeshState> onStop(StopMesh request, boolean kill) {
    requireMine(request.mesh(), request.ranks());
    Optional<Duration> deadline = Optional.ofNullable(request.deadline());
    return command(
        true,
        (services, service) ->
            kill
                ? services.kill(service, request.ranks(), request.reason(), deadline)
                : services.stop(service, request.ranks(), request.reason(), deadline),
        () -> confirmed(commands.stop(request, kill)));
  }

  private Future<?> answer(String name, Supplier<Object> answer) {
    requireMine(name, Ranks.none());
    return Future.succeededFuture(answer.get());
  }

  /** A command to the actors of a service is one to the service. */
  private Future<MeshState> command(
      boolean stops,
      BiFunction<Services, Service, Future<MeshState>> verb,
      Supplier<Future<MeshState>> here) {
    return mesh.strategy.service().map(own -> own.forward(stops, verb, here)).orElseGet(here);
  }

  private Future<MeshState> confirmed(Future<?> command) {
    return command.compose(done -> confirmedState());
  }

  /** The outcome of a command is only final if it was stored on the side of the majority. */
  private Future<MeshState> confirmedState() {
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
                        "the outcome for mesh '%s' is uncertain: %s; see `mesh describe` later"
                            .formatted(scope.mesh(), failure.getMessage()))));
  }

  void requireMine(String name, Ranks ranks) {
    if (!name.equals(scope.mesh()) && !scope.spec().serviceName().equals(Optional.of(name))) {
      throw ErrorCode.BAD_REQUEST.because(
          "this is the controller of '" + scope.mesh() + "', not of '" + name + "'");
    }
    if (!mesh.runner.assignments().ranks().containsAll(ranks)) {
      throw ErrorCode.BAD_REQUEST.because("ranks " + ranks + " are not all in mesh '" + name + "'");
    }
  }

  /** The subscribers are notified first: the agent gets its answer in the next turn. */
  private Future<Ack> onReport(StateReport report) {
    mesh.strategy.read(report, Optional.empty());
    Promise<Ack> answer = Promise.promise();
    scope.scheduler().execute(() -> answer.complete(Ack.YES));
    return answer.future();
  }

  private Future<Notices> onSubscribe(Subscribe request) {
    requireMine(request.mesh(), request.ranks());
    Notices present = new Notices(List.of(publisher.subscribe(request)));
    return mesh.succession.changed().map(present);
  }

  private EventPage events(EventsQuery query) {
    EventLog.Page page =
        publisher.log().page(query.before().orElse(Long.MAX_VALUE), query.limit(), scope.now());
    return new EventPage(page.events(), Optional.of(page.earlier()).filter(earlier -> earlier > 0));
  }

  private Future<?> onFindRanks(FindRanks query) {
    requireMine(query.mesh(), query.ranks());
    return mesh.finder.find(query);
  }

  private Future<MeshState> onRestart(RestartRanks request) {
    requireMine(request.mesh(), request.ranks());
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

  /** A mesh that has ended is spawned again. */
  private Future<MeshState> restart(RestartRanks request) {
    mesh.requireNotHandedOver();
    return mesh.phase() == Phase.ENDED
        ? Controller.spawn(scope.node(), mesh.spec(), scope.settings(), scope.owner())
            .map(MeshSpawnService.SpawnedMesh::state)
        : confirmed(commands.restart(request));
  }
}
