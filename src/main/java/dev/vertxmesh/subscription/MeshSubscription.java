package dev.vertxmesh.subscription;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.Receipt;
import dev.vertxmesh.protocol.ControllerMessages.ReplayQuery;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.Unsubscribe;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealth.Limits;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The subscription of this node to one mesh: it passes the events to the handlers in order, and
 * closes when the mesh terminates or its controller is lost. Used on the context of the hub.
 */
final class MeshSubscription {

  private static final Logger LOG = LoggerFactory.getLogger(MeshSubscription.class);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final int SUBSCRIBE_ATTEMPTS = 6;

  private final Vertx vertx;
  private final String mesh;
  private final ClusterView cluster;
  private final String hubAddress;
  private final EventBusClient client;
  private final Runnable onClosed;
  private final SilenceTimer silence;
  private EventSequencer sequencer;

  /** While the first subscriber waits for its replay: the sequencer that has all events. */
  private Optional<EventSequencer> complete = Optional.empty();

  /** The handlers by state: not yet sent to the controller, being subscribed, and confirmed. */
  private final Set<Subscription> waiting = new LinkedHashSet<>();

  private final Set<Subscription> subscribing = new LinkedHashSet<>();
  private final Subscription.Group subscribed = new Subscription.Group();
  private Optional<String> controllerNode = Optional.empty();

  /** How many requests in a row were not answered. */
  private int timeouts;

  private boolean requesting;
  private boolean subscribeAgain;
  private boolean closed;

  MeshSubscription(Vertx vertx, String mesh, ClusterView cluster, Runnable onClosed) {
    this.vertx = vertx;
    this.mesh = mesh;
    this.cluster = cluster;
    this.hubAddress = Addresses.hub(cluster.node());
    this.client = new EventBusClient(vertx);
    this.onClosed = onClosed;
    this.sequencer = new EventSequencer(mesh, true);
    this.silence = new SilenceTimer();
  }

  /** Adds a handler; it is confirmed when the controller counts it. */
  void add(Subscription handler) {
    if (count() == 0) {
      findController();
    }
    waiting.add(handler);
    subscribe();
  }

  /** Removes a handler; the last one unsubscribes the node. */
  Future<Void> remove(Subscription handler) {
    boolean known =
        subscribed.contains(handler) || subscribing.contains(handler) || waiting.contains(handler);
    if (!known || closed) {
      return Future.succeededFuture();
    }
    subscribed.remove(handler);
    subscribing.remove(handler);
    waiting.remove(handler);
    handler.refuse(new IllegalStateException("cancelled before it was subscribed"));
    if (count() == 0) {
      return close();
    }
    subscribe();
    return Future.succeededFuture();
  }

  void onNotice(Notice notice) {
    // The node that cleans up an orphan sends this event, outside of the controller's sequence.
    Optional<MeshEvent> lost =
        notice.failures().stream().filter(event -> event.kind() == Kind.CONTROLLER_LOST).findAny();
    if (lost.isEmpty()) {
      applyNotices(List.of(notice));
      catchUp();
    } else if (notice.epoch() == sequencer.epoch()) {
      controllerLost(lost.get());
    }
  }

  Receipt receipt() {
    return new Receipt(sequencer.hasOnlyRoutes() && complete.isEmpty());
  }

  void onNodeLeft(String node) {
    if (controllerNode.filter(node::equals).isPresent()) {
      controllerLost(DetectedBy.MEMBER_LEFT, "its node " + node + " left the cluster");
    }
  }

  /**
   * Notifies the handlers that no host is left. The subscription stays, because the hosts may come
   * back.
   */
  void onClusterLost() {
    Cause cause =
        Cause.of(
            DetectedBy.MEMBER_LEFT,
            "no host is left in the cluster; the mesh cannot be reached until one is back");
    subscribed.send(event(Kind.CLUSTER_LOST, Status.UNKNOWN, cause));
  }

  /** Subscribes this node, or updates the controller's count of its handlers. */
  void subscribe() {
    if (requesting || closed) {
      subscribeAgain = true;
      return;
    }
    requesting = true;
    subscribeAgain = false;
    subscribing.addAll(waiting);
    waiting.clear();
    complete = lacksEvents() ? Optional.of(new EventSequencer(mesh, false)) : Optional.empty();
    sendSubscribe(1).onSuccess(this::onSubscribed).onFailure(this::onRefused);
  }

  /** Whether a new handler needs events that this node has not kept. */
  private boolean lacksEvents() {
    return sequencer.hasOnlyRoutes()
        && !Stream.concat(waiting.stream(), subscribing.stream())
            .allMatch(Subscription::needsOnlyRoutes);
  }

  /**
   * Repeats an unanswered request while new handlers wait for it: the controller may be busy or
   * failing over, or the request may have been lost.
   */
  private Future<List<Notice>> sendSubscribe(int attempt) {
    Subscribe message =
        new Subscribe(mesh, hubAddress, cluster.node(), Form.HUB, Ranks.none(), count());
    return request(Action.SUBSCRIBE, message)
        .recover(
            failure -> {
              boolean retry =
                  ReplyFailures.isTimeout(failure)
                      && attempt < SUBSCRIBE_ATTEMPTS
                      && !subscribing.isEmpty();
              return retry ? sendSubscribe(attempt + 1) : Future.failedFuture(failure);
            });
  }

  private Future<List<Notice>> request(Action action, Object message) {
    return client
        .ask(Addresses.controller(mesh), action, message, Notices.class, REQUEST_TIMEOUT)
        .map(Notices::notices)
        .andThen(done -> timeouts = ReplyFailures.isTimeout(done.cause()) ? timeouts + 1 : 0);
  }

  /**
   * A controller that moves has no address for a moment, and may leave one request unanswered. If
   * it does not return, the {@link SilenceTimer} reports that.
   */
  private Level levelOf(Throwable failure) {
    return ReplyFailures.hasNoConsumer(failure) || timeouts == 1 ? Level.DEBUG : Level.WARN;
  }

  private void onSubscribed(List<Notice> present) {
    requesting = false;
    if (closed) {
      return;
    }
    applyNotices(present);
    sequencer = complete.orElse(sequencer);
    complete = Optional.empty();
    confirmSubscribing();
    closeIfEnded();
    if (sequencer.isUnknownEpoch()) {
      later(this::catchUp);
    } else {
      catchUp();
    }
  }

  private void onRefused(Throwable cause) {
    requesting = false;
    complete = Optional.empty();
    if (closed) {
      return;
    }
    Throwable reason =
        ReplyFailures.hasNoConsumer(cause)
            ? ErrorCode.NOT_FOUND.because(
                "mesh '"
                    + mesh
                    + "' has no controller: it was never spawned, or stopped some time ago. Check its"
                    + " name, or spawn it")
            : cause;
    List<Subscription> refused = List.copyOf(subscribing);
    subscribing.clear();
    refused.forEach(handler -> handler.refuse(reason));
    if (count() == 0 || sequencer.hasEnded()) {
      confirmAll();
      close();
      return;
    }
    LOG.atLevel(levelOf(cause))
        .log("mesh {}: cannot subscribe, will try again: {}", mesh, reason.getMessage());
    later(this::subscribe);
  }

  private void applyNotices(List<Notice> notices) {
    silence.reset();
    notices.forEach(notice -> sequencer.take(notice).forEach(subscribed::send));
    complete.ifPresent(next -> notices.forEach(next::take));
    closeIfEnded();
  }

  private void closeIfEnded() {
    if (sequencer.hasEnded() && !closed && !lacksEvents()) {
      confirmAll();
      close();
    }
  }

  private void confirmAll() {
    subscribing.addAll(waiting);
    waiting.clear();
    confirmSubscribing();
  }

  /** Confirms the new handlers. They receive the past terminations first, and then every event. */
  private void confirmSubscribing() {
    List<MeshEvent> present = sequencer.present();
    for (Subscription handler : subscribing) {
      handler.confirm();
      present.forEach(handler::send);
    }
    subscribed.addAll(subscribing);
    if (!subscribing.isEmpty()) {
      subscribed.stream()
          .map(Subscription::watchdogTimeout)
          .min(Duration::compareTo)
          .ifPresent(silence::start);
    }
    subscribing.clear();
  }

  private void catchUp() {
    if (requesting || closed) {
      return;
    }
    if (sequencer.isUnknownEpoch()) {
      findController();
      subscribe();
    } else if (subscribeAgain) {
      subscribe();
    } else if (sequencer.isBehind()) {
      requestMissing();
    }
  }

  private void requestMissing() {
    requesting = true;
    LOG.debug("mesh {}: notices after {} are missing", mesh, sequencer.last());
    request(Action.REPLAY, new ReplayQuery(mesh, sequencer.last()))
        .onComplete(
            done -> {
              requesting = false;
              if (closed) {
                return;
              }
              if (done.succeeded()) {
                applyNotices(done.result());
              } else {
                LOG.atLevel(levelOf(done.cause()))
                    .log(
                        "mesh {}: cannot fetch the missing notices: {}",
                        mesh,
                        done.cause().getMessage());
              }
              if (sequencer.isBehind()) {
                later(this::catchUp);
              } else if (done.succeeded()) {
                catchUp();
              }
            });
  }

  /** Subscribes again, because the controller may have removed this node as unresponsive. */
  private void onWatchdogTimeout() {
    if (!requesting && !closed) {
      subscribeAgain = true;
      requestMissing();
    }
  }

  private void findController() {
    cluster
        .controllerNode(mesh)
        .onSuccess(
            found -> {
              controllerNode = found;
              found.filter(node -> !cluster.isPresent(node)).ifPresent(this::onNodeLeft);
            })
        .onFailure(cause -> LOG.debug("mesh {}: its controller's node is unknown", mesh, cause));
  }

  private void controllerLost(DetectedBy learned, String reason) {
    String message = "timed out reaching controller " + Addresses.controller(mesh) + ": " + reason;
    controllerLost(event(Kind.CONTROLLER_LOST, Status.TIMEOUT, Cause.of(learned, message)));
  }

  private void controllerLost(MeshEvent lost) {
    if (closed) {
      return;
    }
    LOG.warn("{}", lost);
    confirmAll();
    subscribed.send(lost);
    close();
  }

  /** Creates an event locally, to report that the controller itself is lost. */
  private MeshEvent event(Kind kind, Status status, Cause cause) {
    Subject subject = new Subject(Subject.Kind.CONTROLLER, "controller of " + mesh);
    return new MeshEvent(mesh, Ranks.none(), kind, subject, status, cause, Instant.now());
  }

  /**
   * Closes the subscription. Never fails, because a controller that is gone need not be notified.
   */
  private Future<Void> close() {
    closed = true;
    silence.stop();
    onClosed.run();
    subscribed.stream().forEach(Subscription::deactivate);
    return unsubscribe(client, mesh, hubAddress);
  }

  static Future<Void> unsubscribe(EventBusClient client, String mesh, String hubAddress) {
    Unsubscribe message = new Unsubscribe(mesh, hubAddress);
    return client
        .ask(Addresses.controller(mesh), Action.UNSUBSCRIBE, message, Ack.class, REQUEST_TIMEOUT)
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  private int count() {
    return subscribed.size() + subscribing.size() + waiting.size();
  }

  private void later(Runnable task) {
    vertx.setTimer(
        RETRY_PAUSE.toMillis(),
        fired -> {
          if (!closed) {
            task.run();
          }
        });
  }

  /**
   * Declares the controller lost if no notice arrives in time. After a freeze of this JVM it waits
   * longer, so that queued messages are read first.
   */
  private final class SilenceTimer {

    private static final int CHECKS_PER_TIMEOUT = 4;
    private static final Duration LATE = Duration.ofSeconds(1);

    private final Scheduler scheduler = Scheduler.of(vertx);
    private final PeriodicTask checks = new PeriodicTask(scheduler, this::untilNext, this::check);
    private LocalHealth health;
    private Duration timeout;
    private Duration lastMessage;

    void start(Duration limit) {
      timeout = limit;
      health = new LocalHealth(new Limits(LATE, checkInterval()).lateAtMost(checkInterval()));
      reset();
      checks.stop();
      checks.start();
    }

    void reset() {
      lastMessage = scheduler.now();
    }

    void stop() {
      checks.stop();
    }

    private Duration untilNext() {
      Duration left = timeout.minus(scheduler.now().minus(lastMessage));
      return !left.isNegative() && left.compareTo(checkInterval()) < 0 ? left : checkInterval();
    }

    private void check(Duration due, Duration now) {
      Duration sinceLastMessage = now.minus(lastMessage);
      // The hub logs a stall once for all subscriptions.
      health.timer(now.minus(due), now);
      if (sinceLastMessage.compareTo(timeout) >= 0 && health.canDetectFailures(now)) {
        controllerLost(
            DetectedBy.PING,
            "unreachable for " + sinceLastMessage.toMillis() + " ms: its JVM has probably exited");
      } else if (sinceLastMessage.compareTo(checkInterval()) >= 0) {
        onWatchdogTimeout();
      }
    }

    private Duration checkInterval() {
      return timeout.dividedBy(CHECKS_PER_TIMEOUT);
    }
  }
}
