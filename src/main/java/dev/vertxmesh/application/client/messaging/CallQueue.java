package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.application.client.messaging.Call.Content;
import dev.vertxmesh.application.client.messaging.QueuedCall.Target;
import dev.vertxmesh.application.client.messaging.Routes.Shortcut;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AwaitedCalls;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the casts and asks for one name, from its handles and its proxies, and passes them on in
 * order on the event loop of the event bus. A call to one rank in this JVM takes one of the {@link
 * Shortcuts} instead, if it can. Thread-safe.
 */
public final class CallQueue {

  private static final Logger LOG = LoggerFactory.getLogger(CallQueue.class);

  /** How many calls are routed before other work on the event loop has its turn. */
  static final int CALLS_PER_TURN = 256;

  /** What a name means on this node. Thread-safe. */
  public interface Name {

    String text();

    /** The mesh that has the name, as far as this node knows; null if it knows none. */
    ActorMessenger current();

    /** Whether this node can use its cluster. */
    boolean isUsable();

    /**
     * Looks the name up, at a limited rate, and completes on the event loop of the event bus. The
     * mesh is {@link #current} only while something refers to it.
     */
    Future<ActorMessenger> lookUp();

    /** Notes that the mesh of that epoch had no verticle for a call. */
    void onRefused(long epoch, Outcome refusal);

    /** Why the latest look-up has failed, or the latest call was refused. */
    Optional<Outcome> problem();

    /** Replaces {@code outcome} if no mesh has the name any more. Never fails. */
    Future<Outcome> explain(Outcome outcome);
  }

  private final Outbox outbox;
  private final Context context;
  private final Name name;
  private final WaitingCalls waiting;
  private final AwaitedCalls awaited;
  private final SenderBudget.Account account;
  private final Shortcuts shortcuts = new Shortcuts();
  private final Queue<QueuedCall> calls = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean drainDue = new AtomicBoolean();

  public CallQueue(Outbox outbox, Name name) {
    this.outbox = outbox;
    this.context = outbox.context();
    this.name = name;
    this.waiting = new WaitingCalls(outbox, name);
    this.awaited = AwaitedCalls.of(context.owner());
    this.account = outbox.budget().newAccount();
  }

  /**
   * Sends a cast or an ask to ranks of one mesh.
   *
   * @param ranks selects them, once the size of the mesh is known
   * @return completed on the caller's context, with outcomes that name each rank once
   */
  public Future<List<Outcome>> send(
      ActorMessenger mesh,
      Supplier<Ranks> ranks,
      Action action,
      Object body,
      DeliveryOptions options) {
    return send(new Target(mesh, null, ranks), action, body, options);
  }

  /** Sends a cast or an ask to a key of one mesh, and completes on the caller's context. */
  public Future<Outcome> sendToKey(
      ActorMessenger mesh, String key, Action action, Object body, DeliveryOptions options) {
    try {
      Optional.ofNullable(key).ifPresent(Checks::key);
    } catch (IllegalArgumentException tooLong) {
      return Future.failedFuture(tooLong);
    }
    return send(new Target(mesh, key, null), action, body, options).map(all -> all.get(0));
  }

  /**
   * As {@link #sendToKey}, to whichever mesh has the name. The call waits while there is none, and
   * while its verticle is stopped.
   *
   * @param key null for a mesh with one rank
   */
  public Future<Outcome> sendByName(
      String key, Action action, Object body, DeliveryOptions options) {
    return sendToKey(null, key, action, body, options);
  }

  private Future<List<Outcome>> send(
      Target target, Action action, Object body, DeliveryOptions options) {
    ActorMessenger mesh = target.mesh() != null ? target.mesh() : name.current();
    String keyId = target.needsTable(mesh) ? mesh.keys().idOf(target.key()) : null;
    Ranks ranks = preview(target, mesh, keyId);
    if (outbox.isClosed()) {
      return refuseAsClosed(ranks);
    }
    Context caller = context.owner().getOrCreateContext();
    Promise<List<Outcome>> promise = Contexts.promiseOn(caller);
    try {
      int lane = shortcuts.laneOf(mesh, ranks, keyId);
      Shortcut shortcut =
          ranks.size() == 1 && shortcuts.isFree(lane) ? mesh.shortcutTo(ranks.first()) : null;
      Content content =
          new Content(
              caller,
              action,
              shortcut == null
                  ? outbox.payloads().encode(body, options.getCodecName())
                  : outbox.payloads().snapshot(body, options.getCodecName()),
              MessageSpans.isEnabled(context)
                  ? beginSpan(action, mesh, keyId == null ? null : target.key(), options, promise)
                  : copyOf(options.getHeaders()),
              options.getSendTimeout());
      QueuedCall call = new QueuedCall(outbox.nextCall(), content, target, keyId, waiting, promise);
      call.addressFor(mesh);
      LocalActor.of(caller).ifPresent(sender -> onCallOf(sender, call, mesh, promise.future()));
      Optional<Outcome> refusal = call.reserve(account);
      if (refusal.isPresent()) {
        call.refuse(refusal.get());
      } else if (shortcut == null || !offer(call, mesh, shortcut, lane)) {
        occupy(lane, call);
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

  private void onCallOf(LocalActor sender, Call call, ActorMessenger mesh, Future<?> done) {
    awaited.onCall(sender, mesh == null ? name.text() : mesh.destination().name(), done);
    if (AwaitedCalls.isKnown(sender, call.sender())) {
      call.setMark(AwaitedCalls.KNOWN);
    }
  }

  /** The ranks of a call by what is known now; none if that is not enough, or they are invalid. */
  private static Ranks preview(Target target, ActorMessenger mesh, String keyId) {
    if (keyId != null) {
      Integer rank = mesh.keys().currentRank(target.key(), keyId);
      return rank == null ? Ranks.none() : Ranks.range(rank, rank + 1);
    }
    if (mesh == null || target.lacksKey(mesh)) {
      return Ranks.none();
    }
    try {
      return target.ranksIn(mesh);
    } catch (RuntimeException reportedWhenRouted) {
      return Ranks.none();
    }
  }

  /** The future has no context, because that could no longer run its handlers. */
  private static Future<List<Outcome>> refuseAsClosed(Ranks ranks) {
    return Future.succeededFuture(List.of(Outbox.CLOSED.at(ranks).notDelivered()));
  }

  private void occupy(int lane, QueuedCall call) {
    shortcuts.enter(lane);
    call.onRelease(
        () -> {
          shortcuts.leave(lane);
          call.free(account);
        });
  }

  /** Completes the call in a later turn, so that no caller's handler runs within an actor's. */
  private boolean offer(QueuedCall call, ActorMessenger mesh, Shortcut shortcut, int lane) {
    call.routeTo(mesh, shortcut.rank().first());
    Part part = call.begin(shortcut.rank());
    Consumer<Outcome> sender =
        outcome -> {
          if (outcome.wasReturnedToSender() || call.metAnotherKey(outcome)) {
            occupy(lane, call);
            Contexts.dispatch(context, () -> onReturned(call, mesh, shortcut, part, outcome));
          } else {
            call.free(account);
            completeOnSender(call, outcome);
          }
        };
    return shortcut
        .inbox()
        .offer(call.body(), call.bodyBytes(), call.markedHeaders(), call.timeoutMillis(), sender);
  }

  /** No change of routes has waited for this call, because it was on no link. */
  private void onReturned(
      QueuedCall call, ActorMessenger mesh, Shortcut shortcut, Part part, Outcome outcome) {
    if (call.isOutdated() && waiting.hasSentByNewerRoutes(call)) {
      call.markOvertaken();
    }
    if (outcome.wasReturnedToSender()) {
      mesh.onReturnedBy(shortcut.proc(), part, outcome);
    } else {
      part.takeBackIfOutdated();
    }
  }

  private static void completeOnSender(Call call, Outcome outcome) {
    try {
      call.sender().runOnContext(turn -> call.add(outcome));
    } catch (RejectedExecutionException undeployed) {
      LOG.debug("a sender has stopped before its answer came", undeployed);
    }
  }

  /** Returns the headers with the trace. A call that waits continues on another context. */
  private List<Map.Entry<String, String>> beginSpan(
      Action action, ActorMessenger mesh, String key, DeliveryOptions options, Promise<?> done) {
    DeliveryOptions traced = new DeliveryOptions(options);
    Consumer<Throwable> span =
        MessageSpans.send(
            context.owner().getOrCreateContext(),
            action.text() + " " + (mesh == null ? name.text() : mesh.destination().name()),
            key == null ? Map.of() : Map.of(MessageSpans.KEY, key),
            traced);
    done.future().onComplete(result -> span.accept(result.cause()));
    return copyOf(traced.getHeaders());
  }

  private static List<Map.Entry<String, String>> copyOf(MultiMap headers) {
    if (headers == null) {
      return List.of();
    }
    List<Map.Entry<String, String>> copy = new ArrayList<>(1);
    headers.forEach((header, value) -> copy.add(Map.entry(header, value)));
    return copy;
  }

  /** Completes once the earlier calls to {@code mesh} have been sent, or after a short timeout. */
  public Future<?> flushed(ActorMessenger mesh) {
    return Contexts.on(
        context,
        () -> {
          drain(calls.size());
          return mesh.flushed();
        });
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
    for (int routed = 0; routed < maxCalls && !calls.isEmpty(); routed++) {
      waiting.add(calls.remove());
    }
    waiting.flush();
    if (!calls.isEmpty()) {
      drainSoon();
    }
  }
}
