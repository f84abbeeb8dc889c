package dev.vertxmesh.application.client;

import dev.vertxmesh.application.client.SpawnClient.Spawner;
import dev.vertxmesh.application.client.messaging.Outbox;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ErrorCode.NodeLeftException;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.service.Services;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.subscription.SubscriptionHub;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The client that all handles on a node share. A call fails as soon as its target node leaves the
 * cluster or no host is left, instead of waiting for a reply that cannot come.
 */
public final class MeshClient {

  private final Vertx vertx;
  private final Settings settings;
  private final Registry registry;
  private final EventBusClient eventBus;
  private final Failures failures;
  private final Optional<Spawner> spawner;

  /** The meshes with handles: handles of one mesh share one subscription. */
  private final Map<String, WeakReference<MeshClientState>> meshes = new ConcurrentHashMap<>();

  private final Map<String, Runnable> singletons = new ConcurrentHashMap<>();

  private final Map<Class<?>, Object> attachments = new ConcurrentHashMap<>();
  private final AtomicBoolean watchesRegistry = new AtomicBoolean();

  /** Looked up at their first use, because deploying a verticle needs none of them. */
  private volatile NodeParts parts;

  private record NodeParts(
      SubscriptionHub hub, Outbox outbox, ControllerClient controllers, MeshLookUp lookUp) {}

  /**
   * A request to an agent or a controller.
   *
   * @param what the prefix of the error message
   */
  public record Request<T>(
      String what, Action action, Object message, Class<T> reply, Duration timeout) {}

  public MeshClient(Vertx vertx, Settings settings, Failures failures) {
    this(vertx, settings, failures, Optional.empty());
  }

  /** If {@code spawner} is present, it spawns the meshes that this JVM controls. */
  public MeshClient(Vertx vertx, Settings settings, Failures failures, Optional<Spawner> spawner) {
    this.vertx = vertx;
    this.settings = settings;
    this.registry = Registry.of(vertx);
    this.eventBus = new EventBusClient(vertx);
    this.spawner = spawner;
    this.failures = failures;
    if (registry.isShared()) {
      // These watch the cluster from now on.
      parts();
      OrphanCleaner.of(vertx, settings);
    }
  }

  private NodeParts parts() {
    if (parts == null) {
      MeshLookUp lookUp = new MeshLookUp(this, registry, new MeshListing(registry));
      parts =
          new NodeParts(
              SubscriptionHub.of(vertx), Outbox.of(vertx), ControllerClient.of(vertx), lookUp);
    }
    return parts;
  }

  public Vertx vertx() {
    return vertx;
  }

  public Settings settings() {
    return settings;
  }

  public Registry registry() {
    return registry;
  }

  public Outbox outbox() {
    return parts().outbox();
  }

  public Failures failures() {
    return failures;
  }

  public SpawnClient spawns() {
    return new SpawnClient(this, spawner);
  }

  /** The only instance of {@code type} that the users of this client share. */
  public <T> T shared(Class<T> type, Function<MeshClient, T> create) {
    Object known = attachments.get(type);
    return type.cast(
        known != null ? known : attachments.computeIfAbsent(type, absent -> create.apply(this)));
  }

  /** Completes once earlier messages for {@code mesh}, and the meshes on it, have been sent. */
  public Future<?> flushed(String mesh) {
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

  public MeshLookUp lookUp() {
    return parts().lookUp();
  }

  public SubscriptionHub hub() {
    return parts().hub();
  }

  /** Does {@code work} on the caller's context, and completes there. */
  public <T> Future<T> call(Supplier<Future<T>> work) {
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
  public <T> Future<T> callCluster(Supplier<Future<T>> work) {
    return call(
        () -> {
          try {
            Registry.ofCluster(vertx);
          } catch (IllegalStateException alone) {
            throw failures.of(alone.getMessage(), alone);
          }
          return work.get();
        });
  }

  private RuntimeException clusterLost() {
    return failures.of(
        FailureKind.UNREACHABLE,
        "no host is left in the cluster; start one, then respawn the meshes that depended on it");
  }

  /**
   * Asks an agent or a controller.
   *
   * @param node the receiver's node, or "" if unknown. The request is sent without waiting for this
   *     future
   */
  public <T> Future<T> ask(String address, Future<String> node, Request<T> request) {
    return controllers()
        .whilePresent(node, address, () -> send(address, request))
        .recover(failure -> Future.failedFuture(failed(request.what(), failure)));
  }

  private <T> Future<T> send(String address, Request<T> request) {
    return eventBus.ask(
        address, request.action(), request.message(), request.reply(), request.timeout());
  }

  /** Asks the controller of a mesh, and retries during a failover. */
  public <T> Future<T> askController(MeshRecord mesh, Request<T> request) {
    String address = Addresses.controller(mesh.name());
    return controllers()
        .ask(mesh, request.action(), request.timeout(), () -> send(address, request))
        .recover(failure -> Future.failedFuture(failed(request.what(), failure)));
  }

  /** Runs a rolling update of a mesh, or of the service to which it belongs. */
  public Future<MeshState> roll(MeshRecord mesh, RollMesh roll) {
    return (mesh.isService() ? services().roll(roll) : controllers().roll(mesh, roll))
        .recover(
            failure -> Future.failedFuture(failed("mesh '" + mesh.name() + "', roll", failure)));
  }

  private RuntimeException failed(String what, Throwable cause) {
    if (cause instanceof NodeLeftException) {
      return registry.membership().hasData()
          ? failures.of(FailureKind.UNREACHABLE, what + ": its node left the cluster")
          : clusterLost();
    }
    return failures.of(what + ": " + ReplyFailures.describe(cause), cause);
  }

  /** Asks the agent of a host, as {@link #ask}. */
  public <T> Future<T> askHost(String host, Request<T> request) {
    Future<String> node =
        registry.hosts().get(host).map(found -> found.map(HostRecord::node).orElse(""));
    return ask(Addresses.host(host), node, request);
  }

  /** Returns the state that all handles of the mesh share, and creates it if necessary. */
  public MeshClientState open(MeshRecord record) {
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
  public MeshClientState opened(String name) {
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
  public void forget(MeshClientState mesh) {
    if (!mesh.record().failsOver()) {
      meshes.computeIfPresent(mesh.name(), (name, known) -> known.refersTo(mesh) ? null : known);
    }
  }

  /** The number of cached meshes. */
  public int openMeshes() {
    meshes.values().removeIf(unused -> unused.refersTo(null));
    return meshes.size();
  }

  public Services services() {
    return Services.of(vertx());
  }
}
