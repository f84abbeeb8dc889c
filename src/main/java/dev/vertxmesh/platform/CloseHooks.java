package dev.vertxmesh.platform;

import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.impl.VertxImpl;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.net.NetClientInternal;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The close hooks of a verticle. Each of its consumers and timers registers a hook, whichever
 * Vert.x reference created it.
 */
public final class CloseHooks {

  private static final VarHandle HOOKS = PrivateMembers.handle(CloseFuture.class, "children");

  private static final Field ROOT = PrivateMembers.field(VertxImpl.class, "closeFuture");

  private static final String SHARED_RESOURCES = "io.vertx.core.impl.SharedResourceHolder";

  private CloseHooks() {}

  /**
   * Makes {@code vertx.close()} wait for {@code step} before it closes anything. An ordinary hook
   * would run at the same time as those of the application's clients, pools and servers.
   */
  public static void beforeClose(Vertx vertx, Supplier<Future<?>> step) {
    Vertx owner = Contexts.eventBus(vertx).owner();
    CloseFuture delayed =
        new CloseFuture() {
          @Override
          public Future<Void> close() {
            return Future.succeededFuture()
                .compose(begun -> step.get())
                .transform(done -> super.close());
          }
        };
    synchronized (owner) {
      CloseFuture present = (CloseFuture) PrivateMembers.read(ROOT, owner);
      if (!present.isClosed()) {
        delayed.add(present);
        PrivateMembers.write(ROOT, owner, delayed);
      }
    }
  }

  /** Returns the hooks that {@code context} has now. */
  static List<Closeable> of(Context context) {
    CloseFuture owner = ((ContextInternal) context).closeFuture();
    synchronized (owner) {
      Map<Closeable, CloseFuture> present = (Map<Closeable, CloseFuture>) HOOKS.get(owner);
      return present == null ? List.of() : List.copyOf(present.keySet());
    }
  }

  /** Makes the undeployment of the verticle of {@code context} wait for {@code step}. */
  static void delayClose(Context context, Future<Void> step) {
    ((ContextInternal) context).closeFuture().add(closed -> step.onComplete(closed));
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

  /**
   * Passes each hook that is added from now on to {@code listener}, which replaces any earlier one.
   * Vert.x holds the lock of the hooks during the call, so the listener must not wait for another
   * lock.
   */
  public static void observe(Context context, Consumer<Closeable> listener) {
    CloseFuture owner = ((ContextInternal) context).closeFuture();
    synchronized (owner) {
      Map<Closeable, CloseFuture> present = (Map<Closeable, CloseFuture>) HOOKS.get(owner);
      HOOKS.set(
          owner,
          new ObservedHooks(context.owner(), present == null ? Map.of() : present, listener));
    }
  }

  /**
   * As {@link #onClose}, for a task that needs all hooks of an {@link #observe observed} context.
   */
  public static void onCloseWithOthers(Context context, Consumer<Collection<Closeable>> task) {
    CloseFuture owner = ((ContextInternal) context).closeFuture();
    // Vert.x drops this map when it closes the context, but leaves its entries in it.
    Map<Closeable, CloseFuture> hooks = (Map<Closeable, CloseFuture>) HOOKS.get(owner);
    onClose(context, () -> task.accept(hooks == null ? List.of() : hooks.keySet()));
  }

  /**
   * Whether a shared resource that is being created, such as a SQL pool, adds the hook of its own
   * client. That resource closes the client itself. Vert.x would close it with the verticle that
   * came first, and so break the resource for all others.
   */
  private static boolean isClientOfSharedResource(Closeable hook) {
    return (hook instanceof NetClientInternal || hook.getClass().getName().endsWith("ResourceHook"))
        && StackWalker.getInstance()
            .walk(
                frames -> frames.anyMatch(frame -> frame.getClassName().equals(SHARED_RESOURCES)));
  }

  /**
   * Makes {@code vertx} the owner of a client until that is closed. It needs one, because its users
   * refer to it only weakly.
   */
  private static void moveToVertx(Vertx vertx, Closeable hook) {
    CloseFuture root = ((VertxInternal) vertx).closeFuture();
    root.add(hook);
    // Before Vert.x 5.2, a client is its own hook.
    if (hook instanceof NetClientInternal client) {
      client.closeFuture().onComplete(closed -> root.remove(hook));
    } else {
      PrivateMembers.write(PrivateMembers.field(hook.getClass(), "owner"), hook, root);
    }
  }

  private static final class ObservedHooks extends HashMap<Closeable, CloseFuture> {

    private static final long serialVersionUID = 1L;

    private final transient Vertx vertx;
    private final transient Consumer<Closeable> listener;

    ObservedHooks(Vertx vertx, Map<Closeable, CloseFuture> present, Consumer<Closeable> listener) {
      super(present);
      this.vertx = vertx;
      this.listener = listener;
    }

    @Override
    public CloseFuture put(Closeable hook, CloseFuture owner) {
      if (isClientOfSharedResource(hook)) {
        moveToVertx(vertx, hook);
        return null;
      }
      listener.accept(hook);
      return super.put(hook, owner);
    }
  }
}
