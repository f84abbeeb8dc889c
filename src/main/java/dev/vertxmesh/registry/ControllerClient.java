package dev.vertxmesh.registry;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.DesiredState;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Sends requests to the controller of a mesh, wherever it runs. */
public final class ControllerClient {

  /**
   * Added to each timeout, because a controller may answer only at the request's deadline, and the
   * answer needs time to arrive.
   */
  private static final Duration MARGIN = Duration.ofSeconds(10);

  private static final Duration FAILOVER = Duration.ofMinutes(1);
  private static final long POLL_MS = 500;

  private final Vertx vertx;
  private final EventBusClient client;

  public ControllerClient(Vertx vertx) {
    this.vertx = vertx;
    this.client = new EventBusClient(vertx);
  }

  /** Sends a request that the controller answers with the mesh's state. */
  public Future<MeshState> ask(String mesh, Action action, Object request, Duration deadline) {
    Duration timeout = deadline.plus(MARGIN);
    Supplier<Future<MeshState>> send =
        () -> client.ask(Addresses.controller(mesh), action, request, MeshState.class, timeout);
    return Registry.of(vertx).askController(mesh, FAILOVER, send);
  }

  /**
   * Spawns a resident mesh on any host. The address that all hosts share is only the second choice,
   * because it may still lead to one that has just crashed.
   */
  public Future<MeshState> spawn(SpawnMesh request, Duration timeout) {
    Registry registry = Registry.of(vertx);
    return registry
        .hosts()
        .list()
        .otherwise(List.of())
        .compose(hosts -> spawnOn(anyHost(hosts, registry.membership()), request, timeout));
  }

  /** Chooses the node of a host, or this node if the registry has just lost their records. */
  private static String anyHost(List<HostRecord> hosts, Membership membership) {
    List<String> nodes =
        HostRecord.withoutApplications(hosts).stream()
            .map(HostRecord::node)
            .filter(membership::isPresent)
            .toList();
    return nodes.isEmpty()
        ? membership.localNode()
        : nodes.get(ThreadLocalRandom.current().nextInt(nodes.size()));
  }

  private Future<MeshState> spawnOn(String node, SpawnMesh request, Duration timeout) {
    Registry registry = Registry.of(vertx);
    Function<String, Future<MeshState>> ask =
        address -> client.ask(address, Action.SPAWN_MESH, request, MeshState.class, timeout);
    return registry
        .whilePresent(node, request.mesh(), ask.apply(Addresses.spawn(node)))
        // The JVM of an application has that address too, but spawns nothing for others.
        .recover(
            failure ->
                ReplyFailures.hasNoConsumer(failure) || ReplyFailures.isUnknownRequest(failure)
                    ? ask.apply(Addresses.spawn())
                    : Future.failedFuture(failure));
  }

  public Future<MeshState> state(String mesh) {
    return ask(mesh, Action.GET_STATE, new MeshQuery(mesh), Duration.ZERO);
  }

  /** Returns the first state that satisfies {@code done}, or the state after {@code limit}. */
  public Future<MeshState> await(String mesh, Predicate<MeshState> done, Duration limit) {
    long begun = System.nanoTime();
    return state(mesh)
        .compose(
            state ->
                done.test(state) || limit.isNegative()
                    ? Future.succeededFuture(state)
                    : vertx
                        .timer(POLL_MS)
                        .compose(
                            due -> await(mesh, done, limit.minusNanos(System.nanoTime() - begun))));
  }

  /**
   * Runs a rolling update. If the controller fails over, its successor continues the update, so
   * this follows the state instead of sending the request again.
   */
  public Future<MeshState> roll(RollMesh roll) {
    return state(roll.mesh())
        .map(MeshState::desired)
        .otherwise(Optional.empty())
        .compose(
            before ->
                ask(roll.mesh(), Action.ROLL, roll, roll.deadline())
                    .recover(
                        failure ->
                            before.isPresent() && ErrorCode.UNAVAILABLE.matches(failure)
                                ? follow(roll, before.get(), failure)
                                : Future.failedFuture(failure)));
  }

  private Future<MeshState> follow(RollMesh roll, DesiredState before, Throwable lost) {
    return await(roll.mesh(), state -> !isRolling(state), roll.deadline())
        .compose(
            state -> {
              DesiredState after = state.desired().orElse(before);
              if (after.generation() == before.generation()) {
                return Future.failedFuture(lost);
              }
              if (isRolling(state)
                  || (state.roll().isEmpty() && after.version() != before.version())) {
                return Future.succeededFuture(state);
              }
              throw ErrorCode.FAILED.because(
                  "the update of %s did not complete after a controller failover: `mesh describe %1$s` shows why"
                      .formatted(roll.mesh()));
            });
  }

  private static boolean isRolling(MeshState state) {
    return state.roll().filter(MeshState.Roll::underWay).isPresent();
  }
}
