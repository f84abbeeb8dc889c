package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes the calls for the ranks of one mesh, in order, and follows its events. One timer serves
 * all calls, and runs only while some are pending.
 */
public final class ActorMessenger {

  private static final Logger LOG = LoggerFactory.getLogger(ActorMessenger.class);
  private static final long TICK_MILLIS = 50;

  /** How long messages wait for the registry, and commands for earlier messages. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(1);

  private final Outbox outbox;
  private final Context context;
  private final Vertx vertx;
  private final Destination mesh;
  private final Routes routes;
  private final KeyRouter keys;
  private final Queue<Call> calls = new ArrayDeque<>();
  private final AtomicLong era = new AtomicLong();
  private boolean drainDue;

  /** Completed when no call is pending any more. */
  private Promise<Void> busy = Promise.promise();

  /** Calls wait for this, so that they are routed by the current size of the mesh. */
  private Future<?> refreshed = Future.succeededFuture();

  private boolean connected;
  private boolean subscribed;
  private boolean hasWarned;
  private boolean stale = true;
  private long timer = -1;

  /** Creates the messenger of a mesh; {@code keys} is null unless that has a table of keys. */
  public ActorMessenger(Outbox outbox, Destination mesh, KeyRouter keys) {
    this.outbox = outbox;
    this.context = outbox.context();
    this.vertx = context.owner();
    this.mesh = mesh;
    this.keys = keys;
    this.routes = new Routes(outbox, mesh);
    busy.complete();
  }

  Destination destination() {
    return mesh;
  }

  /** Null unless the mesh has a table of keys. */
  KeyRouter keys() {
    return keys;
  }

  /** Rises whenever a new epoch of the mesh may give its keys other ranks. Thread-safe. */
  long era() {
    return era.get();
  }

  /** Returns null unless the rank is known to run in this JVM. Thread-safe. */
  Routes.Shortcut shortcutTo(int rank) {
    return routes.shortcutTo(rank);
  }

  /** Takes a call, which leaves with the next {@link #flush}. */
  void add(Call call) {
    calls.add(call);
  }

  void flush() {
    drain(CallQueue.CALLS_PER_TURN);
  }

  /** Routes an ask that took a shortcut to {@code proc}, and was returned. */
  void onReturnedBy(String proc, Part part, Outcome reason) {
    routes.onReturnedBy(proc, part, reason);
    prepare();
  }

  /** Has the outdated calls taken back, and returns those that have left already. */
  List<Call> recallOutdated() {
    List<Call> outdated = new ArrayList<>();
    calls.removeIf(call -> call.isOutdated() && outdated.add(call));
    outdated.forEach(Call::takeBack);
    return routes.recallOutdated();
  }

  /** Completes once earlier calls have been sent, or after a short timeout. */
  Future<?> flushed() {
    return withMaxDelay(
        refreshed.transform(
            known -> {
              drain(calls.size());
              return routes.opened();
            }));
  }

  /**
   * Discards the routes after the mesh was spawned again, with other procs and another controller.
   * Thread-safe.
   */
  public void reset() {
    era.incrementAndGet();
    context.runOnContext(
        turn -> {
          recallOutdated();
          routes.forget(
              Outcome.failed(FailureKind.RANK_DOWN, "its mesh has terminated")
                  .at(Ranks.range(0, Integer.MAX_VALUE)));
          subscribed = false;
        });
  }

  /** As {@link #reset}, but waiting messages go to the new mesh, which has the same ranks. */
  public void resume() {
    if (keys != null) {
      era.incrementAndGet();
    }
    context.runOnContext(
        turn -> {
          routes.onNewEpoch();
          recallOutdated();
          subscribed = false;
        });
  }

  private Future<?> withMaxDelay(Future<?> work) {
    return Deadlines.within(vertx, MAX_DELAY, "waiting", work).otherwiseEmpty();
  }

  private void drainSoon() {
    if (!drainDue) {
      drainDue = true;
      context.runOnContext(
          turn -> {
            drainDue = false;
            flush();
          });
    }
  }

  private void drain(int maxCalls) {
    if (outbox.isClosed()) {
      failAll(part -> part.settleAll(Outbox.CLOSED));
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
      subscribed = false;
      stale = true;
    }
  }
}
