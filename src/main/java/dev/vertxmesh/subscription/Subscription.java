package dev.vertxmesh.subscription;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import io.netty.channel.EventLoop;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One handler that is subscribed to a mesh, called on the context that subscribed, in order. */
public final class Subscription {

  private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);

  private final String mesh;

  /** The subscribed ranks, numbered as in the whole mesh; empty for all ranks. */
  private final Ranks ranks;

  private final Duration watchdogTimeout;
  private final Context context;
  private final Handler<MeshEvent> handler;
  private final Function<Subscription, Future<Void>> onCancel;
  private final Promise<Subscription> subscribed;
  private final Closeable undeployed = completion -> cancel().onComplete(completion);
  private boolean first;
  private volatile boolean active = true;
  private volatile boolean cancelled;

  /** Creates a subscription that the controller does not know yet. */
  Subscription(
      String mesh,
      Ranks ranks,
      Duration watchdogTimeout,
      Context context,
      Handler<MeshEvent> handler,
      Function<Subscription, Future<Void>> onCancel) {
    this.mesh = NameRules.require("mesh", mesh);
    this.ranks = ranks;
    this.watchdogTimeout = watchdogTimeout;
    this.context = context;
    this.handler = handler;
    this.onCancel = onCancel;
    this.subscribed = Contexts.promiseOn(context);
    if (context.deploymentID() != null) {
      CloseHooks.add(context, undeployed);
    }
  }

  /** Makes the hub call this handler directly, before all others. */
  Subscription first() {
    first = true;
    return this;
  }

  /** Whether it is that of a sender; see {@link SubscriptionHub#follow}. */
  boolean needsOnlyRoutes() {
    return first;
  }

  String mesh() {
    return mesh;
  }

  /** False once it is cancelled, the mesh has terminated, or the controller was lost. */
  boolean isActive() {
    return active;
  }

  /**
   * Cancels the subscription. After a call on the subscribing context, the handler is not called
   * again.
   *
   * @return completed once the node has removed it; never fails
   */
  public Future<Void> cancel() {
    cancelled = true;
    deactivate();
    return onCancel.apply(this);
  }

  Future<Subscription> subscribed() {
    return subscribed.future();
  }

  Duration watchdogTimeout() {
    return watchdogTimeout;
  }

  void confirm() {
    subscribed.tryComplete(this);
  }

  void refuse(Throwable cause) {
    deactivate();
    subscribed.tryFail(cause);
  }

  /** Marks the subscription as inactive. Events that are already queued are still handled. */
  void deactivate() {
    active = false;
    CloseHooks.remove(context, undeployed);
  }

  /** Calls the handler later, on its own context, if {@code event} concerns its ranks. */
  void send(MeshEvent event) {
    if (first) {
      partOf(event).ifPresent(this::handle);
      return;
    }
    try {
      partOf(event).ifPresent(part -> context.runOnContext(turn -> handle(part)));
    } catch (RejectedExecutionException closed) {
      LOG.debug("not handled, because its Vertx is closed: {}", event);
    }
  }

  /**
   * As {@link #send}, but synchronous: the caller must be on the event loop of the handler's
   * context.
   */
  private void dispatch(MeshEvent event) {
    partOf(event).ifPresent(part -> Contexts.callAs(context, part, this::handle));
  }

  private Optional<MeshEvent> partOf(MeshEvent event) {
    if (event.isMeshWide() || ranks.isEmpty()) {
      return Optional.of(event);
    }
    return event.concerns(ranks)
        ? Optional.of(event.withRanks(event.ranks().intersect(ranks)))
        : Optional.empty();
  }

  private void handle(MeshEvent event) {
    if (!cancelled) {
      handler.handle(event);
    }
  }

  /**
   * The subscriptions to one mesh. A single task calls up to {@value #PER_TASK} handlers that share
   * an event loop, each on its own context. Confined to one context.
   */
  static final class Group {

    /** How many handlers are called before the loop may do something else. */
    private static final int PER_TASK = 256;

    private final Set<Subscription> all = new LinkedHashSet<>();
    private Optional<List<Handler<MeshEvent>>> targets = Optional.empty();

    boolean contains(Subscription subscription) {
      return all.contains(subscription);
    }

    void addAll(Collection<Subscription> more) {
      all.addAll(more);
      targets = Optional.empty();
    }

    void remove(Subscription subscription) {
      all.remove(subscription);
      targets = Optional.empty();
    }

    int size() {
      return all.size();
    }

    Stream<Subscription> stream() {
      return all.stream();
    }

    /** Sends the event to each handler whose ranks it concerns. */
    void send(MeshEvent event) {
      if (targets.isEmpty()) {
        targets = Optional.of(targets());
      }
      targets.get().forEach(target -> target.handle(event));
    }

    private List<Handler<MeshEvent>> targets() {
      List<Handler<MeshEvent>> found = new ArrayList<>();
      Map<EventLoop, List<Subscription>> byLoop = new LinkedHashMap<>();
      all.stream().filter(one -> one.first).forEach(one -> found.add(one::send));
      for (Subscription one : all) {
        if (one.first) {
          continue;
        }
        if (one.context.isEventLoopContext()) {
          EventLoop loop = Contexts.eventLoopOf(one.context);
          byLoop.computeIfAbsent(loop, first -> new ArrayList<>()).add(one);
        } else {
          found.add(one::send);
        }
      }
      byLoop.forEach(
          (loop, some) -> {
            for (int from = 0; from < some.size(); from += PER_TASK) {
              int to = Math.min(some.size(), from + PER_TASK);
              List<Subscription> task = List.copyOf(some.subList(from, to));
              found.add(event -> execute(loop, task, event));
            }
          });
      return found;
    }

    private static void execute(EventLoop loop, List<Subscription> task, MeshEvent event) {
      try {
        loop.execute(() -> task.forEach(one -> one.dispatch(event)));
      } catch (RejectedExecutionException closed) {
        LOG.debug("not handled, because its Vertx is closed: {}", event);
      }
    }
  }
}
