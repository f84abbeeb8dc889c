package dev.vertxmesh.runtime;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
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
  private final Map<Spawn, OrphanCheck> checks = new HashMap<>();
  private Future<?> listening = Future.failedFuture("not started");
  private Future<?> listing = Future.failedFuture("not started");

  private record Spawn(String mesh, long epoch) {}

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
    new PeriodicTask(scheduler, () -> interval, (due, now) -> sweep()).start();
    sweep();
  }

  /**
   * Completes once {@code holder} has been cleaned up, or has proved to be no orphan. Callable from
   * any context.
   */
  public Future<Void> awaitVerdict(MeshRecord holder) {
    Executor caller = scheduler.currentExecutor();
    Promise<Void> verdict = Promise.promise();
    context.execute(
        () ->
            suspect(holder).await().onComplete(done -> caller.execute(() -> verdict.handle(done))));
    return verdict.future();
  }

  /** Cleans up a mesh whose node a host has seen leave, without waiting for its lease. */
  public Future<Void> removeDeparted(MeshRecord mesh) {
    return check(mesh).cleanUpDeparted();
  }

  private void onExpired(LeaseRecord expired) {
    registry
        .meshes()
        .get(expired.mesh())
        .onSuccess(
            found ->
                found
                    .filter(mesh -> mesh.epoch() == expired.epoch() && mesh.takeovers().isEmpty())
                    .ifPresent(mesh -> suspect(mesh).remember(expired)))
        .onFailure(failure -> LOG.debug("cannot look up mesh {}", expired.mesh(), failure));
  }

  private void onMembership(MembershipChange change) {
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
    meshes.stream()
        .filter(mesh -> mesh.takeovers().isEmpty())
        .filter(mesh -> !members.contains(Members.memberOf(mesh.node())))
        .forEach(this::suspect);
  }

  private OrphanCheck suspect(MeshRecord mesh) {
    Spawn key = new Spawn(mesh.name(), mesh.epoch());
    OrphanCheck check = checks.get(key);
    if (check == null) {
      check = check(mesh);
      checks.put(key, check);
      check.start().onComplete(done -> checks.remove(key));
    }
    return check;
  }

  private OrphanCheck check(MeshRecord mesh) {
    return new OrphanCheck(scheduler, transport, registry, settings, mesh);
  }
}
