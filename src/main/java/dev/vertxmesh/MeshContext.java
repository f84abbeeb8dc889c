package dev.vertxmesh;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.HealthCheck;
import dev.vertxmesh.proc.ResizeHandlers;
import dev.vertxmesh.proc.entity.EntityActor;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.proc.intercept.OwnedContext;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.ServedCall;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.micrometer.backends.BackendRegistries;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Gives an actor its rank, its inbox and access to its mesh. Using it is optional: any verticle can
 * be an actor.
 *
 * <pre>{@code
 * public Future<?> start() {
 *   MeshContext mesh = MeshContext.of(context);
 *   return vertx.eventBus()
 *       .consumer(mesh.inbox(), message -> message.reply("I am rank " + mesh.rank()))
 *       .completion();
 * }
 * }</pre>
 */
public final class MeshContext {

  private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(1);
  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(5);

  private final Context context;
  private final String inbox;
  private final ActorAddress address;

  MeshContext(Context context, String inbox) {
    this(context, inbox, ActorAddress.parse(inbox));
  }

  private MeshContext(Context context, String inbox, ActorAddress address) {
    this.context = context;
    this.inbox = inbox;
    this.address = address;
  }

  /**
   * Returns the mesh context of a verticle: call {@code MeshContext.of(context)} in it.
   *
   * @throws IllegalArgumentException if no mesh deployed that verticle
   */
  public static MeshContext of(Context context) {
    Optional<EntityActor> entity = EntityActor.of(context);
    if (entity.isPresent()) {
      return new MeshContext(context, entity.get().inbox(), entity.get().address());
    }
    return new MeshContext(
        context,
        ActorAddress.of(context)
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "MeshContext.of needs the context of a verticle that a Mesh has deployed. Use mesh.deployVerticle or mesh.supervise instead of vertx.deployVerticle, or TestMesh.alone in a test. Pass a child verticle the MeshContext of its parent")));
  }

  /** Returns a handle of this actor's mesh, for messages to other ranks. */
  public Future<ActorMesh> mesh() {
    return Mesh.create(context.owner()).findActors(meshName());
  }

  /** The name of this actor's mesh. */
  public String meshName() {
    return address.mesh();
  }

  /** The rank of this actor, from 0. */
  public int rank() {
    return address.rank();
  }

  /** The index of this rank in each dimension of the {@link #extent()}. */
  public List<Integer> coordinates() {
    return extent().coordinates(rank());
  }

  /** The shape of the mesh when this instance started. See {@link #onResize}. */
  public Extent extent() {
    return address.extent();
  }

  /**
   * Adds a handler for the new extent whenever the mesh is scaled. It runs on the actor's context,
   * before senders map keys by that extent. An actor that caches values by key must drop them
   * there, because a key may move to another rank and return later.
   *
   * <p>Scaling waits for the handler for at most {@code mesh.notice.timeout}. The replicas of a
   * service are not notified.
   *
   * @return this mesh context
   */
  public MeshContext onResize(Handler<Extent> handler) {
    ResizeHandlers.of(context.owner())
        .add(meshName(), context, Objects.requireNonNull(handler, "handler"));
    return this;
  }

  /**
   * Adds a check for what never throws, such as a lost database connection. While the verticle
   * runs, it is called on its context every second, but never twice at once, and may take 5 s.
   * Three failures or timeouts in a row {@linkplain #fail fail} the verticle.
   *
   * <p>Check only what a restart repairs. A pool reconnects by itself, and needs no check. Do not
   * send a query on a connection that also does the work: it would wait behind a slow one, and
   * restart a healthy verticle.
   *
   * @return this mesh context
   */
  public MeshContext healthCheck(Supplier<? extends Future<?>> check) {
    return healthCheck(HEALTH_INTERVAL, HEALTH_TIMEOUT, check);
  }

  /** As {@link #healthCheck(Supplier)}, with another interval and timeout. */
  public MeshContext healthCheck(
      Duration interval, Duration timeout, Supplier<? extends Future<?>> check) {
    if (interval.toMillis() < 1 || timeout.toMillis() < 1) {
      throw new IllegalArgumentException(
          "the interval and the timeout of a health check must be at least 1 ms");
    }
    new HealthCheck(context, timeout, Objects.requireNonNull(check, "check"), this::fail)
        .start(interval);
    return this;
  }

  /**
   * A number that is higher for each new instance of this rank: after a restart, after a failover,
   * and in a later mesh of the same name. Store it with each write to a database, and reject writes
   * with a lower one. Then an earlier instance that was only frozen cannot overwrite anything. The
   * token that a key of {@code spread} meets does not fall either, even if the count changes.
   */
  public long fencingToken() {
    return address.incarnation();
  }

  /** Identifies this instance of the rank; the same number as {@link #fencingToken()}. */
  public long incarnation() {
    return address.incarnation();
  }

  /** The local event-bus address at which this actor receives casts and asks. */
  public String inbox() {
    return inbox;
  }

  /**
   * Answers the calls of a {@linkplain ActorMesh#proxy(Class) proxy} with the methods of {@code
   * target}, which run on the verticle's context. Call it once, in {@code start()}, instead of
   * consuming the {@link #inbox}.
   *
   * <pre>{@code
   * public Future<?> start() {
   *   return MeshContext.of(context).serve(Billing.class, this);
   * }
   * }</pre>
   *
   * <p>A failed future refuses its call, with the code of a {@code ReplyException} or a {@link
   * MeshException}, or else 500. It is also logged, unless it has a code or the method declares its
   * exception. The method may also throw an exception that it declares. Any other is handled as
   * {@link ActorSpec#onEscape} says.
   *
   * @return failed with an IllegalArgumentException if a method is overloaded or returns no {@link
   *     Future}
   */
  public <T> Future<Void> serve(Class<T> type, T target) {
    try {
      TypedConsumer consumer =
          new TypedConsumer(context, type, type.cast(Objects.requireNonNull(target, "target")));
      if (context.get(inbox) instanceof Class<?> served) {
        throw new IllegalArgumentException(
            "this verticle already serves %s: serve one interface that extends it and %s"
                .formatted(served.getSimpleName(), type.getSimpleName()));
      }
      context.put(inbox, type);
      Optional<EntityActor> entity = EntityActor.of(context);
      if (entity.isPresent()) {
        entity.get().serve(context, consumer);
        return Future.succeededFuture();
      }
      Caller.of(context).ifPresent(actor -> actor.gate().lifecycle().serveInterface());
      Handler<Message<Object>> handler =
          message -> {
            ServedCall.begin(message::headers);
            consumer.handle(message);
          };
      return context.owner().eventBus().localConsumer(inbox, handler).completion();
    } catch (IllegalArgumentException refused) {
      return Future.failedFuture(refused);
    }
  }

  /**
   * Returns a copy of the headers that the caller has given to the call of a {@linkplain #serve
   * served} method, as with {@link Mesh#proxy(String, Class, DeliveryOptions)}. Use it in that
   * method, or in the callbacks of its futures. It is empty anywhere else.
   */
  public MultiMap headers() {
    return ServedCall.of(Vertx.currentContext())
        .map(ServedCall::callerHeaders)
        .orElseGet(MultiMap::caseInsensitiveMultiMap);
  }

  /**
   * Completes on the verticle's context when a planned stop, restart or move begins. That waits for
   * the open calls before it calls {@code stop()}, so answer a long poll now. It never completes if
   * the verticle fails instead. Each call adds a listener, so call it once, in {@code start()}.
   */
  public Future<Void> stopping() {
    Promise<Void> begun = Contexts.promiseOn(Contexts.unwrap(context));
    OwnedContext.of(context).ifPresent(own -> own.actor().gate().stopping().onComplete(begun));
    return begun.future();
  }

  /**
   * Returns the registry for a verticle's own metrics, which is the default one of Vert.x
   * Micrometer. If {@code mesh.proc.metrics} is true, the host serves them at {@code /metrics},
   * labelled with the cluster and the proc's mesh and rank. Otherwise they are discarded.
   */
  public MeterRegistry metrics() {
    // A conditional would make the verifier load Micrometer, which applications may exclude.
    return Objects.requireNonNullElse(BackendRegistries.getDefaultNow(), Metrics.globalRegistry);
  }

  /**
   * Reports that this actor has failed: it is undeployed, and the owner and the subscribers of the
   * mesh get an event with {@code cause}. Works from any thread of this JVM.
   *
   * @return failed if no proc agent runs in this JVM
   */
  public Future<Void> fail(Throwable cause) {
    Objects.requireNonNull(cause, "cause");
    Optional<EntityActor> entity = EntityActor.of(context);
    if (entity.isPresent()) {
      entity.get().fail(DetectedBy.SELF, cause);
      return Future.succeededFuture();
    }
    return ActorFailures.of(context.owner()).report(inbox, cause)
        ? Future.succeededFuture()
        : Future.failedFuture(new IllegalStateException("no proc agent runs on this Vert.x"));
  }
}
