package dev.vertxmesh.platform;

import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import io.vertx.core.internal.net.NetClientInternal;
import java.util.function.Supplier;

/**
 * The close hooks of a verticle. Each of its consumers, timers and servers registers a hook,
 * whichever Vert.x reference created it.
 */
public final class CloseHooks {

  /** Follows the hooks of one context. Vert.x may hold locks, so it must not wait for others. */
  public interface Observer {
    void onAdded(Closeable hook);

    void onRemoved(Closeable hook);

    /** Called for a hook that comes too late to run. */
    default void onRefused(Closeable hook) {}

    /** Called before the first hook runs. */
    void onClosing();

    /** Called after the last hook has run. */
    void onClosed();
  }

  private CloseHooks() {}

  /**
   * Makes {@code vertx.close()} wait for {@code step} before it undeploys the verticles. With the
   * capability, the application's clients, pools and servers stay open until then too.
   */
  public static void beforeClose(Vertx vertx, Supplier<Future<?>> step) {
    if (Capability.CLOSE_ORDER.isAvailable()) {
      HookMaps.runFirst(((VertxInternal) vertx).closeFuture(), step);
    } else {
      Contexts.onClose(vertx, closed -> step.get().onComplete(done -> closed.succeed()));
    }
  }

  /**
   * As {@link Vertx#deployVerticle}, but also while {@code vertx.close()} waits for that step.
   * Verticles serve until they have moved, and need starts for that.
   */
  public static Future<String> deployUntilClosed(
      Vertx vertx, Supplier<? extends Deployable> verticles, DeploymentOptions options) {
    Future<String> deployed = vertx.deployVerticle(verticles, options);
    return deployed.failed()
            && ((ContextInternal) vertx.getOrCreateContext()).owner().closeFuture().isClosed()
            && Capability.INJECTED_CHILDREN.isAvailable()
        ? DirectDeployment.deployAsVertxWould(vertx, verticles, options)
        : deployed;
  }

  /** The observer of {@code context}, which may be null, or else null. */
  public static Observer observerOf(Context context) {
    if (context == null || context.deploymentID() == null) {
      return null;
    }
    return ((ContextInternal) context).closeFuture() instanceof Observed hooks
        ? hooks.observer
        : context.get(Observer.class);
  }

  /** Adds a hook to the verticle of {@code context}; returns false if that is undeployed. */
  public static boolean add(Context context, Closeable hook) {
    return ((ContextInternal) context).closeFuture().add(hook);
  }

  public static void remove(Context context, Closeable hook) {
    ((ContextInternal) context).closeFuture().remove(hook);
  }

  /** Completes when all hooks of the verticle of {@code context} have run. */
  public static Future<Void> closed(Context context) {
    return ((ContextInternal) context).closeFuture().future();
  }

  /**
   * Runs {@code task} when the verticle of {@code context} is undeployed, or immediately if it
   * already is.
   */
  public static void onClose(Context context, Runnable task) {
    Closeable hook =
        closed -> {
          task.run();
          closed.succeed();
        };
    if (!add(context, hook)) {
      task.run();
    }
  }

  /** Whether {@code hook} would cancel a timer that belongs to a client instead of a verticle. */
  static boolean cancelsTimerOfClient(Closeable hook) {
    return Contexts.isTimer(hook) && Capability.WAITS.isAvailable() && Timers.isOfClient(hook);
  }

  /** The hooks of a context that this library has built. */
  static final class Observed extends CloseFuture {

    private static final Logger LOG = LoggerFactory.getLogger(CloseHooks.class);

    private final CloseFuture ofVertx;
    private final Observer observer;
    private boolean closing;

    Observed(Vertx vertx, Observer observer) {
      super(LOG);
      this.ofVertx = ((VertxInternal) vertx).closeFuture();
      this.observer = observer;
    }

    @Override
    public synchronized boolean add(Closeable hook) {
      if (cancelsTimerOfClient(hook) || (isClientOfSharedResource(hook) && giveToVertx(hook))) {
        return true;
      }
      if (closing) {
        observer.onRefused(hook);
        return false;
      }
      observer.onAdded(hook);
      return super.add(hook);
    }

    /** Returns false once Vert.x has closed its clients. */
    private boolean giveToVertx(Closeable hook) {
      if (ofVertx.future().isComplete()) {
        return false;
      }
      if (!ofVertx.add(hook)) {
        // A closing Vert.x takes no further hooks, although its verticles still serve.
        ofVertx.future().onComplete(closed -> hook.close(Promise.promise()));
      } else if (hook instanceof NetClientInternal client) {
        // Its users refer to it only weakly, so it needs an owner until it is closed.
        client.closeFuture().onComplete(closed -> ofVertx.remove(hook));
      }
      return true;
    }

    @Override
    public synchronized boolean isClosed() {
      return closing;
    }

    /** Refuses further hooks before the observer looks at them, so that it misses none. */
    private synchronized boolean beginClosing() {
      boolean first = !closing;
      closing = true;
      return first;
    }

    @Override
    public boolean remove(Closeable hook) {
      observer.onRemoved(hook);
      return super.remove(hook) || (isResource(hook) && ofVertx.remove(hook));
    }

    @Override
    public Future<Void> close() {
      if (beginClosing()) {
        observer.onClosing();
      }
      return super.close();
    }

    /**
     * Whether a shared resource that is being created, such as a SQL pool, adds the hook of its own
     * client. That resource closes the client itself. Vert.x would close it with the verticle that
     * came first, and so break the resource for all others.
     */
    private static boolean isClientOfSharedResource(Closeable hook) {
      return (hook instanceof NetClientInternal || isResource(hook))
          && StackWalker.getInstance()
              .walk(
                  frames ->
                      frames.anyMatch(
                          frame -> frame.getMethodName().equals("createSharedResource")));
    }

    private static boolean isResource(Closeable hook) {
      return Capability.RESOURCES.isAvailable() && Resources.isResource(hook);
    }
  }
}
