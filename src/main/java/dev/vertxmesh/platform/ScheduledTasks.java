package dev.vertxmesh.platform;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.internal.PriorityQueue;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.impl.TimerImpl;
import io.vertx.core.internal.ContextInternal;
import java.lang.invoke.VarHandle;
import java.util.AbstractQueue;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Optional;
import java.util.Queue;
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
      PrivateMembers.field(AbstractScheduledEventExecutor.class, "scheduledTaskQueue");

  private static final VarHandle TASK =
      PrivateMembers.field("io.netty.util.concurrent.PromiseTask", "task");
  private static final VarHandle LISTENER = PrivateMembers.field(DefaultPromise.class, "listener");

  private final EventLoop loop;
  private final PriorityQueue<DefaultPromise<?>> tasks;
  private final WaitListener listener;
  private final Queue<Runnable> newTimers = new ArrayDeque<>();

  private ScheduledTasks(EventLoop loop, WaitListener listener) {
    this.loop = loop;
    this.tasks = (PriorityQueue<DefaultPromise<?>>) QUEUE.get(loop);
    this.listener = listener;
  }

  /** Sets the listener of the event loop of {@code context}, unless it has one. */
  public static void observe(Context context, WaitListener listener) {
    EventLoop loop = Contexts.eventLoopOf(context);
    if (!loop.inEventLoop()) {
      loop.execute(() -> observe(context, listener));
    } else if (loop instanceof AbstractScheduledEventExecutor
        && !((Object) QUEUE.get(loop) instanceof ScheduledTasks)) {
      // Netty creates its queue with the first task.
      loop.schedule(() -> {}, 1, TimeUnit.DAYS).cancel(false);
      QUEUE.set(loop, new ScheduledTasks(loop, listener));
    }
  }

  /** Gives the listener the timers that this thread has just created, without the usual turn. */
  public static void flush(Context context) {
    EventLoop loop = Contexts.eventLoopOf(context);
    if (loop.inEventLoop()
        && loop instanceof AbstractScheduledEventExecutor
        && (Object) QUEUE.get(loop) instanceof ScheduledTasks observed) {
      observed.handOverNewTimers();
    }
  }

  private void handOverNewTimers() {
    while (!newTimers.isEmpty()) {
      newTimers.remove().run();
    }
  }

  @Override
  public boolean offer(DefaultPromise<?> scheduled) {
    boolean added = tasks.offer(scheduled);
    Object task = TASK.get(scheduled);
    if (task instanceof Runnable) {
      Timers.ofUndeployed(task).ifPresent(listener::onWaitOfUndeployed);
      guard(scheduled, task);
    } else if (task.getClass().getNestHost() == ContextInternal.class) {
      // The state of the actor counts as it is now. A worker's timer arrives without a context.
      Context creator = ContextInternal.current();
      Optional<Consumer<FutureTimer>> owner =
          Optional.ofNullable(creator).flatMap(listener::onTimer);
      if (creator == null || owner.isPresent()) {
        newTimers.add(() -> handOver(scheduled, owner));
        loop.execute(this::handOverNewTimers);
      }
    }
    return added;
  }

  private void guard(DefaultPromise<?> scheduled, Object task) {
    Context context = Timers.contextOf(task);
    if (context != null && !Timers.isOfClient(task)) {
      listener
          .guardOf(context, Timers.isPeriodic((Closeable) task))
          .ifPresent(mayFire -> TASK.set(scheduled, (Object) Timers.guarded(task, mayFire)));
    }
  }

  /** Hands a timer over once its creator has attached it to the task. */
  private void handOver(DefaultPromise<?> scheduled, Optional<Consumer<FutureTimer>> owner) {
    if (scheduled.isDone()) {
      return;
    }
    if ((Object) LISTENER.getVolatile(scheduled) instanceof TimerImpl timer) {
      owner
          .or(() -> listener.onTimer(timer.context()))
          .ifPresent(
              found -> {
                LISTENER.setVolatile(scheduled, null);
                found.accept(new FutureTimer(timer, (ScheduledFuture<?>) scheduled));
              });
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
