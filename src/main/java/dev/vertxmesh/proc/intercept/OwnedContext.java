package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.DirectDeployment;
import dev.vertxmesh.platform.HookMaps;
import dev.vertxmesh.platform.HttpHandlers;
import dev.vertxmesh.platform.InjectedChildren;
import dev.vertxmesh.platform.PendingReply;
import dev.vertxmesh.platform.ScheduledTasks;
import dev.vertxmesh.platform.Servers;
import dev.vertxmesh.platform.Timers;
import dev.vertxmesh.platform.WorkerThreads;
import dev.vertxmesh.protocol.LocalActor;
import io.netty.channel.EventLoop;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * The context of an actor or of one of its children. It learns from the close hooks what is created
 * on it, even through an injected Vertx. Thread-safe.
 */
public final class OwnedContext implements Gate.Part, DirectDeployment.Owner, LocalActor.Member {

  private static final Object CHOSEN = new Object();

  private final Caller actor;
  private final boolean child;
  private Context context;

  /**
   * The hooks of timers, replies and servers, and whether each is a timer outside of all units of
   * work. Null until the first, to keep idle actors small.
   */
  private Map<Closeable, Boolean> hooks;

  private volatile int timersOfStart = 1;
  private volatile boolean hadServer;
  private volatile boolean ownsSocket;
  private volatile boolean closing;
  private volatile boolean closed;

  private OwnedContext(Caller actor, boolean child) {
    this.actor = actor;
    this.child = child;
  }

  /** Deploys the verticle of an actor. Where that is possible, it is given an owned context. */
  static Future<String> deploy(
      Vertx vertx,
      Deployable verticle,
      DeploymentOptions options,
      Caller actor,
      Supplier<EventLoop> loop) {
    if (options.getWorkerPoolName() != null) {
      WorkerThreads.keepPool(vertx, options);
    }
    return Capability.INJECTED_CHILDREN.isAvailable() && DirectDeployment.suits(options)
        ? DirectDeployment.deploy(
            vertx, verticle, options, new OwnedContext(actor, false), loop.get())
        : CloseHooks.deployUntilClosed(vertx, () -> verticle, options);
  }

  /** Creates the context of an actor in a {@link SharedDeployment}, which must close it. */
  static OwnedContext inSlot(Context slot, Caller actor) {
    return new OwnedContext(actor, false).build(slot, Contexts.eventLoopOf(slot));
  }

  /** Creates a substitute for the context that Vert.x has given to an actor or to its child. */
  static OwnedContext inPlaceOf(Context given, Caller actor, boolean child) {
    EventLoop loop =
        actor.staysAvailable() ? Contexts.eventLoopOf(given) : Contexts.loopBesideEventBus(given);
    OwnedContext own = new OwnedContext(actor, child).build(given, loop);
    if (!CloseHooks.add(given, done -> Contexts.onLoop(given, loop, own::close).onComplete(done))) {
      own.close();
    }
    return own;
  }

  private OwnedContext build(Context given, EventLoop loop) {
    context = Deployments.observedCopy(given, loop, this, this, UncaughtExceptions::runCovered);
    return this;
  }

  @Override
  public void onContext(Context built) {
    context = built;
  }

  /** Finds the owner of {@code context}, which may be null, also after it has closed. */
  public static Optional<OwnedContext> of(Context context) {
    return CloseHooks.observerOf(context) instanceof OwnedContext own
        ? Optional.of(own)
        : Optional.empty();
  }

  @Override
  public Context context() {
    return context;
  }

  @Override
  public Caller actor() {
    return actor;
  }

  boolean isClosing() {
    return closing;
  }

  boolean isClosed() {
    return closed;
  }

  /** Whether it has closed, other than by an undeployment that leaves its work to plain Vert.x. */
  boolean refusesWork() {
    return closing && !actor.gate().waits().isLeftAlone();
  }

  /** Makes a call to the Vertx of this context, which owns the result on whichever thread. */
  <T> T own(Callable<T> call) throws Exception {
    return leavesResultTo(Vertx.currentContext()) ? call.call() : Contexts.callFor(context, call);
  }

  /** Whether a result belongs to the calling context, which may be null, as on plain Vert.x. */
  private boolean leavesResultTo(Context current) {
    if (closing && !refusesWork()) {
      return true;
    }
    if (CloseHooks.observerOf(current) instanceof OwnedContext caller) {
      // A running actor may have borrowed the Vertx of a deployed or a stopped one.
      return caller.actor == actor || (!caller.closing && (closing || actor.staysAvailable()));
    }
    // The close hooks run on another context of the deployment.
    return current != null
        && (context.deploymentID().equals(current.deploymentID()) || current.get(CHOSEN) != null);
  }

  /** Notes a context that a verticle has created, so that its calls there stay on that context. */
  static Context choose(Context created) {
    created.put(CHOSEN, true);
    return created;
  }

  // Starting

  /** Covers the thread and the event loop of this context. */
  void prepareThread() {
    if (context.isEventLoopContext() && !Contexts.eventLoopOf(context).inEventLoop()) {
      context.runOnContext(turn -> prepareThread());
      return;
    }
    UncaughtExceptions.install(context);
    if (Capability.WAITS.isAvailable()) {
      ScheduledTasks.observe(context, WaitObserver.INSTANCE);
    }
  }

  /** Runs {@code task} on this context, and completes on {@code given}, where Vert.x waits. */
  Future<?> call(Context given, Callable<Future<?>> task) {
    Promise<Object> result = Contexts.promiseOn(given);
    Contexts.dispatch(
        context,
        () -> {
          try {
            task.call().onComplete(result::succeed, result::fail);
          } catch (Throwable failure) {
            result.tryFail(failure);
          }
        });
    return result.future();
  }

  /** Notes the timers and the children that a successful start() has left. */
  void onStarted() {
    if (actor.staysAvailable()) {
      timersOfStart = timersOutsideOfUnits();
    }
    if (actor.startsFirst() && Capability.INJECTED_CHILDREN.isAvailable()) {
      actor.endpoints().awaitAtStart(InjectedChildren.started(context));
    }
  }

  /** Whether fewer timers are pending than start() has left, so that one has set no successor. */
  boolean hasLostTimerOfStart() {
    return timersOutsideOfUnits() < timersOfStart;
  }

  private int timersOutsideOfUnits() {
    if (Capability.WAITS.isAvailable()) {
      ScheduledTasks.flush(context);
    }
    int futures = actor.gate().waits().timersOn(context);
    synchronized (this) {
      return futures + (hooks == null ? 0 : Collections.frequency(hooks.values(), true));
    }
  }

  // Hooks

  @Override
  public void onAdded(Closeable hook) {
    if (hook instanceof MessageConsumer<?> consumer) {
      TrackedConsumer.adopt(consumer, this);
    } else if (hook instanceof Handler<?>) {
      remember(
          hook, Contexts.isTimer(hook) && Vertx.currentContext() == context && isOneShot(hook));
    } else if (Servers.closesServer(hook)) {
      remember(hook, false);
      hadServer = true;
      if (Capability.INJECTED_SERVERS.isAvailable()) {
        HttpHandlers.of(hook).ifPresent(server -> Units.beginIn(server, Caller.ROUTERS));
      }
      actor.endpoints().receiver().onServer(context, hook, () -> ownsSocket = true);
    }
  }

  /** The timeout of a request comes before its hook, and may still have found the context open. */
  @Override
  public void onRefused(Closeable hook) {
    if (Capability.WAITS.isAvailable()) {
      PendingReply.of(hook).ifPresent(actor.gate().waits()::onWaitAfterClose);
    }
  }

  private static boolean isOneShot(Closeable timer) {
    return !(Capability.WAITS.isAvailable() && Timers.isPeriodic(timer));
  }

  private synchronized void remember(Closeable hook, boolean timerOutsideOfUnits) {
    hooks = hooks == null ? new HashMap<>(2) : hooks;
    hooks.put(hook, timerOutsideOfUnits);
  }

  @Override
  public synchronized void onRemoved(Closeable hook) {
    if (hooks != null) {
      hooks.remove(hook);
    }
  }

  @Override
  public synchronized List<Closeable> hooks() {
    return hooks == null ? List.of() : List.copyOf(hooks.keySet());
  }

  // Closing

  @Override
  public void onClosing() {
    closing = true;
    List<Closeable> pending = hooks();
    synchronized (this) {
      hooks = null;
    }
    // A deployed verticle that undeploys a child has not failed, and gets what plain Vert.x does.
    if (!child || !actor.staysAvailable() || !actor.gate().lifecycle().admitsMessages()) {
      actor.gate().waits().onClosed(pending, child);
    }
  }

  @Override
  public void onClosed() {
    closed = true;
    if (hadServer) {
      actor.endpoints().forgetClosedServers();
      actor.listeners().forgetClosedServers();
    }
  }

  @Override
  public void closeServers() {
    for (Closeable hook : hooks()) {
      if (Servers.closesServer(hook)) {
        Future<Void> closing = Future.future(hook::close);
        CloseHooks.add(context, done -> closing.onComplete(done));
        closing.onComplete(done -> actor.endpoints().receiver().onServerClosed());
      }
    }
  }

  /** A socket outlives its first server, and Vert.x keeps running tasks for it on this context. */
  @Override
  public Future<Void> close() {
    return ownsSocket ? Deployments.closeResources(context) : Deployments.close(context);
  }

  // Children of an injected Vertx

  @Override
  public boolean isInjected(Deployable verticle) {
    return !(verticle instanceof ChildVerticle || verticle instanceof DeployedInstance.Drainable);
  }

  @Override
  public void onChild(String id, Set<Context> contexts) {
    for (Context started : contexts) {
      OwnedContext own = new OwnedContext(actor, true);
      own.context = started;
      HookMaps.observe(started, own);
      ChildVerticle.attach(own, context);
      own.prepareThread();
      actor.onChildStart(own);
    }
    DeployedInstance.of(context).ifPresent(instance -> instance.addChild(id));
  }

  @Override
  public Future<?> onChildStop(Future<?> undeployed) {
    return ChildVerticle.awaitStop(actor, undeployed, "a child verticle");
  }

  @Override
  public Object owner() {
    return actor;
  }
}
