package dev.vertxmesh.platform;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Timer;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Creates and uses Vert.x contexts. Agents run on the event loop on which messages from other nodes
 * arrive, the first of its group, so that no message is handed to another thread.
 */
public final class Contexts {
  private Contexts() {}

  /** A fresh context on the event bus's loop, which belongs to no verticle. */
  public static Context eventBus(Vertx vertx) {
    return ((VertxInternal) vertx).contextBuilder().withEventLoop(firstEventLoop(vertx)).build();
  }

  /**
   * A substitute for a verticle's context on the event bus's loop. Its resources close with the
   * verticle.
   */
  public static Context inPlaceOf(Context verticleContext) {
    return ((ContextInternal) verticleContext)
        .toBuilder().withEventLoop(firstEventLoop(verticleContext.owner())).build();
  }

  private static EventLoop firstEventLoop(Vertx vertx) {
    return (EventLoop) ((VertxInternal) vertx).nettyEventLoopGroup().iterator().next();
  }

  /** A fresh context on any event loop, which belongs to no verticle. */
  public static Context detached(Vertx vertx) {
    return ((VertxInternal) vertx).createEventLoopContext();
  }

  /** A fresh context on the event loop of {@code other}, which belongs to no verticle. */
  public static Context detachedBeside(Context other) {
    return ((ContextInternal) other)
        .owner()
        .contextBuilder()
        .withEventLoop(eventLoopOf(other))
        .build();
  }

  /**
   * Runs {@code task} on {@code context}: at once if called on its event loop, otherwise queued.
   */
  public static void dispatch(Context context, Runnable task) {
    ((ContextInternal) context).emit(turn -> task.run());
  }

  /** A promise that completes on the caller's context. */
  public static <T> Promise<T> promise(Vertx vertx) {
    return ((VertxInternal) vertx).getOrCreateContext().promise();
  }

  /** Calls {@code hook} when {@code vertx} is closed, before its verticles stop. */
  public static void onClose(Vertx vertx, Closeable hook) {
    ((VertxInternal) vertx).addCloseHook(hook);
  }

  public static <T> Future<T> run(Vertx vertx, Supplier<Future<T>> task) {
    return on(detached(vertx), task);
  }

  public static <T> Future<T> on(Context context, Supplier<? extends Future<? extends T>> task) {
    Promise<T> promise = Promise.promise();
    context.runOnContext(
        start -> {
          try {
            task.get().<T>map(result -> result).onComplete(promise);
          } catch (RuntimeException | Error refused) {
            promise.fail(refused);
          }
        });
    return promise.future();
  }

  /** Deploys a verticle that is not undeployed with the calling verticle. */
  public static Future<String> deploy(
      Vertx vertx, Supplier<? extends Deployable> verticle, DeploymentOptions options) {
    return run(vertx, () -> vertx.deployVerticle(verticle, options));
  }

  /** A substitute for the context of a verticle that may block, off the agents' event loop. */
  public static Context avoidEventBus(Context given) {
    EventLoop loop = loopBesideEventBus(given);
    if (loop == eventLoopOf(given)) {
      return given;
    }
    ContextInternal substitute = ((ContextInternal) given).toBuilder().withEventLoop(loop).build();
    // Vert.x interrupts only the blocking task of the context that it has created itself.
    ((ContextInternal) given).closeFuture().future().onComplete(done -> substitute.close());
    return substitute;
  }

  /** An event loop for a verticle that may block: not that of the agents, if there is another. */
  public static EventLoop loopBesideEventBus(Context given) {
    EventLoop loop = eventLoopOf(given);
    return given.isEventLoopContext() && loop == firstEventLoop(given.owner())
        ? nextLoopBesideEventBus(given.owner())
        : loop;
  }

  public static EventLoop nextLoopBesideEventBus(Vertx vertx) {
    EventLoop loop;
    do {
      loop = ((VertxInternal) vertx).nettyEventLoopGroup().next();
    } while (loop == firstEventLoop(vertx) && !isOnlyLoop(vertx));
    return loop;
  }

  /** The executor for the handlers of {@code context}. All contexts of an event loop share it. */
  public static Executor executorOf(Context context) {
    ContextInternal internal = (ContextInternal) context;
    return context.isEventLoopContext() ? internal.nettyEventLoop() : internal.executor();
  }

  /** As {@link #on}, for a method of a verticle. */
  public static Future<Void> call(Context context, Callable<Future<?>> method) {
    return on(context, () -> outcomeOf(method));
  }

  /** Calls a method of a verticle on this thread. What it throws fails the future. */
  public static Future<Void> outcomeOf(Callable<Future<?>> method) {
    try {
      return method.call().mapEmpty();
    } catch (Exception | Error failure) {
      return Future.failedFuture(failure);
    }
  }

  /** Called on {@code context}, runs {@code task} in the same deployment on {@code loop}. */
  public static <T> Future<T> onLoop(Context context, EventLoop loop, Supplier<Future<T>> task) {
    return loop == eventLoopOf(context)
        ? task.get()
        : on(((ContextInternal) context).toBuilder().withEventLoop(loop).build(), task);
  }

  /** As {@code Vertx.setTimer}, for a timer that outlives the verticle of {@code context}. */
  public static void after(Context context, Duration delay, Runnable task) {
    ((ContextInternal) context).setTimer(delay.toMillis(), due -> task.run());
  }

  /** As {@code Vertx.timer}, for a timer that is cancelled instead unless it {@code mayFire}. */
  public static Timer timer(Context context, long delay, TimeUnit unit, BooleanSupplier mayFire) {
    ScheduledFuture<?> justBefore = eventLoopOf(context).schedule(() -> {}, delay, unit);
    Timer timer = ((ContextInternal) context).timer(delay, unit);
    timer.onFailure(cancelled -> justBefore.cancel(false));
    justBefore.addListener(
        due -> {
          if (!mayFire.getAsBoolean()) {
            timer.cancel();
          }
        });
    return timer;
  }

  /** Whether a close hook is that of a {@code setTimer} or a {@code setPeriodic}. */
  public static boolean isTimer(Closeable hook) {
    return hook instanceof Runnable && hook instanceof Handler<?>;
  }

  public static void cancelTimer(Closeable hook) {
    try {
      hook.close(Promise.promise());
    } catch (NullPointerException notScheduledYet) {
      // Another thread is still creating the timer. Vert.x has already kept it from firing.
    }
  }

  /** Whether a node has only one event loop: code that blocks it also blocks its agents. */
  public static boolean isOnlyLoop(Vertx vertx) {
    Iterator<?> loops = ((VertxInternal) vertx).nettyEventLoopGroup().iterator();
    loops.next();
    return !loops.hasNext();
  }

  /** A promise that completes on {@code context}. */
  public static <T> Promise<T> promiseOn(Context context) {
    return ((ContextInternal) context).promise();
  }

  /** As {@link Future#future}, for a future that completes on {@code context}. */
  public static <T> Future<T> future(Context context, Handler<Promise<T>> task) {
    return ((ContextInternal) context).future(task);
  }

  /** Calls {@code handler} now, on this thread, with {@code context} as the current one. */
  public static <T> void callAs(Context context, T event, Handler<T> handler) {
    ((ContextInternal) context).dispatch(event, handler);
  }

  /** Calls {@code task} now, on this thread, so that what it creates belongs to {@code owner}. */
  public static <T> T callFor(Context owner, Callable<T> task) throws Exception {
    ContextInternal context = (ContextInternal) owner;
    ContextInternal previous = context.beginDispatch();
    try {
      return task.call();
    } finally {
      context.endDispatch(previous);
    }
  }

  /** Returns the original of a duplicated context, or else the context itself. */
  public static Context unwrap(Context context) {
    return ((ContextInternal) context).unwrap();
  }

  public static EventLoop eventLoopOf(Context context) {
    return ((ContextInternal) context).nettyEventLoop();
  }

  /** Treats {@code failure} as an exception that a handler of {@code context} has thrown. */
  public static void reportException(Context context, Throwable failure) {
    ((ContextInternal) context).reportException(failure);
  }
}
