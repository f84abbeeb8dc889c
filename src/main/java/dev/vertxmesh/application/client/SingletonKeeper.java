package dev.vertxmesh.application.client;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.subscription.Subscription;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Creates a singleton again after all hosts have restarted under a running application, unless it
 * was stopped or may still be running. The application's handle then refers to the new mesh.
 */
public final class SingletonKeeper {

  private static final Logger LOG = StderrLogging.logger(SingletonKeeper.class);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  private final String proc;
  private final Supplier<Future<MeshClientState>> spawnOrFind;
  private final MeshClient client;
  private final MeshClientState handle;
  private final Membership membership;
  private final Context context;
  private final Runnable closer;
  private final List<Future<Subscription>> subscriptions = new ArrayList<>();
  private Optional<Registration> watch = Optional.empty();
  private Future<?> checking = Future.succeededFuture();
  private long retryTimer = Scheduler.NO_TIMER;

  /** The hosts that knew the singleton. While one of them runs, the cluster has not lost it. */
  private List<String> knownHosts;

  /** The last record of the singleton, unless the last host has stopped it. */
  private Optional<MeshRecord> lastSeen;

  private SingletonKeeper(
      MeshClientState handle, String proc, Supplier<Future<MeshClientState>> spawnOrFind) {
    this.proc = proc;
    this.spawnOrFind = spawnOrFind;
    this.client = handle.client();
    this.handle = handle;
    this.membership = client.registry().membership();
    this.context = Contexts.detached(client.vertx());
    this.closer = () -> context.runOnContext(turn -> close());
    this.knownHosts = membership.dataNodes();
    this.lastSeen = Optional.of(handle.record());
  }

  /**
   * Starts a keeper if one is needed. Only a lite member, which holds no cluster data, can outlive
   * the registry.
   */
  public static Future<?> keep(
      MeshClientState handle, String proc, Supplier<Future<MeshClientState>> spawnOrFind) {
    MeshClient client = handle.client();
    if (!client.registry().membership().isLite()) {
      return Future.succeededFuture();
    }
    SingletonKeeper keeper = new SingletonKeeper(handle, proc, spawnOrFind);
    Future<?> started = Contexts.on(keeper.context, keeper::start);
    Optional.ofNullable(client.singletons().put(handle.name(), keeper.closer))
        .ifPresent(Runnable::run);
    return started.otherwiseEmpty();
  }

  private Future<?> start() {
    watch = Optional.of(membership.watch(this::onMembership));
    return subscribe();
  }

  private Future<?> subscribe() {
    unsubscribe();
    Duration watchdog = client.settings().get(MeshSettings.SUPERVISION_WATCHDOG_TIMEOUT);
    for (String mesh : List.of(handle.name(), proc)) {
      subscriptions.add(client.hub().subscribe(mesh, Ranks.none(), watchdog, this::onEvent));
    }
    return Future.join(subscriptions);
  }

  private void onEvent(MeshEvent event) {
    if (event.kind() != Kind.STOPPED || !event.isMeshWide()) {
      return;
    }
    if (event.cause().message().equals(StopMesh.NODE_SHUTDOWN)) {
      lastSeen = Optional.empty();
    } else {
      close();
    }
  }

  private void onMembership(MembershipChange change) {
    if (change.kind() != MembershipChange.Kind.LEFT || change.data()) {
      check();
    }
  }

  private void check() {
    checking =
        checking.transform(
            previous ->
                watch.isEmpty() || !membership.hasData()
                    ? Future.succeededFuture()
                    : client
                        .call(() -> client.registry().meshes().get(handle.name()))
                        .compose(this::onListing)
                        .onFailure(this::retry));
  }

  private Future<Void> onListing(Optional<MeshRecord> listing) {
    if (listing.filter(MeshRecord::isRunning).isPresent()) {
      return follow(listing.get());
    }
    if (!Collections.disjoint(knownHosts, membership.dataNodes())) {
      return Future.succeededFuture();
    }
    return isForeign().compose(foreign -> foreign ? warnOfForeignCluster() : createAgain());
  }

  /**
   * Whether the current hosts belong to a different cluster than the singleton. Hosts that start
   * without their state directories form a new cluster, while the old one may still run.
   */
  private Future<Boolean> isForeign() {
    Optional<MeshRecord> mesh = lastSeen.filter(record -> record.clusterId().isPresent());
    if (mesh.isEmpty()) {
      return Future.succeededFuture(false);
    }
    return client
        .registry()
        .hosts()
        .list()
        .map(HostRecord::withoutApplications)
        .compose(hosts -> Future.all(hosts.stream().map(this::describe).toList()))
        .compose(
            answers -> {
              List<HostState> hosts =
                  answers.<HostState>list().stream().filter(HostState::majority).toList();
              return hosts.isEmpty()
                  ? Future.failedFuture("no host has quorum")
                  : Future.succeededFuture(
                      hosts.stream().map(HostState::clusterIds).anyMatch(mesh.get()::isForeignTo));
            });
  }

  private Future<HostState> describe(HostRecord host) {
    return new EventBusClient(client.vertx())
        .ask(host.address(), Action.DESCRIBE_HOST, new JsonObject(), HostState.class, RETRY_DELAY);
  }

  private Future<Void> warnOfForeignCluster() {
    LOG.warn(
        "singleton {} is not created again: the hosts have formed a new cluster, and the"
            + " old one may be unreachable but still running. If it is down, restart this application",
        handle.name());
    return Future.succeededFuture();
  }

  private Future<Void> createAgain() {
    LOG.warn("singleton {} was lost with all hosts, and is created again", handle.name());
    return client.call(spawnOrFind).compose(spawned -> follow(spawned.record()));
  }

  private Future<Void> follow(MeshRecord running) {
    knownHosts = membership.dataNodes();
    if (handle.hasSameEpoch(running)) {
      lastSeen = lastSeen.map(earlier -> running);
      return Future.succeededFuture();
    }
    lastSeen = Optional.of(running);
    handle.applyRecord(running);
    return watch.isEmpty() ? Future.succeededFuture() : subscribe().mapEmpty();
  }

  private void retry(Throwable failure) {
    LOG.warn("singleton {} is not restored yet: {}", handle.name(), failure.getMessage());
    client.vertx().cancelTimer(retryTimer);
    retryTimer = client.vertx().setTimer(RETRY_DELAY.toMillis(), fired -> check());
  }

  private void close() {
    client.singletons().remove(handle.name(), closer);
    client.vertx().cancelTimer(retryTimer);
    watch.ifPresent(Registration::close);
    watch = Optional.empty();
    unsubscribe();
  }

  private void unsubscribe() {
    subscriptions.forEach(subscribed -> subscribed.onSuccess(Subscription::cancel));
    subscriptions.clear();
  }
}
