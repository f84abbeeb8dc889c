package dev.vertxmesh.proc.entity;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.proc.entity.EntityStates.Entity;
import dev.vertxmesh.proc.intercept.Endpoints;
import dev.vertxmesh.proc.intercept.Gate;
import dev.vertxmesh.proc.intercept.Instance;
import dev.vertxmesh.proc.intercept.Listeners;
import dev.vertxmesh.proc.intercept.OwnedContext;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.ServedCall;
import dev.vertxmesh.runtime.Traces;
import dev.vertxmesh.store.StoreSession;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The instance of an entity, which is supervised like any actor. It reports to {@link EntityStates}
 * instead of to a controller.
 */
public final class EntityActor extends Instance
    implements LocalActor.Part, EntityStates.Instance, DurableTurns.Owner {

  private static final Logger LOG = LoggerFactory.getLogger(EntityActor.class);

  /** Different ids may have the same token, but need different inboxes. */
  private static final AtomicLong INBOXES = new AtomicLong();

  private final ShardVerticle shard;
  private final Entity<Turn> entity;
  private final long token;

  /** Null unless it is durable. */
  private final DurableTurns<?> durable;

  private String inbox;
  private Endpoints endpoints;

  /** The call that has caused the start; null afterwards. */
  private volatile Turn first;

  /** Null until it has started. */
  private volatile String deployment;

  /** Null unless the verticle serves an interface. */
  private volatile Served served;

  private volatile boolean hasConsumer;
  private volatile boolean stopRequested;

  /** Whether its stop() has been called, and has not returned. */
  private volatile boolean inStop;

  /** Null until its stop() has returned. */
  private volatile Future<?> stopResult;

  /** Whether it was terminated during its work, which a thread may then still be running. */
  private volatile boolean interrupted;

  private record Served(Context context, Handler<Message<Object>> methods) {}

  EntityActor(ShardVerticle shard, Entity<Turn> entity, long token, Turn first) {
    super(new Gate(false, shard.actor().gate().tenure()));
    this.shard = shard;
    this.entity = entity;
    this.token = token;
    this.first = first;
    this.durable =
        shard.host().factory() instanceof EntityFactory.Durable<?> factory
            ? new DurableTurns<>(
                factory, new StoreSession.Key(shard.host().name(), entity.id()), this)
            : null;
  }

  /** The entity that {@code context} belongs to, also after it has stopped. */
  public static Optional<EntityActor> of(Context context) {
    return OwnedContext.of(context)
        .map(owned -> owned.actor() instanceof EntityActor found ? found : null);
  }

  public String inbox() {
    return inbox;
  }

  /** The address of its shard, with its own token. */
  public ActorAddress address() {
    ActorAddress ofShard = shard.address();
    return new ActorAddress(ofShard.mesh(), ofShard.rank(), token, ofShard.extent());
  }

  private Vertx vertx() {
    return shard.home().owner();
  }

  // Starting

  void start() {
    if (durable == null) {
      shard.later(this::deploy);
    } else {
      durable.load(() -> shard.later(this::deploy));
    }
  }

  private void deploy() {
    inbox = address().ofEntity(INBOXES.incrementAndGet());
    DeploymentOptions options = new DeploymentOptions(shard.host().options());
    Map<String, Object> config = new LinkedHashMap<>(2);
    if (options.getConfig() != null) {
      config.putAll(options.getConfig().getMap());
    }
    config.putIfAbsent(ActorAddress.CONFIG_KEY, inbox);
    options
        .setConfig(new JsonObject(config))
        .setClassLoader(shard.host().options().getClassLoader());
    deploy(vertx(), options, () -> Contexts.eventLoopOf(shard.home())).onComplete(this::onDeployed);
  }

  @Override
  protected Deployable create(OwnedContext own) {
    if (shard.actor().gate().stopping().isComplete()) {
      gate().beginStop();
    }
    return Objects.requireNonNull(
        shard.host().factory() instanceof EntityFactory.Plain plain
            ? plain.verticle().apply(entity.id())
            : durable.create(),
        "the factory has returned null");
  }

  @Override
  protected Future<?> runStart(Supplier<Future<?>> start) {
    return first.causeStart(start);
  }

  @Override
  protected Future<?> onStartCalled(Future<?> started) {
    return gate().awaitStart(started).onFailure(failure -> fail(DetectedBy.START, failure));
  }

  private void onDeployed(String id, Throwable failure) {
    first = null;
    if (failure != null) {
      fail(DetectedBy.START, failure);
      release();
      return;
    }
    deployment = id;
    if (stopRequested) {
      undeploy();
    } else {
      shard.states().onStarted(entity, this, System.nanoTime());
    }
  }

  @Override
  public String describeCycle() {
    return entity.describeCycle();
  }

  // Calls

  /** Passes its calls to {@code methods}, on {@code context}. */
  public void serve(Context context, Handler<Message<Object>> methods) {
    served = new Served(Contexts.unwrap(context), methods);
  }

  /** The event bus only carries the wake-up, so that a paused consumer takes no call. */
  @Override
  public Function<Message<Object>, Future<?>> inboxOf(
      Function<Message<Object>, Future<?>> consumer) {
    hasConsumer = true;
    return wakeUp -> {
      Turn turn = take();
      if (turn == null) {
        return Future.succeededFuture();
      }
      Future<?> processed = consumer.apply(turn);
      if (turn.isCast()) {
        Objects.requireNonNullElse(processed, Future.succeededFuture())
            .onComplete(done -> turn.end(done.succeeded()));
      }
      return processed;
    };
  }

  @Override
  public boolean accepts(EntityStates.Call cast) {
    return served == null ? hasConsumer : ServedCall.namesMethod(((Turn) cast).headers());
  }

  @Override
  public void onMessage() {
    shard.states().onUsed(entity, System.nanoTime());
  }

  @Override
  public void wake() {
    Served target = served;
    if (target == null) {
      shard.later(this::wakeConsumer);
      return;
    }
    try {
      Duplicates.of(target.context())
          .runOnContext(
              woken -> {
                Turn turn = take();
                if (turn != null) {
                  target.methods().handle(turn);
                }
              });
    } catch (RejectedExecutionException undeployed) {
      LOG.debug("{} has undeployed itself before its next call", name(), undeployed);
    }
  }

  private void wakeConsumer() {
    Future<Void> sent =
        hasConsumer
            ? InternalMessages.bus(vertx())
                .sender(inbox, new DeliveryOptions().setLocalOnly(true))
                .write(null)
            : Future.failedFuture("it has no consumer");
    sent.onFailure(
        noConsumer -> {
          Turn turn = take();
          if (turn != null) {
            shard.refuse(turn, EntityStates.Refusal.NO_CONSUMER, null);
            turn.end(false);
          }
        });
  }

  /** Begins the next turn on the current context; returns null if there is none. */
  private Turn take() {
    // A worker that undeploys itself gets its stop() only after the tasks that are queued.
    if (!gate().isOpen()
        || (!context().isEventLoopContext() && !Deployments.isDeployed(vertx(), deployment))) {
      return null;
    }
    Turn turn = shard.states().take(entity, this, System.nanoTime());
    if (turn != null && turn.isCancelled()) {
      turn.confirm();
      shard.states().onAnswered(entity, turn, System.nanoTime());
      return null;
    }
    if (turn != null) {
      turn.begin(durable, () -> shard.states().onAnswered(entity, turn, System.nanoTime()));
    }
    return turn;
  }

  @Override
  public int stateLength() {
    return durable == null ? 0 : durable.stateLength();
  }

  @Override
  public boolean mayStore() {
    return shard.actor().gate().isOpen() && !interrupted;
  }

  // Failing

  @Override
  protected void onUncaught(Throwable failure) {
    if (!fail(DetectedBy.ESCAPE, failure)) {
      report(" has thrown an uncaught exception after its stop", DetectedBy.ESCAPE, failure);
    }
  }

  @Override
  public void onFailed(Throwable failure) {
    fail(DetectedBy.SELF, failure);
  }

  /** Terminates this instance, and returns false if it was stopping already. Thread-safe. */
  public boolean fail(DetectedBy learned, Throwable failure) {
    boolean starting = first != null || learned == DetectedBy.START;
    Cause cause = Cause.thrown(learned, failure).in(Traces.current());
    if (!shard.states().onFailed(entity, this, cause, System.nanoTime())) {
      return false;
    }
    shard
        .actor()
        .record(entity.id(), starting ? " has failed to start" : " has failed", cause, failure);
    shard.actor().publish(cause.says(name() + ": " + cause.message()), failure);
    return true;
  }

  private void report(String outcome, DetectedBy learned, Throwable failure) {
    shard.actor().record(entity.id(), outcome, Cause.thrown(learned, failure), failure);
  }

  @Override
  public void onOverdue(boolean starting) {
    String problem =
        "%s has not completed within its caller's timeout, nor within mesh.ask.timeout (%s ms)%s"
            .formatted(
                starting ? "its start()" : "a call",
                shard.host().limits().patience().toMillis(),
                describeCycle());
    shard.later(
        () ->
            fail(
                DetectedBy.PING,
                Optional.ofNullable(durable)
                    .flatMap(DurableTurns::overdueRequest)
                    .orElseGet(() -> new TimeoutException(problem))));
  }

  @Override
  public void onHang(TimeoutException evidence) {
    // A start may block its thread until it is overdue.
    if (first == null) {
      fail(DetectedBy.PING, evidence);
    }
  }

  // Stopping

  @Override
  public void stop() {
    shard.later(this::requestStop);
  }

  @Override
  public boolean hasStopped() {
    return stopResult != null && stopResult.succeeded();
  }

  @Override
  public void fence() {
    interrupted = true;
    gate().close();
  }

  private void requestStop() {
    if (!stopRequested) {
      stopRequested = true;
      if (deployment == null) {
        gate().stopWaiting();
      } else {
        undeploy();
      }
    }
  }

  /** Vert.x refuses this if the verticle has undeployed itself, which has the same effect. */
  private void undeploy() {
    vertx().undeploy(deployment);
  }

  @Override
  public void abandon() {
    fence();
    gate().lifecycle().onDeadline();
    shard.later(
        () -> {
          // Those that are abandoned with their shard are counted together.
          if (!shard.isReleased() && !hasStopped()) {
            String problem =
                "it was abandoned after %s ms, and its thread or its stop() may still run"
                    .formatted(shard.host().limits().stopTimeout().toMillis());
            report(" has not stopped in time", DetectedBy.REQUEST, new TimeoutException(problem));
          }
          requestStop();
          gate().abandon();
          if (inStop && context().threadingModel() == ThreadingModel.VIRTUAL_THREAD) {
            // This interrupts the await() that keeps Vert.x from undeploying it.
            OwnedContext.of(context()).ifPresent(OwnedContext::close);
          }
          release();
        });
  }

  @Override
  protected boolean onStopping() {
    shard.states().onUndeploying(entity, this, System.nanoTime());
    if (shard.isReleased()) {
      // A closing Vert.x also undeploys the abandoned instances.
      gate().lifecycle().onDeadline();
    }
    gate().contextClosed().onComplete(closed -> shard.later(this::release));
    // The stop() of an abandoned instance would save its state beside its successor.
    inStop = gate().lifecycle().awaitsStop();
    return inStop;
  }

  @Override
  protected Future<?> onStopCalled(Future<?> stopped) {
    served = null;
    inStop = false;
    stopResult = stopped;
    stopped.onFailure(
        failure -> {
          if (gate().lifecycle().awaitsStop()) {
            report(" has failed to stop", DetectedBy.REQUEST, failure);
          }
        });
    return gate().awaitStop(stopped).otherwiseEmpty();
  }

  /** Lets the next instance start, once no thread runs the code of this one, or at its deadline. */
  private void release() {
    gate().close();
    gate()
        .release(shard.home(), this::isBusy)
        .onComplete(released -> shard.states().onStopped(entity, this, System.nanoTime()));
  }

  private boolean isBusy() {
    // One that undeploys itself may do so in a turn, which is still stored.
    return (durable != null && !durable.seal(!stopRequested))
        || (interrupted && gate().lifecycle().awaitsStop() && gate().hasThreadInItsCode());
  }

  @Override
  public String name() {
    return shard.nameOf(entity.id());
  }

  // The supervision of its calls to Vert.x

  @Override
  public synchronized Endpoints endpoints() {
    endpoints = endpoints == null ? shard.actor().newEndpoints(gate()) : endpoints;
    return endpoints;
  }

  @Override
  public synchronized Optional<Endpoints> existingEndpoints() {
    return Optional.ofNullable(endpoints);
  }

  @Override
  public void reportFailedCall(String method, Throwable failure) {
    report(" has failed a call of " + method, DetectedBy.SELF, failure);
  }

  @Override
  public Listeners listeners() {
    return shard.actor().listeners();
  }

  @Override
  public Future<?> start(Deployable child, Context context) throws Exception {
    return shard.actor().start(child, context);
  }

  @Override
  public void report(Cause handled) {
    shard.actor().report(handled);
  }

  @Override
  public String mesh() {
    return shard.host().name();
  }

  @Override
  public int rank() {
    return shard.address().rank();
  }

  @Override
  public boolean drainWaitsFor(Context sender) {
    // The drain of its shard waits for each start and each stop.
    boolean outsideOfCalls = first != null || !gate().lifecycle().admitsMessages();
    return entity.isAwaited()
        || (outsideOfCalls && shard.actor().gate().stopping().isComplete())
        || super.drainWaitsFor(sender);
  }

  @Override
  public Optional<DrainingInbox> drainingInbox() {
    return shard.actor().drainingInbox();
  }
}
