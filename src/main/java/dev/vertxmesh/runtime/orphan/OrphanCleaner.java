package dev.vertxmesh.runtime.orphan;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Leases;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the owned meshes that may have lost their controller, and starts an {@link OrphanCheck} for
 * each. A mesh is suspected when its entry in {@code mesh.leases} expires. Because it may have no
 * entry, it is also suspected when its node has left, or when a spawn needs its name. Every node
 * that uses the library runs one cleaner, whether or not it is a host.
 */
public final class OrphanCleaner implements Shareable {

  private static final Logger LOG = LoggerFactory.getLogger(OrphanCleaner.class);

  private final Executor context;
  private final Scheduler scheduler;
  private final Transport transport;
  private final MeshRegistry registry;
  private final Settings settings;
  private final Map<Spawn, OrphanCheck> checks = new ConcurrentHashMap<>();

  /** The owned meshes by name. The registry can lose a record and its keepalive with the owner. */
  private final Map<String, Owned> owned = new TreeMap<>();

  private Future<?> listening = Future.failedFuture("not started");
  private Future<?> listing = Future.failedFuture("not started");

  private record Spawn(String mesh, long epoch) {
    Spawn(MeshRecord mesh) {
      this(mesh.name(), mesh.epoch());
    }
  }

  private record Owned(MeshRecord mesh, Optional<LeaseRecord> entry) {}

  /** Creates a cleaner that does all its work on {@code context}. */
  public OrphanCleaner(
      Executor context,
      Scheduler scheduler,
      Transport transport,
      MeshRegistry registry,
      Settings settings) {
    this.context = context;
    this.scheduler = scheduler;
    this.transport = transport;
    this.registry = registry;
    this.settings = settings;
  }

  /**
   * Returns the cleaner of this node. The first call starts it, and it runs until Vert.x closes.
   */
  public static OrphanCleaner of(Vertx vertx, Settings settings) {
    Registry registry = Registry.of(vertx);
    return vertx
        .sharedData()
        .<String, OrphanCleaner>getLocalMap(OrphanCleaner.class.getName())
        .computeIfAbsent(
            "",
            absent -> {
              Context context = Contexts.eventBus(vertx);
              // The Vertx that an actor passes would stop the cleaner together with that actor.
              Vertx node = context.owner();
              Executor executor = task -> context.runOnContext(turn -> task.run());
              return new OrphanCleaner(
                      executor, Scheduler.of(node), new EventBusClient(node), registry, settings)
                  .start();
            });
  }

  /** Begins to watch the cluster. A proc that is attached to a host leaves that to its host. */
  public OrphanCleaner start() {
    if (!Members.isAttached(registry.membership().localNode())) {
      context.execute(this::watch);
    }
    return this;
  }

  private void watch() {
    Duration interval = settings.get(MeshSettings.REGISTRY_RECONCILE_INTERVAL);
    registry.membership().watch(this::onMembership);
    registry.meshes().watch(this::onWritten, this::onRemoved);
    new PeriodicTask(scheduler, () -> interval, (due, now) -> sweep()).start();
    sweep();
  }

  /**
   * Completes once {@code holder} has been cleaned up, has proved to be no orphan, or has lost its
   * owner's node. In the last case it returns the record that a spawn may replace. Like all methods
   * that follow, callable from any context.
   */
  public Future<Optional<MeshRecord>> awaitVerdict(MeshRecord holder) {
    return call(() -> suspect(holder).await());
  }

  /**
   * Handles a mesh whose node a host has seen leave. It stays listed if its ranks may still run.
   */
  public Future<Void> onDeparted(MeshRecord mesh) {
    if (!Orphans.canOutliveOwner(mesh)) {
      return check(mesh).cleanUpDeparted();
    }
    context.execute(() -> suspect(mesh).onHostSawDeparture());
    return Future.succeededFuture();
  }

  /** The instances that the orphans of this name may have left running. */
  public Future<List<Remnant>> remnants(String mesh) {
    if (checks.keySet().stream().noneMatch(spawn -> spawn.mesh().equals(mesh))) {
      return Future.succeededFuture(List.of());
    }
    return call(
        () ->
            Future.succeededFuture(
                checks.entrySet().stream()
                    .filter(one -> one.getKey().mesh().equals(mesh))
                    .flatMap(one -> one.getValue().remnants().stream())
                    .toList()));
  }

  /** The time until the ranks of an orphan have stopped; empty if that is not known. */
  public Optional<Duration> timeLeft(MeshRecord orphan) {
    return Optional.ofNullable(checks.get(new Spawn(orphan))).flatMap(OrphanCheck::timeLeft);
  }

  /** Applies {@code action} to the orphan of this name, or else fails with {@code failure}. */
  public <T> Future<T> ifOrphan(
      String mesh, Throwable failure, Function<MeshRecord, Future<T>> action) {
    return registry
        .meshes()
        .get(mesh)
        .map(found -> found.filter(one -> Orphans.isOrphan(one, registry.membership())))
        .otherwise(Optional.empty())
        .compose(orphan -> orphan.map(action).orElseGet(() -> Future.failedFuture(failure)));
  }

  /** The states of an orphan's ranks, according to their procs. */
  public Future<MeshState> describe(MeshRecord orphan) {
    return call(() -> suspect(orphan).describe());
  }

  /** Stops an orphan, and returns its state once its ranks have stopped, or at the deadline. */
  public Future<MeshState> stop(MeshRecord orphan, StopMesh request, boolean kill) {
    return call(() -> suspect(orphan).stop(request, kill));
  }

  private <T> Future<T> call(Supplier<Future<T>> task) {
    return Scheduler.call(context, scheduler.currentExecutor(), task);
  }

  private void onExpired(LeaseRecord expired) {
    registry
        .meshes()
        .get(expired.mesh())
        .onSuccess(
            found ->
                found
                    .filter(mesh -> mesh.epoch() == expired.epoch() && mesh.takeovers().isEmpty())
                    .ifPresent(mesh -> suspect(mesh).remember(Optional.of(expired))))
        .onFailure(failure -> LOG.debug("cannot look up mesh {}", expired.mesh(), failure));
  }

  private void onWritten(MeshRecord mesh) {
    if (Orphans.isMarked(mesh)) {
      suspect(mesh);
    } else if (!Orphans.canOutliveOwner(mesh)) {
      owned.remove(mesh.name());
    } else if (known(mesh).filter(before -> before.mesh().equals(mesh)).isEmpty()) {
      owned.put(mesh.name(), new Owned(mesh, known(mesh).flatMap(Owned::entry)));
      if (mesh.isRunning()) {
        registry.leases().of(mesh).onSuccess(found -> found.ifPresent(entry -> keep(mesh, entry)));
      }
    }
  }

  private void keep(MeshRecord mesh, Leases.Entry entry) {
    known(mesh)
        .ifPresent(
            now -> owned.put(mesh.name(), new Owned(now.mesh(), Optional.of(entry.record()))));
  }

  private void onRemoved(MeshRecord mesh) {
    known(mesh).ifPresent(any -> owned.remove(mesh.name()));
    Optional.ofNullable(checks.get(new Spawn(mesh))).ifPresent(OrphanCheck::onRemoved);
  }

  private Optional<Owned> known(MeshRecord mesh) {
    return Optional.ofNullable(owned.get(mesh.name()))
        .filter(one -> one.mesh().epoch() == mesh.epoch());
  }

  private void onMembership(MembershipChange change) {
    checks.values().forEach(check -> check.onMembership(change));
    if (change.kind() == MembershipChange.Kind.MERGED) {
      list();
    } else if (change.kind() == MembershipChange.Kind.LEFT && !Members.isAttached(change.node())) {
      sweep();
    }
  }

  /**
   * Looks for meshes whose node has left. After one successful listing this needs no request,
   * because the registry keeps its cache up to date.
   */
  private void sweep() {
    if (listening.failed()) {
      listening = registry.leases().onExpiry(this::onExpired);
    }
    if (listing.failed()) {
      list();
    } else {
      suspectDeparted(registry.meshes().cached());
    }
  }

  private void list() {
    listing =
        registry
            .meshes()
            .list()
            .onSuccess(this::suspectDeparted)
            .onFailure(failure -> LOG.debug("cannot look for orphans", failure));
  }

  private void suspectDeparted(List<MeshRecord> meshes) {
    Set<String> members;
    try {
      members = Set.copyOf(registry.membership().nodes());
    } catch (IllegalStateException left) {
      LOG.debug("this node has left the cluster", left);
      return;
    }
    Predicate<MeshRecord> hasLeft = mesh -> !members.contains(Members.memberOf(mesh.node()));
    Set<String> listed = new HashSet<>();
    for (MeshRecord mesh : meshes) {
      listed.add(mesh.name());
      if (mesh.takeovers().isEmpty() && hasLeft.test(mesh)) {
        suspect(mesh);
      } else {
        onWritten(mesh);
      }
    }
    for (Owned one : List.copyOf(owned.values())) {
      if (hasLeft.test(one.mesh())) {
        suspect(one.mesh());
      }
      if (hasLeft.test(one.mesh()) || !listed.contains(one.mesh().name())) {
        owned.remove(one.mesh().name());
      }
    }
  }

  private OrphanCheck suspect(MeshRecord mesh) {
    Spawn key = new Spawn(mesh);
    OrphanCheck check = checks.get(key);
    if (check == null) {
      check = check(mesh);
      known(mesh).map(Owned::entry).ifPresent(check::remember);
      checks.put(key, check);
      check.start().onComplete(done -> checks.remove(key));
    }
    return check;
  }

  private OrphanCheck check(MeshRecord mesh) {
    return new OrphanCheck(scheduler, transport, registry, settings, mesh);
  }
}
