package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.application.client.messaging.Shortcuts.Shortcut;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the casts and asks for one mesh from any thread, and routes them in order on the event loop
 * of the event bus. One timer serves all of them, and runs only while some are pending. A call to
 * one rank in this JVM takes one of the {@link Shortcuts} instead, if it can.
 */
public final class ActorMessenger {

  public static final BooleanSupplier NEVER_RECALLED = () -> false;

  /** The outcome of a call that its sender has recalled. */
  public static final Outcome RECALLED = Call.RECALLED;

  private static final Logger LOG = LoggerFactory.getLogger(ActorMessenger.class);
  private static final long TICK_MILLIS = 50;

  /** How many calls are routed before other work on the event loop has its turn. */
  private static final int CALLS_PER_TURN = 256;

  /** How long messages wait for the registry, and commands for earlier messages. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(1);

  private static final Outcome CLOSED =
      Outcome.failed(FailureKind.UNREACHABLE, "the sender's Vert.x is closed");

  private final Outbox outbox;
  private final Context context;
  private final Vertx vertx;
  private final Destination mesh;
  private final Routes routes;
  private final Shortcuts shortcuts;
  private final AtomicLong sequence = new AtomicLong();
  private final AtomicLong pendingBytes = new AtomicLong();
  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean drainDue = new AtomicBoolean();

  /** Completed when no call is pending any more. */
  private Promise<Void> busy = Promise.promise();

  /** Calls wait for this, so that they are routed by the current size of the mesh. */
  private Future<?> refreshed = Future.succeededFuture();

  private boolean connected;
  private boolean subscribed;
  private boolean hasWarned;
  private boolean stale = true;
  private long timer = -1;

  public ActorMessenger(Outbox outbox, Destination mesh) {
    this.outbox = outbox;
    this.context = outbox.context();
    this.vertx = context.owner();
    this.mesh = mesh;
    this.shortcuts = new Shortcuts(mesh.size());
    this.routes = new Routes(outbox, mesh, shortcuts);
    busy.complete();
  }

  /**
   * Sends a cast or an ask. Thread-safe.
   *
   * @param target selects the ranks, once the size of the mesh is known
   * @return completed on the caller's context, with outcomes that name each rank once
   */
  public Future<List<Outcome>> send(
      Action action, Supplier<Ranks> target, Object body, DeliveryOptions options) {
    return send(action, target, body, options, NEVER_RECALLED);
  }

  /**
   * As {@link #send(Action, Supplier, Object, DeliveryOptions)}, for a sender that routes a call
   * anew if an earlier one was not delivered.
   *
   * @param recalled is asked whenever the call is routed and at a new epoch, and fails it as {@link
   *     #RECALLED}
   */
  public Future<List<Outcome>> send(
      Action action,
      Supplier<Ranks> target,
      Object body,
      DeliveryOptions options,
      BooleanSupplier recalled) {
    Ranks ranks = preview(target);
    if (outbox.isClosed()) {
      return refuseAsClosed(ranks);
    }
    Context caller = vertx.getOrCreateContext();
    Promise<List<Outcome>> promise = Contexts.promiseOn(caller);
    try {
      int lane = shortcuts.laneOf(ranks, mesh.size());
      Shortcut shortcut = shortcuts.find(ranks, lane);
      Call call =
          new Call(
              sequence.incrementAndGet(),
              caller,
              action,
              target,
              shortcut == null
                  ? outbox.payloads().encode(body, options.getCodecName())
                  : outbox.payloads().snapshot(body, options.getCodecName()),
              headers(action, options, promise.future()),
              options.getSendTimeout(),
              promise);
      call.recallIf(recalled);
      if (outbox.admit(call, pendingBytes, promise.future())
          && (shortcut == null || !offer(call, shortcut, lane, caller))) {
        shortcuts.occupy(lane, call);
        calls.add(call);
        drainSoon();
      }
    } catch (RejectedExecutionException closed) {
      return refuseAsClosed(ranks);
    } catch (RuntimeException refused) {
      promise.tryFail(refused);
    }
    return promise.future();
  }

  /** The ranks of a call by the size that is known now; none if they are not valid for it. */
  private static Ranks preview(Supplier<Ranks> target) {
    try {
      return target.get();
    } catch (RuntimeException reportedWhenRouted) {
      return Ranks.none();
    }
  }

  /** The future has no context, because that could no longer run its handlers. */
  private static Future<List<Outcome>> refuseAsClosed(Ranks ranks) {
    return Future.succeededFuture(List.of(CLOSED.at(ranks).notDelivered()));
  }

  /** Completes the call in a later turn, so that no caller's handler runs within an actor's. */
  private boolean offer(Call call, Shortcut shortcut, int lane, Context caller) {
    Part part = call.begin(shortcut.rank());
    Consumer<Outcome> sender =
        outcome -> {
          if (outcome.wasReturnedToSender()) {
            shortcuts.occupy(lane, call);
            Contexts.dispatch(
                context,
                () -> {
                  routes.onReturnedBy(shortcut.proc(), part, outcome);
                  prepare();
                });
          } else {
            completeOn(caller, call, outcome);
          }
        };
    return shortcut
        .inbox()
        .offer(call.body(), call.bodyBytes(), call.headers(), call.timeoutMillis(), sender);
  }

  private void completeOn(Context caller, Call call, Outcome outcome) {
    try {
      caller.runOnContext(turn -> call.add(outcome));
    } catch (RejectedExecutionException undeployed) {
      LOG.debug("mesh {}: a sender has stopped before its answer came", mesh.name(), undeployed);
    }
  }

  /** A copy of the caller's headers, with the trace if there is a tracer. */
  private List<Map.Entry<String, String>> headers(
      Action action, DeliveryOptions options, Future<?> done) {
    if (!MessageSpans.isEnabled(context)) {
      return options.getHeaders() == null ? List.of() : copyOf(options.getHeaders());
    }
    DeliveryOptions traced = new DeliveryOptions(options);
    Consumer<Throwable> span =
        MessageSpans.send(
            vertx.getOrCreateContext(), action.text() + " " + mesh.name(), Map.of(), traced);
    done.onComplete(result -> span.accept(result.cause()));
    return traced.getHeaders().entries();
  }

  private static List<Map.Entry<String, String>> copyOf(MultiMap headers) {
    List<Map.Entry<String, String>> copy = new ArrayList<>(1);
    headers.forEach((name, value) -> copy.add(Map.entry(name, value)));
    return copy;
  }

  /** Completes once earlier calls have been sent, or after a short timeout. Thread-safe. */
  public Future<?> flushed() {
    return Contexts.on(
        context,
        () ->
            withMaxDelay(
                refreshed.transform(
                    known -> {
                      drain(calls.size());
                      return routes.opened();
                    })));
  }

  /**
   * Discards the routes after the mesh was spawned again, with other procs and another controller.
   * Thread-safe.
   */
  public void reset() {
    context.runOnContext(
        turn -> {
          routes.forget(
              Outcome.failed(FailureKind.RANK_DOWN, "its mesh has terminated")
                  .at(Ranks.range(0, Integer.MAX_VALUE)));
          subscribed = false;
        });
  }

  /** As {@link #reset}, but waiting messages go to the new mesh, which has the same ranks. */
  public void resume() {
    context.runOnContext(
        turn -> {
          routes.onNewEpoch();
          shortcuts.clear();
          subscribed = false;
        });
  }

  private Future<?> withMaxDelay(Future<?> work) {
    return Deadlines.within(vertx, MAX_DELAY, "waiting", work).otherwiseEmpty();
  }

  private void drainSoon() {
    if (!drainDue.get() && drainDue.compareAndSet(false, true)) {
      try {
        context.runOnContext(
            turn -> {
              drainDue.set(false);
              drain(CALLS_PER_TURN);
            });
      } catch (RejectedExecutionException closed) {
        drainDue.set(false);
        throw closed;
      }
    }
  }

  private void drain(int maxCalls) {
    if (outbox.isClosed()) {
      failAll(part -> part.settleAll(CLOSED));
    }
    if (calls.isEmpty() || !prepare()) {
      return;
    }
    for (int routed = 0; routed < maxCalls && !calls.isEmpty(); routed++) {
      begin(calls.remove(), routes::add);
    }
    routes.flush();
    if (!calls.isEmpty()) {
      drainSoon();
    }
  }

  private static void begin(Call call, Consumer<Part> next) {
    try {
      next.accept(call.begin());
    } catch (RuntimeException invalid) {
      call.fail(invalid);
    }
  }

  private void failAll(Consumer<Part> fail) {
    busy.tryComplete();
    routes.failAll(fail);
    for (int left = calls.size(); left > 0; left--) {
      begin(calls.remove(), fail);
    }
  }

  /** Returns whether calls can be routed now; if not, they are drained later. */
  private boolean prepare() {
    if (busy.future().isComplete()) {
      wake();
    }
    if (connected && !subscribed) {
      subscribe();
    }
    if (connected && stale) {
      refresh();
    }
    return connected && refreshed.isComplete();
  }

  private void wake() {
    Promise<Void> period = Promise.promise();
    busy = period;
    connected = false;
    outbox.listen(period.future(), () -> drain(0));
    routes.tick(System.nanoTime());
    schedule(TICK_MILLIS);
    mesh.whileConnected(
            () -> {
              connected = true;
              drainSoon();
              return period.future();
            })
        .onFailure(
            lost ->
                failAll(
                    part -> {
                      part.call().fail(lost);
                      part.settleAll(Outcome.failed(FailureKind.UNREACHABLE, lost.toString()));
                    }));
  }

  private void schedule(long millis) {
    vertx.cancelTimer(timer);
    timer = vertx.setTimer(millis, fired -> tick());
  }

  private void tick() {
    routes.tick(System.nanoTime());
    if (routes.isBusy() || !calls.isEmpty()) {
      schedule(TICK_MILLIS);
      return;
    }
    busy.tryComplete();
    if (routes.hasLinks()) {
      schedule(Batches.MAX_IDLE.toMillis());
    }
  }

  private void subscribe() {
    subscribed = true;
    mesh.follow(this::onEvent)
        .onSuccess(following -> mesh.refresh())
        .onFailure(
            cause -> {
              subscribed = false;
              if (!hasWarned) {
                hasWarned = true;
                LOG.warn(
                    "mesh {}: this JVM does not receive the events of its controller, so an ask may"
                        + " wait until its timeout: {}",
                    mesh.name(),
                    cause.getMessage());
              }
            });
  }

  private void refresh() {
    stale = false;
    refreshed = withMaxDelay(mesh.refresh()).onComplete(known -> drainSoon());
  }

  private void onEvent(MeshEvent event) {
    routes.onEvent(event);
    if (event.kind() == MeshEvent.Kind.RESIZED && event.ranks().size() > mesh.size()) {
      refresh();
    } else if (event.kind() == MeshEvent.Kind.CONTROLLER_LOST) {
      shortcuts.clear();
      subscribed = false;
      stale = true;
    }
  }
}
