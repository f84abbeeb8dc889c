package dev.vertxmesh;

import dev.vertxmesh.application.client.messaging.Outbox;
import dev.vertxmesh.controller.MeshSpawnService;
import dev.vertxmesh.controller.SpawnedMesh;
import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.NodeLeftException;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.subscription.SubscriptionHub;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;

/**
 * The client that all handles on a node share. A call fails as soon as its target node leaves the
 * cluster or no host is left, instead of waiting for a reply that cannot come.
 */
final class MeshClient {

  private static final Logger LOG = StderrLogging.logger(MeshClient.class);

  /** The timeout of a resident spawn. It is long, because hosts may have to start many JVMs. */
  private static final Duration RESIDENT_SPAWN_TIMEOUT = Duration.ofMinutes(2);

  private final Vertx vertx;
  private final Settings settings;
  private final Registry registry;
  private final EventBusClient eventBus;
  private final Spawner spawner;

  /** The meshes with handles: handles of one mesh share one subscription. */
  private final Map<String, WeakReference<MeshClientState>> meshes = new ConcurrentHashMap<>();

  private final Map<String, Runnable> singletons = new ConcurrentHashMap<>();

  private final NamedMesh.Names names;
  private final AtomicBoolean watchesRegistry = new AtomicBoolean();

  /** Looked up at their first use, because deploying a verticle needs none of them. */
  private volatile NodeParts parts;

  private record NodeParts(
      SubscriptionHub hub,
      Outbox outbox,
      ControllerClient controllers,
      MeshLookUp lookUp,
      TypedProxy.Origin proxyOrigin) {}

  /** Spawns a mesh with a controller in this JVM; {@code owner} gets its failures. */
  interface Spawner {
    Future<MeshRecord> spawn(SpawnMesh request, Handler<MeshEvent> owner);
  }

  /**
   * A request to an agent or a controller.
   *
   * @param what the prefix of the error message
   */
  record Request<T>(String what, Action action, Object message, Class<T> reply, Duration timeout) {}

  MeshClient(Vertx vertx, Settings settings) {
    this(
        vertx,
        settings,
        (request, owner) ->
            MeshSpawnService.spawn(vertx, request, settings, Optional.of(owner))
                .map(SpawnedMesh::record));
  }

  /** Creates a client that uses {@code spawner} for the meshes that this JVM controls. */
  MeshClient(Vertx vertx, Settings settings, Spawner spawner) {
    this.vertx = vertx;
    this.settings = settings;
    this.registry = Registry.of(vertx);
    this.eventBus = new EventBusClient(vertx);
    this.spawner = spawner;
    this.names = new NamedMesh.Names(this);
    if (registry.isShared()) {
      // These watch the cluster from now on.
      parts();
      OrphanCleaner.of(vertx, settings);
    }
  }

  private NodeParts parts() {
    if (parts == null) {
      Outbox outbox = Outbox.of(vertx);
      TypedProxy.Origin origin =
          new TypedProxy.Origin(outbox, ActorMesh.options(settings.get(MeshSettings.ASK_TIMEOUT)));
      parts =
          new NodeParts(
              SubscriptionHub.of(vertx),
              outbox,
              ControllerClient.of(vertx),
              new MeshLookUp(this, registry, new MeshListing(registry)),
              origin);
    }
    return parts;
  }

  Vertx vertx() {
    return vertx;
  }

  Settings settings() {
    return settings;
  }

  Registry registry() {
    return registry;
  }

  Outbox outbox() {
    return parts().outbox();
  }

  /** What the proxies without options of their own share. */
  TypedProxy.Origin proxyOrigin() {
    return parts().proxyOrigin();
  }

  NamedMesh.Names names() {
    return names;
  }

  /** Completes once earlier messages for {@code mesh}, and the meshes on it, have been sent. */
  Future<?> flushed(String mesh) {
    return Future.join(
        meshes.values().stream()
            .map(WeakReference::get)
            .filter(
                open ->
                    open != null && (open.name().equals(mesh) || open.record().on().equals(mesh)))
            .map(MeshClientState::flushed)
            .toList());
  }

  /** What stops each keeper of a singleton on this node, by the name of the singleton. */
  Map<String, Runnable> singletons() {
    return singletons;
  }

  ControllerClient controllers() {
    return parts().controllers();
  }

  MeshLookUp lookUp() {
    return parts().lookUp();
  }

  SubscriptionHub hub() {
    return parts().hub();
  }

  /** Does {@code work} on the caller's context, and completes there. */
  <T> Future<T> call(Supplier<Future<T>> work) {
    Promise<T> promise = Contexts.promise(vertx);
    Context caller = vertx.getOrCreateContext();
    try {
      Registration watch =
          registry
              .membership()
              .watch(
                  change -> {
                    if (change.clusterLost()) {
                      promise.tryFail(clusterLost());
                    }
                  });
      promise.future().onComplete(done -> watch.close());
      if (!registry.membership().hasData()) {
        throw clusterLost();
      }
      Future<Void> usable = hub().usable();
      (usable.isComplete() ? work.get() : usable.compose(found -> Contexts.<T>on(caller, work)))
          .onComplete(promise::tryComplete, promise::tryFail);
    } catch (RuntimeException refused) {
      promise.tryFail(refused);
    }
    return promise.future();
  }

  /** As {@link #call}, for work that needs other JVMs. Without a cluster it fails at once. */
  <T> Future<T> callCluster(Supplier<Future<T>> work) {
    return call(
        () -> {
          try {
            Registry.ofCluster(vertx);
          } catch (IllegalStateException alone) {
            throw new MeshException(alone.getMessage(), alone);
          }
          return work.get();
        });
  }

  private static MeshException clusterLost() {
    return new MeshException(
        FailureKind.UNREACHABLE,
        "no host is left in the cluster; start one, then respawn the meshes that depended on it");
  }

  /**
   * Asks an agent or a controller.
   *
   * @param node the receiver's node, or "" if unknown. The request is sent without waiting for this
   *     future
   */
  <T> Future<T> ask(String address, Future<String> node, Request<T> request) {
    return controllers()
        .whilePresent(node, address, () -> send(address, request))
        .recover(failure -> Future.failedFuture(failed(request.what(), failure)));
  }

  private <T> Future<T> send(String address, Request<T> request) {
    return eventBus.ask(
        address, request.action(), request.message(), request.reply(), request.timeout());
  }

  /** Asks the controller of a mesh, and retries during a failover. */
  <T> Future<T> askController(MeshRecord mesh, Request<T> request) {
    String address = Addresses.controller(mesh.name());
    return controllers()
        .ask(mesh, request.action(), request.timeout(), () -> send(address, request))
        .recover(failure -> Future.failedFuture(failed(request.what(), failure)));
  }

  /** Runs a rolling update of a mesh, or of the service to which it belongs. */
  Future<MeshState> roll(MeshRecord mesh, RollMesh roll) {
    return (mesh.isService() ? services().roll(roll) : controllers().roll(mesh, roll))
        .recover(
            failure -> Future.failedFuture(failed("mesh '" + mesh.name() + "', roll", failure)));
  }

  private MeshException failed(String what, Throwable cause) {
    if (cause instanceof NodeLeftException) {
      return registry.membership().hasData()
          ? new MeshException(FailureKind.UNREACHABLE, what + ": its node left the cluster")
          : clusterLost();
    }
    return new MeshException(what + ": " + ReplyFailures.describe(cause), cause);
  }

  /** Asks the agent of a host, as {@link #ask}. */
  <T> Future<T> askHost(String host, Request<T> request) {
    Future<String> node =
        registry.hosts().get(host).map(found -> found.map(HostRecord::node).orElse(""));
    return ask(Addresses.host(host), node, request);
  }

  /** Builds the request for {@code spec}. A test node without hosts may adapt it. */
  SpawnMesh request(MeshSpec<?> spec, Optional<MeshHandle<?>> base) {
    base.ifPresent(below -> below.extent().concat(spec.extent));
    Optional<Region> slice = base.filter(MeshHandle::isSlice).map(MeshHandle::region);
    LocalMap<String, UnaryOperator<SpawnMesh>> adapters =
        vertx.sharedData().getLocalMap(SpawnMesh.class.getName());
    return Objects.requireNonNullElse(adapters.get(""), UnaryOperator.<SpawnMesh>identity())
        .apply(spec.request(base.map(MeshHandle::name), slice));
  }

  /** Spawns the mesh of {@code spec}, on {@code base} if present. */
  Future<MeshClientState> spawn(MeshSpec<?> spec, Optional<MeshHandle<?>> base) {
    SpawnMesh request = request(spec, base);
    Handler<MeshEvent> owner = owner(spec.onFailure);
    Future<MeshRecord> spawned =
        spec.resident ? spawnResident(request) : spawner.spawn(request, owner);
    return spawned
        .map(this::open)
        .recover(cause -> Future.failedFuture(notSpawned(spec.name, cause)));
  }

  /** Passes an owner's events to {@code onFailure} on the caller's context, or else logs them. */
  Handler<MeshEvent> owner(Optional<Handler<MeshEvent>> onFailure) {
    Context caller = vertx.getOrCreateContext();
    Handler<MeshEvent> handler = onFailure.orElse(this::logFailure);
    return event -> {
      if (!event.isComingBack() && !event.isBack()) {
        caller.runOnContext(turn -> handler.handle(event));
      }
    };
  }

  private void logFailure(MeshEvent event) {
    LineLimiter.of(vertx).log("owner of " + event.mesh(), LOG.atWarn(), event::toString);
  }

  /** Spawns a resident mesh, or returns the existing one. */
  Future<MeshClientState> spawnOrFind(MeshSpec<?> spec, Optional<MeshHandle<?>> base) {
    // Another application may be spawning it just now.
    return controllers()
        .repeat(
            () -> spawnOrAdopt(spec.resident(), base),
            MeshClient::isConflict,
            RESIDENT_SPAWN_TIMEOUT);
  }

  private Future<MeshClientState> spawnOrAdopt(MeshSpec<?> spec, Optional<MeshHandle<?>> base) {
    SpawnMesh request = request(spec, base);
    return Future.all(registry.meshes().get(spec.name), registry.controllers().get(spec.name))
        .compose(
            found -> {
              Optional<MeshRecord> mesh = found.resultAt(0);
              Optional<ControllerRecord> running = found.resultAt(1);
              if (mesh.filter(other -> other.failsOver() && !other.hasEnded()).isPresent()) {
                throw new MeshException(
                    "the mesh name '%s' is taken by verticles that an application offers: choose another name"
                        .formatted(spec.name));
              }
              return mesh.filter(MeshRecord::isRunning).isPresent() && running.isPresent()
                  ? adopt(spec, mesh.get(), new SpecDifference(request, running.get().order()))
                  : spawn(spec, base);
            });
  }

  private static boolean isConflict(Throwable failure) {
    return failure.getCause() instanceof RequestRejectedException refused
        && refused.refusal() == ErrorCode.CONFLICT;
  }

  private Future<MeshClientState> adopt(
      MeshSpec<?> spec, MeshRecord mesh, SpecDifference difference) {
    if (difference.keys().isEmpty()) {
      return Future.succeededFuture(open(mesh));
    }
    if (!spec.updateExisting || !difference.isRollable()) {
      throw difference.conflict();
    }
    MeshClientState state = open(mesh);
    return state
        .handle()
        .roll(difference.roll())
        .recover(MeshClient::yieldToOtherUpdate)
        .map(state);
  }

  /**
   * Treats a conflict with another update as success, so that application instances that start
   * together do not keep superseding each other's updates.
   */
  private static Future<MeshState> yieldToOtherUpdate(Throwable failure) {
    if (!isConflict(failure)) {
      return Future.failedFuture(failure);
    }
    LOG.warn("another update takes precedence: {}", failure.getMessage());
    return Future.succeededFuture();
  }

  private Future<MeshRecord> spawnResident(SpawnMesh request) {
    return controllers()
        .spawn(request, RESIDENT_SPAWN_TIMEOUT)
        .compose(spawned -> registry.meshes().get(request.mesh()))
        .map(found -> found.orElseThrow(() -> new MeshException("it terminated immediately")));
  }

  static MeshException notSpawned(String mesh, Throwable cause) {
    if (cause instanceof RequestRejectedException rejected && !rejected.failures().isEmpty()) {
      return new MeshException(cause.getMessage(), cause);
    }
    String reason = cause.getMessage();
    if (ReplyFailures.hasNoConsumer(cause)) {
      reason = "no host of the cluster accepts spawn requests; start one";
    } else if (ReplyFailures.isTimeout(cause)) {
      reason =
          "no answer within %s s; it may still start".formatted(RESIDENT_SPAWN_TIMEOUT.toSeconds());
    }
    return new MeshException("mesh '" + mesh + "' was not spawned: " + reason, cause);
  }

  /** Returns the state that all handles of the mesh share, and creates it if necessary. */
  MeshClientState open(MeshRecord record) {
    meshes.values().removeIf(unused -> unused.refersTo(null));
    if (record.failsOver() && !watchesRegistry.getAndSet(true)) {
      Contexts.eventBus(vertx)
          .runOnContext(turn -> registry.meshes().watch(this::onWritten, removed -> {}));
    }
    meshes.values().removeIf(unused -> unused.refersTo(null));
    MeshClientState fresh = new MeshClientState(this, record);
    MeshClientState[] shared = {fresh};
    meshes.compute(
        record.name(),
        (name, known) -> {
          MeshClientState present = known == null ? null : known.get();
          if (present == null || !present.applyIfSameMesh(record)) {
            return new WeakReference<>(fresh);
          }

          shared[0] = present;
          return known;
        });
    return shared[0];
  }

  /** The state of the mesh that has this name, as far as this node knows; null if none is open. */
  MeshClientState opened(String name) {
    WeakReference<MeshClientState> known = meshes.get(name);
    MeshClientState state = known == null ? null : known.get();
    return state == null || state.isSuperseded() ? null : state;
  }

  /** Keeps the handles of an offered mesh current, whichever JVM spawns, resizes or moves it. */
  private void onWritten(MeshRecord record) {
    if (record.failsOver()) {
      Optional.ofNullable(meshes.get(record.name()))
          .map(WeakReference::get)
          // A late event of a withdrawn mesh must not terminate the handle of the next one.
          .filter(open -> record.isRunning() || !open.record().isAwaited())
          .ifPresent(open -> open.applyIfSameMesh(record));
    }
  }

  /**
   * Drops a terminated mesh from the cache, unless it may be offered again. Its handles keep their
   * state.
   */
  void forget(MeshClientState mesh) {
    if (!mesh.record().failsOver()) {
      meshes.computeIfPresent(mesh.name(), (name, known) -> known.refersTo(mesh) ? null : known);
    }
  }

  /** The number of cached meshes. */
  int openMeshes() {
    meshes.values().removeIf(unused -> unused.refersTo(null));
    return meshes.size();
  }

  Services services() {
    return Services.of(vertx());
  }
}
