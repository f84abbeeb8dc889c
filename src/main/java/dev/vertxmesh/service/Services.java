package dev.vertxmesh.service;

import static dev.vertxmesh.runtime.ControllerClient.MARGIN;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.Incidents;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceControl.ServiceQuery;
import dev.vertxmesh.protocol.ServiceControl.ServiceState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The operations on an existing service. Each is one command to its proc mesh, and completes with
 * the state of its {@linkplain Service#replicas replicas}. If no deadline is given, the service's
 * own timeouts apply. {@link Deployer} creates and updates services.
 */
public record Services(Scheduler scheduler, Transport transport, MeshRegistry registry) {

  /** How long to wait for a controller that enforces the deadline itself. */
  public static final Duration MAX_WAIT = Duration.ofDays(1);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration ACTOR_START_TIMEOUT = Duration.ofMinutes(2);

  /** The services of a clustered Vert.x instance. */
  public static Services of(Vertx vertx) {
    return new Services(Scheduler.of(vertx), new EventBusClient(vertx), Registry.of(vertx));
  }

  /** Finds a service by its name, even if it has recently stopped. */
  public Future<Optional<Service>> find(String name) {
    return registry
        .meshes()
        .get(Set.of(name, ServiceMessages.procMesh(name)))
        .recover(
            failure ->
                Service.of(name, registry.meshes().cached()).isPresent()
                    ? Future.succeededFuture(registry.meshes().cached())
                    : Future.failedFuture(failure))
        .map(meshes -> Service.of(name, meshes));
  }

  /** The state of the replicas, in whichever mesh has them now. */
  public Future<MeshState> state(String name) {
    String unknown = "no service is called '" + name + "'";
    return find(name)
        .map(found -> found.orElseThrow(() -> ErrorCode.NOT_FOUND.because(unknown)))
        .compose(service -> stateOf(service.replicas()));
  }

  /** The state of its proc mesh, which has the versions and their verdicts. */
  Future<MeshState> stateOfProcs(String name) {
    return find(name).compose(service -> stateOf(service.orElseThrow().procs()));
  }

  private Future<MeshState> stateOf(MeshRecord mesh) {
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

  /** The ranks that may still run after a stop: also those on a host that is unreachable. */
  public static Ranks notStopped(MeshState state) {
    return state.unconfirmed().stream()
        .map(MeshState.Unconfirmed::ranks)
        .reduce(state.left(), Ranks::union);
  }

  private Future<MeshState> terminate(
      Service service, Action action, Ranks ranks, String reason, Optional<Duration> deadline) {
    BiFunction<MeshRecord, Ranks, Future<MeshState>> stop =
        (mesh, selected) -> {
          StopMesh request =
              new StopMesh(mesh.name(), selected, reason, deadline.orElse(null), false);
          return command(mesh, action, request, deadline);
        };
    MeshRecord procs = service.procs();
    if (service.actors().isEmpty()) {
      return stop.apply(procs, ranks);
    }
    MeshRecord actors = service.actors().get();

    // After all procs have stopped, stop the actor mesh too, to confirm that it is removed.
    return stop.apply(procs, ranks)
        .compose(
            first ->
                (ranks.isEmpty() || ranks.size() == first.extent().ranks()
                        ? orIfGone(stop.apply(actors, Ranks.none()), first)
                        : await(service.name(), state -> !state.left().intersects(ranks), MARGIN))
                    .map(second -> worse(first, second, ranks)));
  }

  /**
   * Falls back to the state of the procs if the actor mesh is gone. One that is stopped while it
   * starts leaves no controller that could answer.
   */
  private static Future<MeshState> orIfGone(Future<MeshState> actors, MeshState procs) {
    return actors.recover(
        failure -> ErrorCode.NOT_FOUND.matches(failure) ? Future.succeededFuture(procs) : actors);
  }

  /**
   * Returns the state of the procs if any may still be running, and otherwise that of the actors.
   */
  private static MeshState worse(MeshState procs, MeshState actors, Ranks ranks) {
    Ranks left = ranks.isEmpty() ? procs.left() : procs.left().intersect(ranks);
    return left.isEmpty() && procs.unconfirmed().isEmpty() ? actors : procs;
  }

  // Restart

  /**
   * Replaces the JVMs of the given replicas, or of all replicas if no ranks are given. Stopped
   * replicas start again.
   */
  public Future<MeshState> restart(
      Service service, Ranks ranks, String reason, Optional<Duration> deadline) {
    Duration begun = scheduler.now();
    Supplier<Future<MeshState>> replace = () -> restart(service.procs(), ranks, reason, deadline);
    return incidents(service)
        .compose(before -> replace.get().recover(failure -> explain(service, failure, before)))
        .compose(
            procs -> {
              Ranks started = ranks.isEmpty() ? procs.running() : ranks.intersect(procs.running());

              Duration spent = scheduler.now().minus(begun);
              return awaitStarted(
                  service,
                  started,
                  deadline.map(given -> given.minus(spent)).orElse(ACTOR_START_TIMEOUT));
            });
  }

  private Future<MeshState> awaitStarted(Service service, Ranks ranks, Duration limit) {
    MeshRecord procs = service.procs();
    boolean clustered = !procs.isStandalone() && (service.actors().isPresent() || procs.hasEnded());
    Predicate<MeshState> run =
        state ->
            (!clustered || state.kind() == MeshKind.ACTORS) && state.running().containsAll(ranks);
    return await(service.name(), run, limit);
  }

  private Future<MeshState> restart(
      MeshRecord mesh, Ranks ranks, String reason, Optional<Duration> deadline) {
    RestartRanks request = new RestartRanks(mesh.name(), ranks, reason, deadline.orElse(null));
    return command(mesh, Action.RESTART, request, deadline);
  }

  // Rolling update and scaling

  /** Runs a rolling update or a rollback, and completes with the state of the proc mesh. */
  public Future<MeshState> roll(Service service, RollMesh roll) {
    return controllers().roll(service.procs(), service.roll(roll));
  }

  /** Rolls the service that {@code roll} names, or else the mesh of that name. */
  public Future<MeshState> roll(RollMesh roll) {
    ControllerClient controllers = controllers();
    return find(roll.mesh())
        .compose(
            service ->
                service.isPresent()
                    ? roll(service.get(), roll)
                    : controllers
                        .locate(roll.mesh())
                        .compose(mesh -> controllers.roll(mesh, roll)));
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
    return command(service.procs(), Action.SCALE, request, deadline)
        .compose(done -> state(service.name()));
  }

  // Incidents

  /** The recent failures and interrupted stops of replicas, also of those that never served. */
  Future<List<MeshEvent>> incidents(Service service) {
    List<Future<List<MeshEvent>>> pages =
        List.of(incidents(service.name()), incidents(service.procs().name()));
    return Future.all(pages)
        .map(all -> pages.stream().flatMap(page -> page.result().stream()).distinct().toList());
  }

  private Future<List<MeshEvent>> incidents(String mesh) {
    String controller = Addresses.controller(mesh);
    return transport
        .ask(controller, Action.GET_INCIDENTS, new MeshQuery(mesh), Incidents.class, MARGIN)
        .map(Incidents::events)
        .otherwise(List.of());
  }

  private <T> Future<T> explain(Service service, Throwable failure, List<MeshEvent> before) {
    if (!ErrorCode.FAILED.matches(failure)) {
      return Future.failedFuture(failure);
    }
    Future<List<MeshEvent>> newIncidents =
        incidents(service).map(after -> Advice.since(before, after));
    Future<ServiceState> state = query(service.procs().name(), Optional.empty(), Duration.ZERO);
    return Future.all(newIncidents, state)
        .map(
            both ->
                Advice.explain(
                    failure.getMessage(),
                    newIncidents.result(),
                    state.result().spec().startsFirst()))
        .otherwise(failure.getMessage())
        .compose(message -> Future.failedFuture(ErrorCode.FAILED.because(message)));
  }

  Future<ServiceState> query(String mesh, Optional<String> deployment, Duration maxWait) {
    ServiceQuery query = new ServiceQuery(mesh, deployment, maxWait);
    return ask(mesh, Action.GET_SERVICE, query, ServiceState.class, maxWait);
  }

  // Requests

  /**
   * Polls the state of the replicas until it satisfies {@code done}; returns the last one after
   * {@code limit}.
   */
  Future<MeshState> await(String name, Predicate<MeshState> done, Duration limit) {
    Predicate<AsyncResult<MeshState>> isFinal =
        state -> state.succeeded() ? done.test(state.result()) : !isUnanswered(state.cause());
    return poll(() -> state(name), isFinal, limit);
  }

  /**
   * Repeats {@code attempt} until its outcome satisfies {@code isFinal}; returns the last one after
   * {@code limit}.
   */
  <T> Future<T> poll(
      Supplier<Future<T>> attempt, Predicate<AsyncResult<T>> isFinal, Duration limit) {
    return scheduler.poll(attempt, isFinal, limit, () -> scheduler.delay(POLL_INTERVAL));
  }

  /** Whether a controller did not answer, or has referred to a successor. */
  static boolean isUnanswered(Throwable failure) {
    return ReplyFailures.hasNoConsumer(failure)
        || ReplyFailures.isTimeout(failure)
        || ErrorCode.UNAVAILABLE.matches(failure)
        || ErrorCode.STALE_EPOCH.matches(failure);
  }

  private Future<MeshState> command(
      MeshRecord mesh, Action action, Object request, Optional<Duration> deadline) {
    return ask(mesh.name(), action, request, MeshState.class, deadline.orElse(MAX_WAIT));
  }

  <R> Future<R> ask(String mesh, Action action, Object request, Class<R> reply, Duration deadline) {
    Duration timeout = deadline.plus(MARGIN);
    Supplier<Future<R>> send =
        () -> transport.ask(Addresses.controller(mesh), action, request, reply, timeout);
    return controllers().ask(mesh, action, ControllerClient.FAILOVER, send);
  }

  private ControllerClient controllers() {
    return new ControllerClient(scheduler, transport, registry);
  }
}
