package dev.vertxmesh.registry;

import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.shareddata.Shareable;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * The cluster's records of its hosts, procs and meshes. Each node has one instance, which is
 * thread-safe and never closed.
 */
public final class Registry implements MeshRegistry, Shareable {

  /** Every call is answered or fails within this time, unless its caller's context is blocked. */
  public static final Duration CALL_DEADLINE = Backend.CALL_DEADLINE;

  /** How long a node that shuts down waits until the cluster has removed its own records. */
  /** While partitions migrate, a write may wait 5 to 6 s for the answer of its backup. */
  private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(8);

  private static final String CLUSTERING_HINT =
      " Start it with -cluster (launchers), with ClusteredVertx.start, or with"
          + " Vertx.builder().withClusterManager(new"
          + " HazelcastClusterManager(config)).buildClustered()."
          + " To run a verticle in this JVM alone, use Mesh.deployVerticle or Mesh.supervise.";

  private final Vertx vertx;
  private final Backend backend;
  private final RecordMap<HostRecord> hosts;
  private final RecordMap<ProcRecord> procs;
  private final RecordMap<MeshRecord> meshes;
  private final RecordMap<ControllerRecord> controllers;
  private final Leases leases;
  private final Membership membership;
  private final LongFunction<Future<Long>> epochs;
  private final Registry local;
  private volatile ControllerStore controllerStore;

  private Registry(Vertx vertx) {
    this.vertx = vertx;
    backend = backendOf(vertx);
    hosts = backend.map(RecordMap.Kind.HOSTS);
    procs = backend.map(RecordMap.Kind.PROCS);
    meshes = backend.map(RecordMap.Kind.MESHES);
    controllers = backend.map(RecordMap.Kind.CONTROLLERS);
    leases = backend.leases();
    epochs = backend::nextEpoch;
    controllerStore = new ControllerStore.InMemory(controllers);
    membership = new Membership(vertx, backend.members());
    local = new Registry(this);
  }

  /** Creates the {@linkplain #local() local part} of a registry. */
  private Registry(Registry whole) {
    vertx = whole.vertx;
    backend = whole.backend;
    hosts = whole.hosts.own();
    procs = whole.procs.own();
    meshes = whole.meshes.own();
    controllers = whole.controllers.own();
    leases = whole.leases;
    epochs = MemoryBackend::nextLocalEpoch;
    controllerStore = new ControllerStore.InMemory(controllers);
    membership = whole.membership;
    local = this;
  }

  private static Backend backendOf(Vertx vertx) {
    if (ClusterManagers.of(vertx) instanceof Membership.Source host) {
      return new AttachedBackend(vertx, host);
    }
    return ClusterManagers.isHazelcast(vertx)
        ? new MemberBackend(vertx, hazelcast(vertx))
        : new MemoryBackend(vertx);
  }

  /** The registry of this node's cluster; without Hazelcast, of this node alone. */
  public static Registry of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, Registry>getLocalMap(Registry.class.getName())
        .computeIfAbsent("", absent -> new Registry(vertx));
  }

  /**
   * As {@link #of}, for a part that needs other JVMs.
   *
   * @throws IllegalStateException when the Vertx is not clustered by Hazelcast; the message says
   *     what to do
   */
  public static Registry ofCluster(Vertx vertx) {
    Registry registry = of(vertx);
    if (!registry.isShared()) {
      throw noCluster(vertx);
    }
    return registry;
  }

  /** Whether other JVMs can share this registry. */
  public boolean isShared() {
    return backend.isShared();
  }

  /**
   * The part of the registry for what runs in this JVM alone, under names that no other JVM uses.
   * Its records and epochs never wait for the cluster, which gets copies in the background.
   */
  public Registry local() {
    return local;
  }

  /** Waits briefly until the cluster has the earlier changes of the local part. Never fails. */
  public Future<Void> flush() {
    Registry whole = of(vertx);
    return Contexts.<Void>future(
            vertx.getOrCreateContext(),
            done -> whole.meshes.copied().compose(copied -> whole.procs.copied()).onComplete(done))
        .timeout(FLUSH_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .otherwiseEmpty();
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
    if (!ClusterManagers.isHazelcast(vertx)) {
      throw noCluster(vertx);
    }
    return (HazelcastClusterManager) ClusterManagers.of(vertx);
  }

  private static IllegalStateException noCluster(Vertx vertx) {
    ClusterManager manager = ClusterManagers.of(vertx);
    return new IllegalStateException(
        manager == null
            ? "This Vertx is not clustered." + CLUSTERING_HINT
            : "This Vertx is clustered by "
                + manager.getClass().getName()
                + "; a mesh across JVMs needs Hazelcast (vertx-hazelcast)."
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
    return backend.isRunning();
  }

  /**
   * Runs {@code first} when this member is shut down, by its JVM or by the application, and keeps
   * it in the cluster until that returns.
   */
  public void postponeShutdown(Runnable first) {
    backend.postponeShutdown(first);
  }

  /** Registers a running proc; fails if a newer proc has its id. */
  public Future<Void> registerProc(ProcRecord proc) {
    String taken = "the proc id '" + proc.id() + "' is taken by a newer proc";
    return procs
        .put(proc)
        .compose(written -> written ? Future.succeededFuture() : Future.failedFuture(taken));
  }

  @Override
  public Future<Set<String>> nodes() {
    return backend
        .attachedNodes()
        .map(
            attached -> {
              Set<String> nodes = new HashSet<>(membership.nodes());
              attached.stream().filter(membership::isPresent).forEach(nodes::add);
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
    return epochs.apply(Instant.now().toEpochMilli());
  }

  /** Makes all later epochs exceed a stored one, even if the clock was set back since. */
  public Future<?> reserveEpoch(long used) {
    if (used < Instant.now().toEpochMilli()) {
      return Future.succeededFuture();
    }
    return epochs.apply(used);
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
    if (call.map().equals(Backend.EPOCHS)) {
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
}
