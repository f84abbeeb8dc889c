package dev.vertxmesh.runtime;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.NodeLeftException;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.DesiredState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Sends requests to the controller of a mesh, wherever it runs, and repeats them during a failover
 * by the rule of {@link #mayRepeat}. Thread-safe.
 */
public final class ControllerClient {

  /**
   * Added to a deadline, because a controller may answer only at that deadline, and the answer
   * needs time to arrive.
   */
  public static final Duration MARGIN = Duration.ofSeconds(10);

  /** How long a command waits for a controller to fail over. */
  public static final Duration FAILOVER = Duration.ofMinutes(1);

  private static final long PAUSE_MILLIS = 50;
  private static final long MAX_PAUSE_MILLIS = 1_000;
  private static final Duration ROLL_POLL = Duration.ofMillis(500);

  private final Scheduler scheduler;
  private final Transport transport;
  private final MeshRegistry registry;
  private final Function<Duration, Future<Void>> delay;
  private final AtomicInteger paused = new AtomicInteger();

  public ControllerClient(Scheduler scheduler, Transport transport, MeshRegistry registry) {
    this(scheduler, transport, registry, scheduler::delay);
  }

  private ControllerClient(
      Scheduler scheduler,
      Transport transport,
      MeshRegistry registry,
      Function<Duration, Future<Void>> delay) {
    this.scheduler = scheduler;
    this.transport = transport;
    this.registry = registry;
    this.delay = delay;
  }

  /** A client whose requests complete even if the calling verticle is undeployed meanwhile. */
  public static ControllerClient of(Vertx vertx) {
    return new ControllerClient(
        Scheduler.of(vertx),
        new EventBusClient(vertx),
        Registry.of(vertx),
        time -> vertx.timer(time.toMillis()));
  }

  /**
   * Whether a request may be sent again after this failure. That always holds if it has found no
   * controller. Otherwise the action decides, because a controller may also refer a request to its
   * successor after it has begun the work.
   */
  public static boolean mayRepeat(Action action, Throwable failure) {
    return switch (action.repeat()) {
      case NEVER -> ReplyFailures.hasNoConsumer(failure);
      case IF_LOST -> hasMoved(failure) || failure instanceof NodeLeftException;
      case UNTIL_AVAILABLE ->
          hasMoved(failure) || isUnavailable(failure) || ErrorCode.of(failure).isEmpty();
    };
  }

  private static boolean hasMoved(Throwable failure) {
    return ReplyFailures.hasNoConsumer(failure) || ErrorCode.STALE_EPOCH.matches(failure);
  }

  private static boolean isUnavailable(Throwable failure) {
    return ErrorCode.UNAVAILABLE.matches(failure);
  }

  // Requests

  /** The record of the mesh that now has this name. */
  public Future<MeshRecord> locate(String mesh) {
    String ended = "mesh '" + mesh + "' has terminated";
    return registry
        .meshes()
        .get(mesh)
        .map(found -> found.orElseThrow(() -> ErrorCode.NOT_FOUND.because(ended)));
  }

  /** Asks the controller of the mesh that now has this name. */
  public <T> Future<T> ask(
      String mesh, Action action, Duration patience, Supplier<Future<T>> send) {
    return locate(mesh).compose(found -> ask(found, action, patience, send));
  }

  /**
   * Asks the controller of a mesh.
   *
   * @param patience how long attempts are made during a failover
   * @param send makes one attempt
   */
  public <T> Future<T> ask(
      MeshRecord mesh, Action action, Duration patience, Supplier<Future<T>> send) {
    Duration end = scheduler.now().plus(patience);
    return Future.future(result -> deliver(mesh, action, end, send, result));
  }

  private <T> void deliver(
      MeshRecord mesh, Action action, Duration end, Supplier<Future<T>> send, Promise<T> result) {
    boolean failsOver = mesh.takeovers().isPresent();
    boolean vacant = failsOver && !registry.membership().isPresent(mesh.node());
    Future<T> answer =
        vacant
            ? Future.failedFuture(ErrorCode.UNAVAILABLE.because(whyVacant(mesh)))
            : whilePresent(Future.succeededFuture(mesh.node()), mesh.name(), send);
    answer.onComplete(
        result::complete,
        failure -> {
          boolean repeats = vacant || (failsOver && mayRepeat(action, failure));
          if (!repeats || scheduler.now().compareTo(end) >= 0) {
            result.fail(failure);
            return;
          }
          Promise<T> next = failure instanceof NodeLeftException ? after(failure, result) : result;
          pause()
              .compose(due -> successorOf(mesh, failure))
              .map(
                  found -> {
                    deliver(found, action, end, send, next);
                    return found;
                  })
              .onFailure(next::tryFail);
        });
  }

  private Future<MeshRecord> successorOf(MeshRecord mesh, Throwable ifGone) {
    return registry
        .meshes()
        .get(mesh.name())
        .compose(
            listed ->
                listed
                    .filter(other -> other.continues(mesh))
                    .or(() -> Optional.of(mesh).filter(MeshRecord::isAwaited))
                    .map(Future::succeededFuture)
                    .orElseGet(() -> Future.failedFuture(ifGone)));
  }

  /** After a lost attempt, a later refusal must not tell the caller that nothing has changed. */
  private static <T> Promise<T> after(Throwable lost, Promise<T> result) {
    Promise<T> next = Promise.promise();
    next.future()
        .onComplete(
            result::complete,
            failure -> result.fail(hasMoved(failure) || isUnavailable(failure) ? lost : failure));
    return next;
  }

  private static String whyVacant(MeshRecord mesh) {
    return mesh.isAwaited()
        ? "mesh '" + mesh.name() + "' has not started yet: it waits for quorum"
        : "no other host has taken over mesh '" + mesh.name() + "' yet";
  }

  /**
   * Fails with a {@link NodeLeftException} as soon as {@code node} leaves the cluster, instead of
   * waiting for an answer that cannot come.
   *
   * @param node may become known after the request was sent; "" if it is unknown
   * @param mesh what the request is about
   */
  public <T> Future<T> whilePresent(Future<String> node, String mesh, Supplier<Future<T>> send) {
    Promise<T> answer = Promise.promise();
    Registration watch =
        registry
            .membership()
            .watch(
                change ->
                    node.onSuccess(
                        known -> {
                          if (hasLeft(known, change)) {
                            answer.tryFail(new NodeLeftException(mesh));
                          }
                        }));
    Future.succeededFuture()
        .compose(begun -> send.get())
        .onComplete(answer::tryComplete, answer::tryFail);
    return answer.future().onComplete(done -> watch.close());
  }

  /** A merge reports no departures, and an attached node also leaves with its member. */
  private boolean hasLeft(String node, MembershipChange change) {
    return !node.isEmpty()
        && switch (change.kind()) {
          case JOINED -> false;
          case LEFT -> node.equals(change.node()) || Members.memberOf(node).equals(change.node());
          case MERGED -> !registry.membership().isPresent(node);
        };
  }

  // Repetition

  /** Repeats {@code attempt} while its failure is temporary, for at most {@code patience}. */
  public <T> Future<T> repeat(
      Supplier<Future<T>> attempt, Predicate<Throwable> isTemporary, Duration patience) {
    Predicate<AsyncResult<T>> isFinal = done -> done.succeeded() || !isTemporary.test(done.cause());
    return scheduler.poll(attempt, isFinal, patience, this::pause);
  }

  /** The pause before a repetition. It grows with the number of requests that wait. */
  public Future<Void> pause() {
    long millis = Math.min(PAUSE_MILLIS * paused.incrementAndGet(), MAX_PAUSE_MILLIS);
    return delay.apply(Duration.ofMillis(millis)).andThen(due -> paused.decrementAndGet());
  }

  // Spawning

  /**
   * Spawns a resident mesh on any host. The address that all hosts share is only the second choice,
   * because it may still lead to one that has just crashed.
   */
  public Future<MeshState> spawn(SpawnMesh request, Duration timeout) {
    Function<String, Future<MeshState>> ask =
        address -> transport.ask(address, Action.SPAWN_MESH, request, MeshState.class, timeout);
    return registry
        .hosts()
        .list()
        .otherwise(List.of())
        .map(this::anyHost)
        .compose(
            node ->
                whilePresent(
                    Future.succeededFuture(node),
                    request.mesh(),
                    () -> ask.apply(Addresses.spawn(node))))
        // The JVM of an application has that address too, but spawns nothing for others.
        .recover(
            failure ->
                ReplyFailures.hasNoConsumer(failure) || ReplyFailures.isUnknownRequest(failure)
                    ? ask.apply(Addresses.spawn())
                    : Future.failedFuture(failure));
  }

  /** Chooses the node of a host, or this node if the registry has just lost their records. */
  private String anyHost(List<HostRecord> hosts) {
    List<String> nodes =
        HostRecord.withoutApplications(hosts).stream()
            .map(HostRecord::node)
            .filter(registry.membership()::isPresent)
            .toList();
    return nodes.isEmpty()
        ? registry.membership().localNode()
        : nodes.get((int) (Math.abs(scheduler.jitter()) * nodes.size()) % nodes.size());
  }

  // Rolling updates

  /**
   * Runs a rolling update. If the controller fails over, its successor continues the update, so
   * this follows the state. The request is sent again only if the successor does not have it.
   */
  public Future<MeshState> roll(MeshRecord mesh, RollMesh roll) {
    return repeat(() -> rollOnce(mesh, roll), ErrorCode.STALE_EPOCH::matches, FAILOVER);
  }

  /** Fails with {@code STALE_EPOCH} if the request must be sent to the next controller. */
  private Future<MeshState> rollOnce(MeshRecord mesh, RollMesh roll) {
    return state(mesh)
        .map(MeshState::desired)
        .otherwise(Optional.empty())
        .compose(
            before ->
                request(mesh, Action.ROLL, roll, roll.deadline().plus(MARGIN))
                    .recover(
                        failure ->
                            before.isPresent()
                                    && (isUnavailable(failure)
                                        || ErrorCode.STALE_EPOCH.matches(failure))
                                ? follow(mesh, roll, before.get(), failure)
                                : Future.failedFuture(failure)));
  }

  private Future<MeshState> follow(
      MeshRecord mesh, RollMesh roll, DesiredState before, Throwable lost) {
    Predicate<MeshState> isUnchanged =
        state -> state.desired().orElse(before).generation() == before.generation();
    return scheduler
        .poll(
            () -> state(mesh),
            state ->
                state.failed() || isUnchanged.test(state.result()) || !isRolling(state.result()),
            roll.deadline(),
            () -> delay.apply(ROLL_POLL))
        .compose(
            state -> {
              if (!isUnchanged.test(state)) {
                return Future.succeededFuture(requireRolled(state, before));
              }
              return Future.failedFuture(
                  lost instanceof NodeLeftException
                      ? ErrorCode.STALE_EPOCH.because(lost.getMessage())
                      : lost);
            },
            unknown -> Future.failedFuture(lost));
  }

  private static MeshState requireRolled(MeshState state, DesiredState before) {
    if (isRolling(state)
        || (state.roll().isEmpty()
            && state.desired().orElseThrow().version() != before.version())) {
      return state;
    }
    throw ErrorCode.FAILED.because(
        "the update of %s did not complete after a controller failover: `mesh describe %1$s` shows why"
            .formatted(state.mesh()));
  }

  /** Its timeout outlasts the time for which a crashed node stays in the cluster. */
  private Future<MeshState> state(MeshRecord mesh) {
    return request(mesh, Action.GET_STATE, new MeshQuery(mesh.name()), FAILOVER);
  }

  private Future<MeshState> request(
      MeshRecord mesh, Action action, Object request, Duration timeout) {
    String address = Addresses.controller(mesh.name());
    return ask(
        mesh,
        action,
        FAILOVER,
        () -> transport.ask(address, action, request, MeshState.class, timeout));
  }

  private static boolean isRolling(MeshState state) {
    return state.roll().filter(MeshState.Roll::underWay).isPresent();
  }
}
