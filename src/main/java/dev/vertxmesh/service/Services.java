package dev.vertxmesh.service;

import dev.vertxmesh.compat.OlderServiceHosts;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceControl.ServiceQuery;
import dev.vertxmesh.protocol.ServiceControl.ServiceState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The verbs of a service that exists. Each is one command to its proc mesh, and completes with the
 * state of its {@linkplain Service#replicas replicas}. Where a deadline is optional, the service's
 * timeouts apply without one. {@link Deployer} creates and updates services.
 */
public record Services(ServiceCluster cluster) {

  /** How long to wait for a controller that enforces the deadline itself. */
  public static final Duration LONGEST = Duration.ofDays(1);

  private static final Duration MARGIN = Duration.ofSeconds(10);
  private static final Duration FAILOVER = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration ACTOR_START = Duration.ofMinutes(2);

  /** Finds a service by its name, also if it has recently stopped. */
  public Future<Optional<Service>> find(String name) {
    return cluster
        .registry()
        .meshes()
        .get(Set.of(name, ServiceMessages.procMesh(name)))
        .compose(
            meshes ->
                Service.of(name, meshes, List.of()).isEmpty()
                    ? Future.succeededFuture(Optional.empty())
                    : cluster
                        .registry()
                        .hosts()
                        .list()
                        .map(hosts -> Service.of(name, meshes, hosts)));
  }

  /** The state of the replicas, in whichever mesh has them now. */
  public Future<MeshState> state(String name) {
    return find(name)
        .map(
            found ->
                found
                    .map(Service::replicas)
                    .orElseThrow(
                        () -> ErrorCode.NOT_FOUND.because("no service is called '" + name + "'")))
        .compose(this::stateOf);
  }

  Future<MeshState> stateOf(MeshRecord mesh) {
    return command(mesh, Action.GET_STATE, new MeshQuery(mesh.name()), Optional.of(Duration.ZERO));
  }

  // Stop

  /** Shuts down some replicas gracefully. Without ranks it stops all, and removes the service. */
  public Future<MeshState> stop(
      Service service, Ranks ranks, String reason, Optional<Duration> deadline) {
    return terminate(service, Action.STOP, ranks, reason, deadline);
  }

  /** As {@link #stop}, with SIGKILL. */
  public Future<MeshState> kill(
      Service service, Ranks ranks, String reason, Optional<Duration> deadline) {
    return terminate(service, Action.KILL, ranks, reason, deadline);
  }

  private Future<MeshState> terminate(
      Service service, Action action, Ranks ranks, String reason, Optional<Duration> deadline) {
    Supplier<Future<MeshState>> procs =
        () -> terminate(service.procs(), action, ranks, reason, deadline);
    if (service.actors().isEmpty()) {
      return procs.get();
    }
    MeshRecord actors = service.actors().get();
    if (!service.follows()) {
      return terminate(actors, action, ranks, reason, deadline)
          .compose(first -> procs.get().map(second -> worse(second, first, ranks)));
    }
    // The stop of an actor mesh whose procs have stopped confirms that it is removed too.
    return procs
        .get()
        .compose(
            first ->
                (ranks.isEmpty() || ranks.size() == first.extent().ranks()
                        ? terminate(actors, action, Ranks.none(), reason, deadline)
                        : await(service.name(), state -> !state.left().intersects(ranks), MARGIN))
                    .map(second -> worse(first, second, ranks)));
  }

  private Future<MeshState> terminate(
      MeshRecord mesh, Action action, Ranks ranks, String reason, Optional<Duration> deadline) {
    StopMesh request = new StopMesh(mesh.name(), ranks, reason, deadline.orElse(null), false);
    return command(mesh, action, request, deadline);
  }

  /** The state of the procs if some of them are left, and otherwise that of the actors. */
  private static MeshState worse(MeshState procs, MeshState actors, Ranks ranks) {
    Ranks left = ranks.isEmpty() ? procs.left() : procs.left().intersect(ranks);
    return left.isEmpty() ? actors : procs;
  }

  // Restart

  /** Replaces the JVMs of some replicas, or of all without ranks. Stopped ones start again. */
  public Future<MeshState> restart(
      Service service, Ranks ranks, String reason, Optional<Duration> deadline) {
    Duration begun = cluster.scheduler().now();
    return explained(service, () -> restart(service.procs(), ranks, reason, deadline))
        .compose(
            procs -> {
              Ranks started = ranks.isEmpty() ? procs.running() : ranks.intersect(procs.running());
              if (!service.follows()) {
                return startActors(service, started, reason, deadline);
              }

              boolean clustered =
                  !service.procs().isStandalone()
                      && (service.actors().isPresent() || service.procs().hasEnded());
              Duration spent = cluster.scheduler().now().minus(begun);
              return await(
                  service.name(),
                  state ->
                      (!clustered || state.kind() == MeshKind.ACTORS)
                          && state.running().containsAll(started),
                  deadline.map(given -> given.minus(spent)).orElse(ACTOR_START));
            });
  }

  private Future<MeshState> restart(
      MeshRecord mesh, Ranks ranks, String reason, Optional<Duration> deadline) {
    RestartRanks request = new RestartRanks(mesh.name(), ranks, reason, deadline.orElse(null));
    return command(mesh, Action.RESTART, request, deadline);
  }

  /** Under a released controller, stopped actors need a request of their own. */
  private Future<MeshState> startActors(
      Service service, Ranks ranks, String reason, Optional<Duration> deadline) {
    return stateOf(service.replicas())
        .compose(
            state ->
                state.running().containsAll(ranks)
                    ? Future.succeededFuture(state)
                    : restart(service.replicas(), ranks.minus(state.running()), reason, deadline));
  }

  // Rolling update and scaling

  /** Runs a rolling update or a rollback, and completes with the state of the proc mesh. */
  public Future<MeshState> roll(Service service, RollMesh roll) {
    return command(service.procs(), Action.ROLL, service.roll(roll), Optional.of(roll.deadline()));
  }

  /** Changes the number of replicas. If a new one does not start, the number stays. */
  public Future<MeshState> scale(
      Service service,
      Optional<String> dimension,
      int replicas,
      String reason,
      Optional<Duration> deadline) {
    if (!dimension.orElse("replicas").equals("replicas")) {
      throw ErrorCode.BAD_REQUEST.because(
          "a service scales by replicas, not by " + dimension.get());
    }
    ScaleMesh request =
        new ScaleMesh(service.procs().name(), dimension, replicas, reason, deadline.orElse(null));
    JsonObject deployment = JsonObject.of("service", service.name(), "replicas", replicas);
    Future<?> scaled =
        service.follows()
            ? command(service.procs(), Action.SCALE, request, deadline)
            : deployOn(service.releasedHost().get(), Json.read(DeployService.class, deployment));
    return scaled.compose(done -> state(service.name()));
  }

  Future<Deployed> deployOn(HostRecord older, DeployService deployment) {
    DeployService request = OlderServiceHosts.readable(deployment);
    return cluster
        .transport()
        .ask(older.address(), Action.DEPLOY, request, Deployed.class, DeployService.TIMEOUT);
  }

  // What replicas have reported

  /** The recent failures and interrupted stops of replicas, also of those that never served. */
  Future<List<MeshEvent>> incidents(Service service) {
    List<Future<List<MeshEvent>>> pages =
        Stream.of(service.name(), service.procs().name())
            .map(
                mesh ->
                    cluster
                        .transport()
                        .ask(
                            Addresses.controller(mesh),
                            Action.GET_INCIDENTS,
                            new MeshQuery(mesh),
                            EventPage.class,
                            MARGIN)
                        .map(EventPage::events)
                        .otherwise(List.of()))
            .toList();
    return Future.all(pages)
        .map(all -> pages.stream().flatMap(page -> page.result().stream()).distinct().toList());
  }

  private Future<MeshState> explained(Service service, Supplier<Future<MeshState>> replacement) {
    return incidents(service)
        .compose(before -> replacement.get().recover(failure -> explain(service, failure, before)));
  }

  private <T> Future<T> explain(Service service, Throwable failure, List<MeshEvent> before) {
    if (!ErrorCode.FAILED.matches(failure)) {
      return Future.failedFuture(failure);
    }
    Future<List<MeshEvent>> news = incidents(service).map(after -> Advice.since(before, after));
    Future<ServiceState> state = query(service.procs().name(), Optional.empty(), Duration.ZERO);
    return Future.all(news, state)
        .map(
            both ->
                Advice.explain(
                    failure.getMessage(), news.result(), state.result().spec().startsFirst()))
        .otherwise(failure.getMessage())
        .compose(message -> Future.failedFuture(ErrorCode.FAILED.because(message)));
  }

  Future<ServiceState> query(String mesh, Optional<String> deployment, Duration patience) {
    ServiceQuery query = new ServiceQuery(mesh, deployment, patience);
    return ask(mesh, Action.GET_SERVICE, query, ServiceState.class, patience);
  }

  // Requests

  /** The first state of the replicas that satisfies {@code done}, or that after {@code limit}. */
  Future<MeshState> await(String name, Predicate<MeshState> done, Duration limit) {
    Promise<MeshState> result = Promise.promise();
    await(name, done, cluster.scheduler().now().plus(limit), result);
    return result.future();
  }

  private void await(
      String name, Predicate<MeshState> done, Duration until, Promise<MeshState> result) {
    state(name)
        .onComplete(
            state -> {
              boolean over =
                  state.succeeded() ? done.test(state.result()) : !isUnanswered(state.cause());
              if (over || cluster.scheduler().now().compareTo(until) >= 0) {
                result.handle(state);
              } else {
                cluster.scheduler().after(POLL, () -> await(name, done, until, result));
              }
            });
  }

  /** Whether a controller did not answer, or has referred to a successor. */
  static boolean isUnanswered(Throwable failure) {
    return EventBusClient.isNobodyThere(failure)
        || EventBusClient.isTimeout(failure)
        || ErrorCode.UNAVAILABLE.matches(failure)
        || ErrorCode.STALE_EPOCH.matches(failure);
  }

  private Future<MeshState> command(
      MeshRecord mesh, Action action, Object request, Optional<Duration> deadline) {
    return ask(mesh.name(), action, request, MeshState.class, deadline.orElse(LONGEST));
  }

  <R> Future<R> ask(String mesh, Action action, Object request, Class<R> reply, Duration deadline) {
    return cluster
        .registry()
        .askController(
            mesh,
            FAILOVER,
            () ->
                cluster
                    .transport()
                    .ask(
                        Addresses.controller(mesh), action, request, reply, deadline.plus(MARGIN)));
  }
}
