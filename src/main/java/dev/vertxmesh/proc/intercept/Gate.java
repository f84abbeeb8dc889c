package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.VertxThreads;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.runtime.QuorumFence.Tenure;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Applies the {@link Lifecycle} of one instance to Vert.x: once the gate is closed, no message,
 * request or earlier timer reaches the actor or its children. Thread-safe.
 */
public final class Gate {

  private static final String ABANDONED = "the actor has terminated, and is no longer waited for";
  private static final Duration FIRST_CHECK = Duration.ofMillis(5);
  private static final Duration LATER_CHECKS = Duration.ofMillis(250);
  private static final AtomicReferenceFieldUpdater<Gate, Waits> WAITS =
      AtomicReferenceFieldUpdater.newUpdater(Gate.class, Waits.class, "waits");

  private final Lifecycle<Envelope> lifecycle;
  private final Optional<Tenure> tenure;

  /** Null until its first use, to keep idle actors small. */
  private volatile Waits waits;

  /** The context of the actor, from its start until its release. */
  private Part context;

  private Set<Part> children = Set.of();

  /** The calls of start() and stop() that Vert.x is waiting for. */
  private Set<Promise<Object>> awaited = Set.of();

  /** Cancels work that the termination does not stop; null if there is none. */
  private Supplier<Future<?>> canceller;

  /** Null unless the actor has work of its own at the end of its drain. */
  private volatile Supplier<Future<?>> finisher;

  private volatile BooleanSupplier stoppingParts = () -> false;

  private volatile Future<?> cancelled = Future.succeededFuture();

  private volatile boolean stopBegun;

  /** Null until somebody waits for it. */
  private Promise<Void> stopping;

  /** The context of the actor, or of one of its children. */
  public interface Part {
    Context context();

    /** The close hooks of its timers, replies and servers. */
    List<Closeable> hooks();

    /** Closes its servers, as its undeployment would do later. */
    void closeServers();
  }

  /** Creates an open gate, which closes by itself when the {@code tenure} expires. */
  public Gate(boolean singleton, Optional<Tenure> tenure) {
    this.tenure = tenure;
    this.lifecycle = new Lifecycle<>(singleton);
  }

  public Optional<Tenure> tenure() {
    return tenure;
  }

  public Lifecycle<Envelope> lifecycle() {
    return lifecycle;
  }

  /** Notes the context on which the actor starts. */
  synchronized void onStart(Part own) {
    context = own;
  }

  /** Notes the context on which a child starts. */
  void onChildStart(Part child) {
    synchronized (this) {
      children = adding(children, child);
    }
    CloseHooks.onClose(child.context(), () -> onChildClosed(child));
  }

  /**
   * Forgets a closed child. While the instance is stopping, its children are kept for {@link
   * #hasThreadInItsCode}.
   */
  private synchronized void onChildClosed(Part child) {
    if (lifecycle.admitsWork()) {
      children = removing(children, child);
    }
  }

  // Work

  /** Whether a message, a request or a timer may reach the actor now. */
  public boolean isOpen() {
    if (tenure.isPresent() && !tenure.get().isValid()) {
      close();
    }
    return lifecycle.admitsWork();
  }

  /** Whether the actor may process a message. An {@code envelope} of null is a plain one. */
  boolean admits(Envelope envelope) {
    return isOpen() && (envelope == null || lifecycle.begin(envelope));
  }

  /**
   * Returns what a new timer must ask when it is due. After a freeze, timers are due before the
   * agent can cancel them. The timers of a terminated actor's stop() are left alone.
   */
  Optional<BooleanSupplier> guardOfTimer(boolean periodic) {
    boolean fenced = tenure.isPresent() && lifecycle.admitsWork();
    if (!periodic) {
      return fenced ? Optional.of(this::isOpen) : Optional.empty();
    }
    return Optional.of(
        () -> {
          Units.beginTick();
          return !fenced || isOpen();
        });
  }

  /** Takes no lock, because Vert.x may hold those of a context. */
  Waits waits() {
    if (waits == null) {
      WAITS.compareAndSet(this, null, new Waits(lifecycle, this::isOpen));
    }
    return waits;
  }

  /**
   * Has {@code cancel} called when the gate closes, on any thread and before the timers fail. No
   * successor starts until its future completes, so that needs a deadline.
   */
  public synchronized void onClose(Supplier<Future<?>> cancel) {
    canceller = cancel;
  }

  /** The result of the {@linkplain #onClose cancellation}, once the gate is closed. */
  public Future<?> cancelled() {
    return cancelled;
  }

  /** Terminates the instance. When this returns, on any thread, it begins no further work. */
  public synchronized void close() {
    if (lifecycle.terminate()) {
      if (canceller != null) {
        cancelled = canceller.get();
        canceller = null;
      }
      List<Closeable> hooks = new ArrayList<>();
      contexts().forEach(own -> hooks.addAll(own.hooks()));
      waits().onTerminated(hooks);
    }
  }

  /** Closes the servers with their connections, so that clients turn to other instances. */
  public void closeServers() {
    contexts().forEach(Part::closeServers);
  }

  // Undeployment

  /** Completes, on any thread, when a planned stop begins. */
  public synchronized Future<Void> stopping() {
    if (stopBegun) {
      return Future.succeededFuture();
    }
    stopping = stopping == null ? Promise.promise() : stopping;
    return stopping.future();
  }

  boolean isStopping() {
    return stopBegun;
  }

  /** Whether an uncaught exception only says that a planned stop has ended a wait. */
  boolean isEndOfWait(Throwable failure) {
    return stopBegun && Waits.isInterruption(failure);
  }

  /** Notes that a planned stop begins. */
  public void beginStop() {
    Promise<Void> awaitedStop;
    synchronized (this) {
      stopBegun = true;
      awaitedStop = stopping;
      stopping = null;
    }
    if (awaitedStop != null) {
      awaitedStop.complete();
    }
  }

  /**
   * Has {@code finish} called whenever a planned stop has no open request left. The drain lasts
   * until that returns a completed future, or until its deadline.
   *
   * @param working whether parts of the actor are stopping, which have deadlines of their own
   */
  public void onDrained(Supplier<Future<?>> finish, BooleanSupplier working) {
    finisher = finish;
    stoppingParts = working;
  }

  /** See {@link #onDrained}. */
  public boolean hasStoppingParts() {
    return stoppingParts.getAsBoolean();
  }

  /** Begins the work of {@link #onDrained}. */
  public Future<?> finishDrain() {
    Supplier<Future<?>> finish = finisher;
    return finish == null || !isOpen() ? Future.succeededFuture() : finish.get();
  }

  /** The result of start(), or a failure once it is no longer waited for. */
  public synchronized Future<?> awaitStart(Future<?> started) {
    return await(started, lifecycle.awaitsStart());
  }

  /** The result of stop(), or a failure once it is no longer waited for. */
  public synchronized Future<?> awaitStop(Future<?> stopped) {
    return await(stopped, lifecycle.awaitsStop());
  }

  private Future<?> await(Future<?> called, boolean waits) {
    if (called.isComplete()) {
      return called;
    }
    if (!waits) {
      return Future.failedFuture(ABANDONED);
    }
    Promise<Object> result = Promise.promise();
    awaited = adding(awaited, result);
    called.onComplete(
        done -> {
          synchronized (this) {
            awaited = removing(awaited, result);
          }
          if (done.succeeded()) {
            result.tryComplete();
          } else {
            result.tryFail(done.cause());
          }
        });
    return result.future();
  }

  /**
   * Fails the pending start or stop, because Vert.x closes an actor's resources only once those
   * have completed.
   */
  public void stopWaiting() {
    List<Promise<Object>> pending;
    synchronized (this) {
      pending = List.copyOf(awaited);
      awaited = Set.of();
    }
    pending.forEach(unfinished -> unfinished.tryFail(ABANDONED));
  }

  /** Completes when Vert.x has closed the context of the actor, whoever has undeployed it. */
  public synchronized Future<?> contextClosed() {
    return context == null ? Future.succeededFuture() : CloseHooks.closed(context.context());
  }

  /**
   * Applies the stop deadline: Vert.x waits no longer for start() or stop(), and closes the rest.
   *
   * @return as {@link Lifecycle#onDeadline}
   */
  public boolean abandon() {
    boolean mayBeStuck = lifecycle.onDeadline();
    closeServers();
    stopWaiting();
    if (lifecycle.isReleased()) {
      forgetContexts();
    }
    return mayBeStuck;
  }

  /**
   * Releases an undeployed instance, so that its successor may start. While it is {@code busy},
   * that is checked again on {@code clock}.
   */
  public Future<Void> release(Context clock, BooleanSupplier busy) {
    return Future.future(released -> release(clock, busy, FIRST_CHECK, released));
  }

  private void release(Context clock, BooleanSupplier busy, Duration delay, Promise<Void> done) {
    boolean waits = busy.getAsBoolean();
    lifecycle.onUndeployed(waits);
    if (waits) {
      Contexts.after(clock, delay, () -> release(clock, busy, LATER_CHECKS, done));
    } else {
      forgetContexts();
      done.complete();
    }
  }

  /** Whether an event loop or a worker is running a task of the actor or one of its children. */
  public boolean hasThreadInItsCode() {
    if (!Capability.THREADS.isAvailable()) {
      return false;
    }
    List<Context> contexts = contexts().stream().map(Part::context).toList();
    List<String> deployments = contexts.stream().map(Context::deploymentID).toList();
    // The threads of Vert.x lack the virtual ones.
    return contexts.stream().anyMatch(own -> VertxThreads.runningHandler(own).isPresent())
        || contexts.stream()
            .limit(1)
            .flatMap(own -> VertxThreads.runningContexts(own.owner()))
            .map(Context::deploymentID)
            .anyMatch(deployments::contains);
  }

  /**
   * Drops the contexts, so that the verticles can be garbage-collected while other ranks of their
   * spawn keep running.
   */
  private synchronized void forgetContexts() {
    context = null;
    finisher = null;
    stoppingParts = () -> false;
    children = Set.of();
  }

  private synchronized List<Part> contexts() {
    List<Part> all = new ArrayList<>(children);
    if (context != null) {
      all.add(context);
    }
    return all;
  }

  // Adds an element, allocating the set on demand. Most actors share the immutable empty set.

  private static <T> Set<T> adding(Set<T> set, T element) {
    Set<T> own = set.isEmpty() ? new HashSet<>() : set;
    own.add(element);
    return own;
  }

  private static <T> Set<T> removing(Set<T> set, T element) {
    return set.isEmpty() || (set.remove(element) && set.isEmpty()) ? Set.of() : set;
  }
}
