package dev.vertxmesh.registry;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastInstanceNotActiveException;
import com.hazelcast.map.IMap;
import com.hazelcast.partition.NoDataMemberInClusterException;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.HazelcastMembers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonArray;
import io.vertx.core.shareddata.Shareable;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The cluster's records of its hosts, procs and meshes. Each node has one instance, which is
 * thread-safe and never closed.
 */
public final class Registry implements MeshRegistry, Shareable {

  /**
   * Every call is answered or fails within this time, unless its caller's context is blocked. An
   * unresponsive member is removed sooner, so the calls that it blocked still complete.
   */
  public static final Duration CALL_DEADLINE = Duration.ofSeconds(30);

  /** Extra time for an attached node, so that it still receives a late reply from its host. */
  private static final Duration ANSWER_GRACE = Duration.ofSeconds(2);

  /** How often to check whether another host has taken over a controller. */
  private static final Duration TAKEOVER_POLL_INTERVAL = Duration.ofMillis(50);

  private static final String EPOCHS = "mesh.epochs";
  private static final String EPOCH_KEY = "epoch";
  private static final String CLUSTERING_HINT =
      " Start it with -cluster (launchers), with ClusteredVertx.start, or with"
          + " Vertx.builder().withClusterManager(new"
          + " HazelcastClusterManager(config)).buildClustered().";

  private final Vertx vertx;
  private final Optional<HazelcastInstance> instance;
  private final RecordMap<HostRecord> hosts;
  private final RecordMap<ProcRecord> procs;
  private final RecordMap<MeshRecord> meshes;
  private final RecordMap<ControllerRecord> controllers;
  private final Leases leases;
  private final Membership membership;
  private volatile ControllerStore controllerStore;

  /** A failed registry call. The message names the operation, its target and the cause. */
  public static final class RegistryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    RegistryException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  private Registry(Vertx vertx) {
    this.vertx = vertx;
    Optional<Membership.Source> host = host(vertx);
    instance = host.isPresent() ? Optional.empty() : Optional.of(hazelcast(vertx));
    hosts = new RecordMap<>(RecordMap.Kind.HOSTS, instance, this);
    procs = new RecordMap<>(RecordMap.Kind.PROCS, instance, this);
    meshes = new RecordMap<>(RecordMap.Kind.MESHES, instance, this);
    controllers = new RecordMap<>(RecordMap.Kind.CONTROLLERS, instance, this);
    leases =
        instance.isPresent() ? new LeaseMap(instance.get(), this) : new LeaseMap.ThroughHost(this);
    controllerStore = new ControllerStore.InMemory(controllers);
    Membership.Source source =
        host.orElseGet(() -> new Membership.HazelcastMember(vertx, manager(vertx), instance.get()));
    membership = new Membership(vertx, source);
    if (source instanceof Membership.HazelcastMember member) {
      member.refreshConsumersAfterMerges();
    }
  }

  /** An attached node's view of its host; empty for a member of the cluster. */
  private static Optional<Membership.Source> host(Vertx vertx) {
    return ClusterManagers.of(vertx) instanceof Membership.Source host
        ? Optional.of(host)
        : Optional.empty();
  }

  /**
   * The registry of this node's cluster.
   *
   * @throws IllegalStateException when the Vertx is not clustered by Hazelcast; the message says
   *     what to do
   */
  public static Registry of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, Registry>getLocalMap(Registry.class.getName())
        .computeIfAbsent("", absent -> new Registry(vertx));
  }

  /**
   * The Hazelcast instance under a clustered Vertx.
   *
   * @throws IllegalStateException when the Vertx is not clustered, is clustered by something else,
   *     or has not joined
   */
  public static HazelcastInstance hazelcast(Vertx vertx) {
    HazelcastInstance instance = manager(vertx).getHazelcastInstance();
    if (instance == null) {
      throw new IllegalStateException(
          "This Vertx has not joined its cluster yet: wait for the Future of buildClustered().");
    }
    return instance;
  }

  public static HazelcastClusterManager manager(Vertx vertx) {
    ClusterManager manager = ClusterManagers.of(vertx);
    if (manager instanceof HazelcastClusterManager hazelcast) {
      return hazelcast;
    }
    throw new IllegalStateException(
        manager == null
            ? "This Vertx is not clustered." + CLUSTERING_HINT
            : "This Vertx is clustered by "
                + manager.getClass().getName()
                + "; a mesh needs Hazelcast (vertx-hazelcast)."
                + CLUSTERING_HINT);
  }

  /**
   * Hosts by name. A name must be claimed first; {@code put} only updates this node's own entries.
   */
  @Override
  public RecordMap<HostRecord> hosts() {
    return hosts;
  }

  @Override
  public RecordMap<ProcRecord> procs() {
    return procs;
  }

  /**
   * Meshes by name. A name must be claimed first; a {@code put} with a later epoch takes it over.
   */
  @Override
  public RecordMap<MeshRecord> meshes() {
    return meshes;
  }

  /** The state that hosts need to take over controllers, by mesh. A proc cannot read it. */
  @Override
  public ControllerStore controllers() {
    return controllerStore;
  }

  /** Installs the replicated store of a host. */
  public void useControllerStore(ControllerStore store) {
    controllerStore = store;
  }

  /** The map underneath {@link #controllers()}. */
  public RecordMap<ControllerRecord> controllerMap() {
    return controllers;
  }

  @Override
  public Leases leases() {
    return leases;
  }

  @Override
  public Membership membership() {
    return membership;
  }

  /** Whether this node's Hazelcast member runs. Once it has shut down, it never restarts. */
  public boolean isMemberRunning() {
    return instance.map(member -> member.getLifecycleService().isRunning()).orElse(true);
  }

  /**
   * Keeps this member in the cluster during the shutdown of its JVM, until {@code first} returns.
   */
  public void postponeShutdown(Runnable first) {
    HazelcastMembers.postponeShutdownHook(instance.orElseThrow(), first);
  }

  /** Registers a running proc; fails if a newer proc has its id. */
  public Future<Void> registerProc(ProcRecord proc) {
    String taken = "the proc id '" + proc.id() + "' is taken by a newer proc";
    return procs
        .put(proc)
        .compose(written -> written ? Future.succeededFuture() : Future.failedFuture(taken));
  }

  /**
   * Sends a request to the controller of a mesh. During a failover, the request is retried once
   * another host has taken over.
   *
   * @param isGone whether a failure of {@code ask} means that the controller is gone; a refusal
   *     because of a handover always does
   */
  public <T> Future<T> askController(
      MeshRecord mesh,
      Duration timeout,
      Predicate<Throwable> isGone,
      Function<MeshRecord, Future<T>> ask) {
    long begun = System.nanoTime();
    boolean lost = mesh.takeovers().isPresent() && !membership.isPresent(mesh.node());
    Future<T> answer =
        lost
            ? Future.failedFuture(
                ErrorCode.UNAVAILABLE.because(
                    mesh.isAwaited()
                        ? "mesh '" + mesh.name() + "' has not started yet: it waits for quorum"
                        : "no other host has taken over mesh '" + mesh.name() + "' yet"))
            : ask.apply(mesh);
    return answer.recover(
        failure -> {
          Duration left =
              timeout.minusNanos(System.nanoTime() - begun).minus(TAKEOVER_POLL_INTERVAL);
          if (left.isNegative()
              || mesh.takeovers().isEmpty()
              || !(lost || isGone.test(failure) || isHandoverRefusal(failure))) {
            return Future.failedFuture(failure);
          }
          return vertx
              .timer(TAKEOVER_POLL_INTERVAL.toMillis())
              .compose(later -> meshes.get(mesh.name()))
              .compose(
                  found ->
                      found
                          .filter(other -> other.continues(mesh))
                          .or(() -> Optional.of(mesh).filter(MeshRecord::isAwaited))
                          .map(next -> askController(next, left, isGone, ask))
                          .orElseGet(() -> Future.failedFuture(failure)));
        });
  }

  /**
   * Sends a request to the controller of the mesh that now has this name. Fails at once if the
   * controller's node leaves meanwhile, because the request may have been carried out.
   */
  @Override
  public <T> Future<T> askController(String mesh, Duration timeout, Supplier<Future<T>> ask) {
    String ended = "mesh '" + mesh + "' has terminated";
    Function<MeshRecord, Future<T>> askNode = now -> whilePresent(now.node(), mesh, ask.get());
    return meshes
        .get(mesh)
        .map(found -> found.orElseThrow(() -> ErrorCode.NOT_FOUND.because(ended)))
        .compose(known -> askController(known, timeout, ReplyFailures::hasNoConsumer, askNode));
  }

  /** Fails as soon as {@code node}, which controls {@code mesh}, leaves the cluster. */
  <T> Future<T> whilePresent(String node, String mesh, Future<T> answer) {
    Promise<T> promise = Promise.promise();
    Membership.Registration watch =
        membership.watch(
            change -> {
              if (!membership.isPresent(node)) {
                promise.tryFail(
                    ErrorCode.UNAVAILABLE.because(
                        "the node that controls mesh '%s' has just left the cluster"
                            .formatted(mesh)));
              }
            });
    answer.onComplete(promise::tryComplete, promise::tryFail);
    return promise.future().onComplete(done -> watch.close());
  }

  private static boolean isHandoverRefusal(Throwable failure) {
    return ErrorCode.of(failure)
        .or(() -> ErrorCode.of(failure.getCause()))
        .filter(ErrorCode.STALE_EPOCH::equals)
        .isPresent();
  }

  @Override
  public Future<Set<String>> nodes() {
    return blocking(
        "list nodes",
        () -> {
          Set<String> nodes = new HashSet<>(membership.nodes());
          instance.orElseThrow().<String, Object>getMap(Membership.PLACES).keySet().stream()
              .filter(Members::isAttached)
              .filter(membership::isPresent)
              .forEach(nodes::add);
          return nodes;
        });
  }

  /**
   * An epoch above all earlier ones in the whole cluster: the greater of the current time in
   * milliseconds and the last epoch plus one. During a partition each side allocates epochs
   * independently.
   */
  @Override
  public Future<Long> nextEpoch() {
    String operation = "next epoch";
    return instance.isPresent()
        ? blocking(operation, () -> raiseEpoch(Instant.now().toEpochMilli(), 1))
        : askHost(operation, new RecordMap.Call(EPOCHS, RecordMap.Verb.CLAIM, List.of(), List.of()))
            .map(answer -> Long.parseLong(answer.get(0)));
  }

  /** Makes all later epochs exceed a stored one, even if the clock was set back since. */
  public Future<?> reserveEpoch(long used) {
    if (used < Instant.now().toEpochMilli()) {
      return Future.succeededFuture();
    }
    return blocking("reserve an epoch", () -> raiseEpoch(used, 0));
  }

  Context context() {
    return vertx.getOrCreateContext();
  }

  /** Raises the last epoch by {@code step}, and to {@code least} if that is more. Blocks. */
  private long raiseEpoch(long least, long step) {
    IMap<String, Object> epochs = instance.orElseThrow().getMap(EPOCHS);
    return (Long)
        epochs.compute(
            EPOCH_KEY,
            (key, last) -> last instanceof Long epoch ? Math.max(least, epoch + step) : least);
  }

  /** Delegates an operation to this node's host, and returns the records in their stored form. */
  Future<List<String>> askHost(String operation, RecordMap.Call call) {
    String host = Members.memberOf(membership.localNode());
    DeliveryOptions options =
        new DeliveryOptions().setSendTimeout(CALL_DEADLINE.plus(ANSWER_GRACE).toMillis());
    return InternalMessages.bus(vertx)
        .<JsonArray>request(Addresses.registry(host), Json.toBuffer(call), options)
        .map(answer -> answer.body().stream().map(Object::toString).toList())
        .recover(
            cause ->
                Future.failedFuture(
                    cause instanceof ReplyException refused
                            && refused.failureType() == ReplyFailure.RECIPIENT_FAILURE
                        ? new RegistryException(refused.getMessage(), refused)
                        : registryFailure(operation, cause)));
  }

  /** Answers the call of a proc that is attached to this member. */
  public void serve(Message<Object> message) {
    Future.succeededFuture(message.body())
        .map(body -> Json.readLenient(RecordMap.Call.class, body))
        .compose(this::serve)
        .onSuccess(texts -> InternalMessages.reply(message, new JsonArray(texts)))
        .onFailure(
            failure ->
                InternalMessages.fail(
                    message, ErrorCode.UNAVAILABLE.code(), String.valueOf(failure.getMessage())));
  }

  private Future<List<String>> serve(RecordMap.Call call) {
    if (call.map().equals(EPOCHS)) {
      return nextEpoch().map(epoch -> List.of(epoch.toString()));
    }
    if (call.map().equals(LeaseMap.NAME)) {
      return LeaseMap.serve(leases, call);
    }
    if (call.changes() && !call.map().equals(meshes.name())) {
      return Future.failedFuture("a proc may change the meshes in the registry, and nothing else");
    }
    for (RecordMap<?> map : List.of(hosts, procs, meshes)) {
      if (map.name().equals(call.map())) {
        return map.serve(call);
      }
    }
    return Future.failedFuture("the registry has no map '" + call.map() + "'");
  }

  /** Runs a blocking call on a worker thread, concurrently with others. */
  <T> Future<T> blocking(String operation, Callable<T> call) {
    return blocking(operation, call, done -> {});
  }

  /**
   * Runs a blocking call that can be undone.
   *
   * @param undo reverts a call that succeeds after its caller has received a failure
   */
  <T> Future<T> blocking(String operation, Callable<T> call, Consumer<T> undo) {
    return bounded(operation, vertx.executeBlocking(call, false), CALL_DEADLINE, undo);
  }

  static <T> Future<T> bounded(String operation, Future<T> call, Duration limit, Consumer<T> undo) {
    return call.timeout(limit.toMillis(), TimeUnit.MILLISECONDS)
        .recover(
            cause -> {
              call.onSuccess(undo::accept);
              return Future.failedFuture(registryFailure(operation, cause));
            });
  }

  private static RegistryException registryFailure(String operation, Throwable cause) {
    String reason = String.valueOf(cause.getMessage());
    if (cause instanceof NoDataMemberInClusterException) {
      reason = "no host is left in the cluster. Start one, then restart whatever depended on it.";
    } else if (cause instanceof HazelcastInstanceNotActiveException) {
      reason = "this node has left the cluster.";
    } else if (cause instanceof TimeoutException) {
      reason = "no answer within " + CALL_DEADLINE.toSeconds() + " s. Are the hosts reachable?";
    }
    return new RegistryException("Registry: " + operation + " failed: " + reason, cause);
  }
}
