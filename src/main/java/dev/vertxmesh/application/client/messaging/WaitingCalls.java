package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.application.client.messaging.CallQueue.Name;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Finds the mesh and the rank for the calls to one name, and holds those that have none yet. A call
 * waits behind the earlier ones for its key, or behind all if its mesh has no table of keys.
 *
 * <p>When the name or a key gets another meaning, the calls that have not left come back here.
 * Those on their way may still be returned, so later calls wait until they have an outcome.
 */
final class WaitingCalls {

  /** The pause after a request for the table of keys has failed. */
  private static final long RETRY_MILLIS = 100;

  /** How long the controller may take to confirm that a key which this JVM lacks is unknown. */
  private static final long CONFIRMATION_MILLIS = 500;

  /** How long later calls wait for one on an outdated route. That is not sent again afterwards. */
  private static final long RETURN_MILLIS = 2 * Call.GRACE.toMillis();

  private static final class Waiter {
    private final QueuedCall call;
    private long timer = -1;

    /** Whether it goes by the copy of the table, because the controller has not answered. */
    private boolean unconfirmed;

    Waiter(QueuedCall call) {
      this.call = call;
    }
  }

  private final Outbox outbox;
  private final Vertx vertx;
  private final Name name;
  private final Map<Long, Waiter> waiting = new TreeMap<>();
  private final Map<String, Integer> waitingByKey = new HashMap<>();

  /** The calls that are on their way by an outdated route. Other threads only look them up. */
  private final Set<QueuedCall> astray = ConcurrentHashMap.newKeySet();

  private final Map<String, Integer> astrayByKey = new HashMap<>();
  private final Set<ActorMessenger> fetching = new HashSet<>();
  private ActorMessenger current;
  private ActorMessenger unflushed;
  private long era;
  private long astrayTimer = -1;

  /** The number of the latest call when a route last became outdated, and of the latest sent. */
  private long reroutedAt;

  private long reroutedBeforeSend;
  private boolean lookingUp;
  private boolean reviewDue;

  /** Completed when no call waits any more. */
  private Promise<Void> emptied = Promise.promise();

  WaitingCalls(Outbox outbox, Name name) {
    this.outbox = outbox;
    this.vertx = outbox.context().owner();
    this.name = name;
  }

  /** The mesh that has the name, or null. */
  ActorMessenger current() {
    return current;
  }

  /** Passes a new call to its mesh, or holds it. */
  void add(QueuedCall call) {
    if (followName() || reviewDue) {
      review();
    }
    ActorMessenger mesh = meshOf(call);
    boolean isBehind =
        !waiting.isEmpty()
            && (call.address().needsTable(mesh)
                ? waitingByKey.containsKey(call.address().key())
                : mesh == current);
    if (!tryRelease(call, isBehind, false)) {
      hold(call);
    }
  }

  private ActorMessenger meshOf(QueuedCall call) {
    return call.isByName() ? current : call.address().mesh();
  }

  /** Sends or refuses a call, or else starts the look-up that it needs and returns false. */
  private boolean tryRelease(QueuedCall call, boolean isBehind, boolean unconfirmed) {
    ActorMessenger mesh = meshOf(call);
    if (outbox.isClosed()) {
      call.refuse(Outbox.CLOSED);
    } else if (mesh == null || (call.isByName() && !name.isUsable())) {
      lookUp();
      return false;
    } else if (call.address().needsTable(mesh)) {
      return tryReleaseToKey(call, mesh, isBehind, unconfirmed);
    } else if (call.address().lacksKey(mesh)) {
      call.refuse(keyMissing(mesh));
    } else if ((isBehind || (mesh == current && !astray.isEmpty())) && call.self(mesh).isEmpty()) {
      return false;
    } else {
      send(call, mesh, 0);
    }
    return true;
  }

  private boolean tryReleaseToKey(
      QueuedCall call, ActorMessenger mesh, boolean isBehind, boolean unconfirmed) {
    KeyRouter keys = mesh.keys();
    String key = call.address().key();
    String id = call.keyId(keys);
    Integer rank = call.distrustsTable() ? null : keys.currentRank(key, id);
    boolean isBlocked = isBehind || astrayByKey.containsKey(key);
    if (rank != null && !isBlocked) {
      send(call, mesh, rank);
      return true;
    }
    // The verticle of the key knows its rank, even while it drains because the key was removed.
    Optional<LocalActor> self = call.self(mesh);
    if (self.isPresent()) {
      send(call, mesh, self.get().rank());
      return true;
    }
    boolean decided = keys.hasDecided(call.since());
    if (rank == null && !decided && !unconfirmed) {
      fetchKeys(mesh);
      return false;
    }
    if (rank != null || isBehind) {
      return false;
    }
    Integer copied = keys.copiedRank(id);
    if (decided && keys.lastFailure().isPresent()) {
      if (call.waitsAfter(mesh, keys.lastFailure().get())) {
        return false;
      }
      call.refuse(keys.lastFailure().get());
    } else if (copied == null) {
      call.refuse(refusal(ErrorCode.NOT_FOUND, KeyTable.unknown(mesh.destination().name(), key)));
    } else if (isBlocked) {
      return false;
    } else {
      // Later calls may have reached a rank that has refused this one.
      call.wrongKeyAt(copied).ifPresentOrElse(call::refuse, () -> send(call, mesh, copied));
    }
    return true;
  }

  private void send(QueuedCall call, ActorMessenger mesh, int rankOfKey) {
    reroutedBeforeSend = reroutedAt;
    call.routeTo(mesh, rankOfKey);
    if (unflushed != mesh) {
      flush();
      unflushed = mesh;
    }
    mesh.add(call);
  }

  /** Lets the calls leave that were passed to a mesh. */
  void flush() {
    ActorMessenger mesh = unflushed;
    unflushed = null;
    if (mesh != null) {
      mesh.flush();
    }
  }

  private Outcome keyMissing(ActorMessenger mesh) {
    String parts =
        mesh.keys() != null || mesh.destination().isOnDemand()
            ? "a verticle for each key"
            : mesh.destination().size() + " ranks";
    return refusal(
        ErrorCode.BAD_REQUEST,
        "'%s' has %s: choose one with proxy(name, type, key)".formatted(name.text(), parts));
  }

  private static Outcome refusal(ErrorCode code, String problem) {
    return Outcome.refused(Ranks.none(), FailureKind.REFUSED, code.code(), problem);
  }

  // Waiting

  private void hold(QueuedCall call) {
    if (outbox.isClosed()) {
      call.refuse(Outbox.CLOSED);
      return;
    }
    if (waiting.isEmpty()) {
      emptied = Promise.promise();
      outbox.listen(emptied.future(), this::review);
    }
    Waiter waiter = new Waiter(call);
    waiting.put(call.sequence(), waiter);
    count(waitingByKey, call, 1);
    ActorMessenger mesh = meshOf(call);
    if (call.address().needsTable(mesh) && mesh.keys().isAbsentHere(call.address().key())) {
      waiter.timer =
          vertx.setTimer(
              Math.min(CONFIRMATION_MILLIS, millisLeft(call)),
              due -> {
                waiter.unconfirmed = true;
                expireLater(waiter);
                reviewSoon();
              });
    } else {
      expireLater(waiter);
    }
  }

  /** A timer that rounds down would fire before the timeout. */
  private static long millisLeft(Call call) {
    return Math.max(1, TimeUnit.NANOSECONDS.toMillis(call.deadline() - System.nanoTime()) + 1);
  }

  private void expireLater(Waiter waiter) {
    waiter.timer =
        vertx.setTimer(
            millisLeft(waiter.call),
            due -> {
              remove(waiter);
              expired(waiter.call).onSuccess(waiter.call::refuse);
            });
  }

  private Future<Outcome> expired(QueuedCall call) {
    ActorMessenger mesh = meshOf(call);
    if (mesh == null || (call.isByName() && !name.isUsable())) {
      return Future.succeededFuture(
          name.problem().orElseGet(() -> timedOut("the name '%s' was not found")));
    }
    Outcome outcome =
        call.address().needsTable(mesh)
            ? mesh.keys().lastFailure().orElseGet(() -> timedOut("the keys of '%s' were not known"))
            : timedOut("earlier calls to '%s' did not return");
    return call.isByName() ? explain(outcome) : Future.succeededFuture(outcome);
  }

  String name() {
    return name.text();
  }

  private Outcome timedOut(String what) {
    return Outcome.failed(FailureKind.TIMEOUT, what.formatted(name.text()) + " in time");
  }

  private void remove(Waiter waiter) {
    vertx.cancelTimer(waiter.timer);
    count(waitingByKey, waiter.call, -1);
    waiting.remove(waiter.call.sequence(), waiter);
    if (waiting.isEmpty()) {
      emptied.tryComplete();
    }
  }

  private static void count(Map<String, Integer> byKey, QueuedCall call, int change) {
    byKey.merge(call.address().key(), change, (had, more) -> had + more == 0 ? null : had + more);
  }

  private void reviewSoon() {
    if (!reviewDue) {
      reviewDue = true;
      nextTurn(this::reviewIfDue);
    }
  }

  private void reviewIfDue() {
    if (reviewDue) {
      followName();
      review();
    }
  }

  /** Releases the calls that need not wait any longer, in order. */
  private void review() {
    reviewDue = false;
    Set<String> heldKeys = new HashSet<>();
    for (Waiter waiter : List.copyOf(waiting.values())) {
      QueuedCall call = waiter.call;
      String key = call.address().needsTable(meshOf(call)) ? call.address().key() : null;
      if (tryRelease(call, heldKeys.contains(key), waiter.unconfirmed)) {
        remove(waiter);
      } else {
        heldKeys.add(key);
      }
    }
    flush();
  }

  // Look-ups

  /** A look-up begins in a later turn, because it may complete at once. */
  private void lookUp() {
    if (!lookingUp) {
      lookingUp = true;
      nextTurn(() -> name.lookUp().onComplete(found -> onLookedUp()));
    }
  }

  private void onLookedUp() {
    lookingUp = false;
    if (followName() || current != null) {
      review();
    } else if (!waiting.isEmpty()) {
      lookUp();
    }
  }

  private void fetchKeys(ActorMessenger mesh) {
    if (fetching.add(mesh)) {
      nextTurn(
          () ->
              mesh.keys()
                  .fetch(outbox.latestCall())
                  .onComplete(changed -> onKeys(mesh, changed), failure -> onNoKeys(mesh)));
    }
  }

  private void onKeys(ActorMessenger mesh, boolean changed) {
    fetching.remove(mesh);
    followName();
    if (changed) {
      reroute(mesh);
    }
    review();
  }

  private void onNoKeys(ActorMessenger mesh) {
    review();
    if (waiting.isEmpty()) {
      fetching.remove(mesh);
      return;
    }
    vertx.setTimer(
        RETRY_MILLIS,
        due -> {
          fetching.remove(mesh);
          reviewSoon();
        });
  }

  private void nextTurn(Runnable task) {
    if (!outbox.isClosed()) {
      outbox.context().runOnContext(turn -> task.run());
    }
  }

  /** Requests the table again, because a rank of a key is down. Thread-safe. */
  void fetchKeysSoon(ActorMessenger mesh) {
    nextTurn(() -> fetchKeys(mesh));
  }

  /** Checks whether the name and the keys still mean a rank for which a call keeps waiting. */
  void onNoVerticle(ActorMessenger mesh, Outcome refusal) {
    name.onRefused(
        mesh.destination().epoch(), mesh.keys() == null ? refusal : refusal.withoutKeys());
    lookUp();
    if (mesh.keys() != null) {
      fetchKeys(mesh);
    }
  }

  /** A call that has timed out at a known mesh may have waited for one that is gone. */
  Future<Outcome> explain(Outcome outcome) {
    return outbox.isClosed() ? Future.succeededFuture(outcome) : name.explain(outcome);
  }

  // Changes of routes

  /** Returns whether the name has got another mesh, or its mesh other ranks. */
  private boolean followName() {
    ActorMessenger now = name.current();
    long eraNow = now == null ? 0 : now.era();
    if (now == current && eraNow == era) {
      return false;
    }
    ActorMessenger former = current;
    current = now;
    era = eraNow;
    if (former != null) {
      reroute(former);
    }
    return true;
  }

  private void reroute(ActorMessenger mesh) {
    reroutedAt = outbox.nextCall();
    for (Call call : mesh.recallOutdated()) {
      if (call instanceof QueuedCall own && own.isOf(this) && astray.add(own)) {
        count(astrayByKey, own, 1);
        vertx.cancelTimer(astrayTimer);
        astrayTimer = vertx.setTimer(RETURN_MILLIS, due -> abandonAstray());
      }
    }
  }

  private void abandonAstray() {
    astray.forEach(QueuedCall::markOvertaken);
    List.copyOf(astray).forEach(this::onFinished);
  }

  /** Whether a call that was made before the latest change of routes may have been overtaken. */
  boolean hasSentByNewerRoutes(Call call) {
    return reroutedBeforeSend > call.sequence();
  }

  /** Holds a call again, and returns a number that is above those of all calls so far. */
  long takeBack(QueuedCall call) {
    onFinished(call);
    hold(call);
    reviewSoon();
    return outbox.nextCall();
  }

  /** Called on any thread, but on the event loop for a call that was astray. */
  void onFinished(QueuedCall call) {
    if (!astray.isEmpty() && astray.remove(call)) {
      count(astrayByKey, call, -1);
      if (astray.isEmpty()) {
        vertx.cancelTimer(astrayTimer);
      }
      reviewSoon();
    }
  }
}
