package dev.vertxmesh.platform;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.internal.PriorityQueue;
import io.vertx.core.Context;
import io.vertx.core.impl.TimerImpl;
import io.vertx.core.internal.ContextInternal;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.AbstractQueue;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Observes the tasks that are scheduled on an event loop. Only there can the timers be found for
 * which Vert.x registers no close hook: those of {@code Vertx.timer}, and those of an undeployed
 * verticle.
 */
public final class ScheduledTasks extends AbstractQueue<DefaultPromise<?>>
    implements PriorityQueue<DefaultPromise<?>> {

  private static final VarHandle QUEUE =
      PrivateMembers.handle(AbstractScheduledEventExecutor.class, "scheduledTaskQueue");
  private static final Method CREATE_QUEUE =
      PrivateMembers.method(AbstractScheduledEventExecutor.class, "scheduledTaskQueue");
  private static final VarHandle TASK =
      PrivateMembers.handle(PrivateMembers.type("io.netty.util.concurrent.PromiseTask"), "task");
  private static final VarHandle LISTENER = PrivateMembers.handle(DefaultPromise.class, "listener");

  /** Is called on the event loop. */
  public interface Listener {

    /** Returns what takes over the timer that {@code context} is creating, if anything does. */
    Optional<Consumer<FutureTimer>> onTimer(Context context);

    /** Receives a wait of an undeployed verticle, which Vert.x is still initializing. */
    void onWaitOfUndeployed(Wait wait);
  }

  private final EventLoop loop;
  private final PriorityQueue<DefaultPromise<?>> tasks;
  private final Listener listener;

  private ScheduledTasks(EventLoop loop, Listener listener) {
    this.loop = loop;
    this.tasks = (PriorityQueue<DefaultPromise<?>>) QUEUE.get(loop);
    this.listener = listener;
  }

  /** Sets the listener of the event loop of {@code context}, unless it has one. */
  public static void observe(Context context, Listener listener) {
    EventLoop loop = Contexts.eventLoopOf(context);
    if (!loop.inEventLoop()) {
      loop.execute(() -> observe(context, listener));
    } else if (loop instanceof AbstractScheduledEventExecutor
        && !(PrivateMembers.call(CREATE_QUEUE, loop) instanceof ScheduledTasks)) {
      QUEUE.set(loop, new ScheduledTasks(loop, listener));
    }
  }

  @Override
  public boolean offer(DefaultPromise<?> scheduled) {
    boolean added = tasks.offer(scheduled);
    Object task = TASK.get(scheduled);
    if (task instanceof Runnable) {
      Timers.ofUndeployed(task).ifPresent(listener::onWaitOfUndeployed);
    } else if (task.getClass().getNestHost() == ContextInternal.class) {
      // The state of the actor counts as it is now. A worker's timer arrives without a context.
      Context creator = ContextInternal.current();
      Optional<Consumer<FutureTimer>> owner =
          Optional.ofNullable(creator).flatMap(listener::onTimer);
      if (creator == null || owner.isPresent()) {
        loop.execute(() -> handOver(scheduled, owner));
      }
    }
    return added;
  }

  /** Hands a timer over once its creator has attached it to the task. */
  private void handOver(DefaultPromise<?> scheduled, Optional<Consumer<FutureTimer>> owner) {
    if (scheduled.isDone()) {
      return;
    }
    if ((Object) LISTENER.getVolatile(scheduled) instanceof TimerImpl timer) {
      owner
          .or(() -> listener.onTimer(timer.context()))
          .ifPresent(found -> found.accept(new FutureTimer(timer)));
    } else {
      var unused = loop.schedule(() -> handOver(scheduled, owner), 1, TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public DefaultPromise<?> poll() {
    return tasks.poll();
  }

  @Override
  public DefaultPromise<?> peek() {
    return tasks.peek();
  }

  @Override
  public int size() {
    return tasks.size();
  }

  @Override
  public Iterator<DefaultPromise<?>> iterator() {
    return tasks.iterator();
  }

  @Override
  public boolean remove(Object scheduled) {
    return tasks.remove(scheduled);
  }

  @Override
  public boolean removeTyped(DefaultPromise<?> scheduled) {
    return tasks.removeTyped(scheduled);
  }

  @Override
  public boolean containsTyped(DefaultPromise<?> scheduled) {
    return tasks.containsTyped(scheduled);
  }

  @Override
  public void priorityChanged(DefaultPromise<?> scheduled) {
    tasks.priorityChanged(scheduled);
  }

  @Override
  public void clearIgnoringIndexes() {
    tasks.clearIgnoringIndexes();
  }
}
