package dev.vertxmesh.subscription;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.Receipt;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.LocalHub;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Receives the events of all meshes on a node, at one clustered address for all handlers. */
public final class SubscriptionHub implements Shareable {

  private static final Logger LOG = LoggerFactory.getLogger(SubscriptionHub.class);

  /** How often to check whether hosts that have returned are reachable again. */
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(20);

  private static final int MAX_PROBES = 250;
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

  private static final LocalHealth.Limits HEALTH_LIMITS =
      new LocalHealth.Limits(Duration.ofSeconds(1), Duration.ofSeconds(5));

  private final Vertx vertx;
  private final Context context;
  private final ClusterView cluster;
  private final ActionConsumer consumer;
  private final LocalHealthMonitor health;
  private final Map<String, MeshSubscription> meshes = new HashMap<>();
  private Optional<Future<Void>> opening = Optional.empty();
  private int clusterLosses;
  private volatile Promise<Void> usable = Promise.promise();

  SubscriptionHub(Vertx vertx, ClusterView cluster) {
    this.vertx = vertx;
    this.context = Contexts.eventBus(vertx);
    this.cluster = cluster;
    this.consumer =
        ActionConsumer.at(vertx, Addresses.hub(cluster.node()))
            .on(Action.NOTICE, Notice.class, this::onNotice);
    this.health =
        new LocalHealthMonitor(
            Scheduler.of(vertx, Ticker.system()),
            "subscriptions",
            HEALTH_LIMITS,
            (change, reason) -> {});
    health.mute();
    usable.complete();
    LocalHub.install(vertx, notice -> Contexts.dispatch(context, () -> onNotice(notice)));
    context.runOnContext(
        begin -> {
          health.start();
          cluster.watch(this::onMembershipChange);
        });
  }

  /** The hub of this node. */
  public static SubscriptionHub of(Vertx vertx) {
    LocalMap<String, SubscriptionHub> hubs =
        vertx.sharedData().getLocalMap(SubscriptionHub.class.getName());
    return hubs.computeIfAbsent(
        "", absent -> new SubscriptionHub(vertx, ClusterView.of(Registry.of(vertx))));
  }

  /**
   * Completes once this node can use the cluster. After losing all hosts, it must reach one again.
   */
  public Future<Void> usable() {
    return usable.future();
  }

  /**
   * Calls {@code handler} for each event, in order, on the current context, beginning with past
   * terminations. A thousand handlers cost the controller as much as one.
   *
   * <p>The subscription closes when the mesh terminates or the controller is lost (the handler gets
   * an event for either), or when the subscribing verticle is undeployed. The handler's exceptions
   * go to the exception handler of its context.
   *
   * @param ranks numbered as in the whole mesh; empty for all. Mesh-wide events are always
   *     delivered
   * @param watchdogTimeout how long the controller may be unreachable; at least 1 ms. The shortest
   *     one on this node applies; a timeout shorter than a poll reports busy controllers as lost
   * @param handler receives each event, narrowed to the subscribed ranks
   * @return completed once the controller counts the handler; failed with a {@link
   *     dev.vertxmesh.protocol.ErrorCode.RequestRejectedException} if there is no such mesh, or
   *     with a timeout after 30 s
   */
  public Future<Subscription> subscribe(
      String mesh, Ranks ranks, Duration watchdogTimeout, Handler<MeshEvent> handler) {
    return begin(
        new Subscription(
            mesh, ranks, watchdogTimeout, vertx.getOrCreateContext(), handler, this::remove));
  }

  /**
   * As {@link #subscribe} to all ranks, for a sender, which must see an event before any other
   * handler: {@code handler} is called on the context of the hub, and must not block it. It may
   * miss the events that {@linkplain Receipt#concernsRoutes change no route}.
   */
  public Future<Subscription> follow(
      String mesh, Duration watchdogTimeout, Handler<MeshEvent> handler) {
    return begin(
        new Subscription(mesh, Ranks.none(), watchdogTimeout, context, handler, this::remove)
            .first());
  }

  private Future<Subscription> begin(Subscription subscription) {
    // A controller on this node notifies the hub directly, and so does not need its address.
    boolean local =
        InternalMessages.isSupervisedHere(vertx, Addresses.controller(subscription.mesh()));
    context.runOnContext(
        go ->
            (local ? Future.succeededFuture() : open())
                .onSuccess(opened -> add(subscription))
                .onFailure(subscription::refuse));
    return subscription.subscribed();
  }

  private void add(Subscription subscription) {
    if (subscription.isActive()) {
      meshes
          .computeIfAbsent(
              subscription.mesh(),
              mesh -> new MeshSubscription(vertx, mesh, cluster, () -> meshes.remove(mesh)))
          .add(subscription);
    } else {
      subscription.refuse(new IllegalStateException("cancelled before it was subscribed"));
    }
  }

  private Future<Void> remove(Subscription subscription) {
    return Contexts.on(
        context,
        () -> {
          MeshSubscription mesh = meshes.get(subscription.mesh());
          return mesh == null ? Future.succeededFuture() : mesh.remove(subscription);
        });
  }

  /** Opens the address once; after a failure the next subscription tries again. */
  private Future<Void> open() {
    if (opening.filter(one -> !one.failed()).isEmpty()) {
      opening = Optional.of(consumer.open());
    }
    return opening.get();
  }

  /**
   * Passes a notice to the subscription of its mesh. The reply is sent when this returns; handlers
   * are called later.
   */
  private Future<?> onNotice(Notice notice) {
    MeshSubscription mesh = meshes.get(notice.mesh());
    if (mesh == null) {
      return MeshSubscription.unsubscribe(
          new EventBusClient(vertx), notice.mesh(), consumer.address());
    }
    if (notice.isFinal() && usable.future().isComplete() && cluster.isLost()) {
      // A controller on this node may notice the loss first, and terminate its mesh.
      mesh.onClusterLost();
    }
    mesh.onNotice(notice);
    return Future.succeededFuture(mesh.receipt());
  }

  private void onMembershipChange(MembershipChange change) {
    if (change.clusterLost() && cluster.isLite()) {
      onClusterLost();
    }
    if (change.kind() == MembershipChange.Kind.LEFT) {
      onNodeLeft(change.node());
    } else if (change.kind() == MembershipChange.Kind.MERGED) {
      health.merged();
    }
    if (change.addressesForgotten()) {
      onReturn();
    }
  }

  /**
   * Notifies the subscriptions that a node has left. After a freeze of this node the others appear
   * to leave, so a node then counts only if it stays absent.
   */
  private void onNodeLeft(String node) {
    boolean isReportedByHost = Members.isAttached(node) && cluster.isPresent(node);
    if (isReportedByHost || health.maySeeDepartures()) {
      all().forEach(mesh -> mesh.onNodeLeft(node));
    } else {
      vertx.setTimer(
          HEALTH_LIMITS.hold().toMillis(),
          later -> {
            if (!cluster.isPresent(node)) {
              onNodeLeft(node);
            }
          });
    }
  }

  private void onClusterLost() {
    LOG.warn(
        "node {}: no host is left in the cluster; subscribed meshes: {}",
        cluster.node(),
        meshes.keySet());
    clusterLosses++;
    if (usable.future().isComplete()) {
      usable = Promise.promise();
    }
    all().forEach(MeshSubscription::onClusterLost);
  }

  /**
   * Called when hosts return: the cluster may have lost this node's address, and this node theirs.
   */
  private void onReturn() {
    Promise<Void> awaited = usable;
    int before = clusterLosses;
    Future<Void> found =
        awaited.future().isComplete()
            ? Future.succeededFuture()
            : cluster
                .addresses()
                .compose(this::lookUpAgain)
                .onFailure(failure -> LOG.warn("cannot look up the addresses of hosts", failure));
    found.onComplete(
        looked -> {
          if (opening.isPresent()) {
            opening = Optional.of(consumer.reopen());
            opening.get().onComplete(reopened -> all().forEach(MeshSubscription::subscribe));
          }
          if (clusterLosses == before) {
            awaited.tryComplete();
          }
        });
  }

  /**
   * Invalidates the event bus's cached consumers of {@code addresses}, by registering and
   * unregistering a local consumer.
   */
  private Future<Void> lookUpAgain(Set<String> addresses) {
    List<String> hosts =
        addresses.stream().filter(address -> address.startsWith(Addresses.host(""))).toList();
    return Future.join(addresses.stream().map(this::lookUpAgain).toList())
        .transform(done -> awaitAnswer(hosts, MAX_PROBES));
  }

  /**
   * Retries until a host replies, because the event bus sees a changed address only after a delay.
   */
  private Future<Void> awaitAnswer(List<String> hosts, int probesLeft) {
    if (hosts.isEmpty()) {
      return Future.succeededFuture();
    }
    EventBusClient client = new EventBusClient(vertx);
    return Future.any(
            hosts.stream()
                .map(
                    host ->
                        client.send(host, Action.DESCRIBE_HOST, new JsonObject(), PROBE_TIMEOUT))
                .toList())
        .<Void>mapEmpty()
        .recover(
            missing ->
                probesLeft == 0
                    ? Future.failedFuture(missing)
                    : vertx
                        .timer(PROBE_INTERVAL.toMillis())
                        .compose(later -> awaitAnswer(hosts, probesLeft - 1)));
  }

  private Future<Void> lookUpAgain(String address) {
    String why = "the hosts have just come back; send it again";
    Handler<Message<Object>> refuse =
        message -> InternalMessages.fail(message, ErrorCode.UNAVAILABLE.code(), why);
    MessageConsumer<Object> temporaryConsumer = vertx.eventBus().localConsumer(address, refuse);
    return temporaryConsumer.completion().transform(known -> temporaryConsumer.unregister());
  }

  /** A copy, because a subscription that closes removes itself. */
  private List<MeshSubscription> all() {
    return List.copyOf(meshes.values());
  }
}
