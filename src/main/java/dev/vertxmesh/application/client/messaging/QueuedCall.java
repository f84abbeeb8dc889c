package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** A call of a {@link CallQueue}, with the mesh and the rank to which it is routed at present. */
final class QueuedCall extends Call {

  /**
   * Whom a call is for.
   *
   * @param mesh null for whichever mesh has the name. Such a call also waits while no verticle runs
   * @param key null for the only rank, or if there are {@code ranks}
   * @param ranks null unless a handle has chosen them
   */
  record Target(ActorMessenger mesh, String key, Supplier<Ranks> ranks) {

    /** Whether its rank comes from the table of keys of {@code routed}, which may be null. */
    boolean needsTable(ActorMessenger routed) {
      return key != null && routed != null && routed.keys() != null;
    }

    /** Whether it names no key, although {@code routed} has several verticles. */
    boolean lacksKey(ActorMessenger routed) {
      return key == null && ranks == null && routed.destination().size() != 1;
    }

    Ranks ranksIn(ActorMessenger routed) {
      if (ranks != null) {
        return ranks.get();
      }
      int rank = key == null ? 0 : routed.destination().rankOf(key);
      return Ranks.range(rank, rank + 1);
    }
  }

  private final WaitingCalls queue;
  private final Target target;
  private final Promise<List<Outcome>> promise;
  private Runnable release = () -> {};

  /** Null while it waits in the queue. */
  private ActorMessenger mesh;

  /** The mesh for which {@link #headers} name the key, or null. */
  private ActorMessenger addressed;

  private List<Map.Entry<String, String>> headers;

  /** Its key, if its memory counts for that; otherwise null. */
  private String countedKey;

  private long era;
  private String keyId;
  private int keyRank;

  /** The latest answer that no verticle was there for it, or null. */
  private Outcome refusal;

  /** The refusal of the inbox of another key, or null. */
  private Outcome wrongKey;

  /** The number of the latest call when this one was made or taken back. */
  private long since;

  /** Whether later calls may have taken a newer route, so that it must not be sent again. */
  private boolean overtaken;

  QueuedCall(
      long sequence,
      Content content,
      Target target,
      String keyId,
      WaitingCalls queue,
      Promise<List<Outcome>> promise) {
    super(sequence, content);
    this.target = target;
    this.keyId = keyId;
    this.queue = queue;
    this.promise = promise;
    this.since = sequence;
    this.headers = chained();
  }

  Target address() {
    return target;
  }

  boolean isByName() {
    return target.mesh() == null;
  }

  boolean isOf(WaitingCalls other) {
    return queue == other;
  }

  long since() {
    return since;
  }

  String keyId(KeyRouter keys) {
    if (keyId == null) {
      keyId = keys.idOf(target.key());
    }
    return keyId;
  }

  /** Routes it to a mesh, and to the rank of its key if that mesh has a table. */
  void routeTo(ActorMessenger routed, int rankOfKey) {
    addressFor(routed);
    mesh = routed;
    era = routed.era();
    keyRank = rankOfKey;
    refusal = null;
    wrongKey = null;
  }

  /** Adds the headers by which {@code routed}, which may be null, recognizes the key. */
  void addressFor(ActorMessenger routed) {
    if (routed == addressed || target.key() == null) {
      return;
    }
    addressed = routed;
    headers = chained();
    if (target.needsTable(routed)) {
      headers = new ArrayList<>(headers);
      headers.removeIf(header -> header.getKey().equalsIgnoreCase(Headers.KEY));
      headers.add(Map.entry(Headers.KEY, keyId(routed.keys())));
    } else if (routed.destination().isOnDemand()) {
      headers = EntityMessages.address(action(), target.key(), sender(), headers);
    }
  }

  /** An ask may return to the entity that waits for it, through verticles of any kind. */
  private List<Map.Entry<String, String>> chained() {
    return action() == Action.ASK
        ? EntityMessages.withChain(sender(), super.headers())
        : super.headers();
  }

  void markOvertaken() {
    overtaken = true;
  }

  /** Reserves its memory, or returns why it is refused. */
  Optional<Outcome> reserve(SenderBudget.Account account) {
    countedKey = account.countsKeys() ? target.key() : null;
    return account.reserve(countedKey, heapBytes());
  }

  void free(SenderBudget.Account account) {
    account.release(countedKey, heapBytes());
  }

  /** Sets what frees its memory and its lane. */
  void onRelease(Runnable task) {
    release = task;
  }

  void release() {
    release.run();
    release = () -> {};
  }

  /** The verticle that calls itself. Its call must not wait, because its drain may wait for it. */
  Optional<LocalActor> self(ActorMessenger routed) {
    return LocalActor.of(sender(), routed.destination().name())
        .filter(
            actor ->
                target.needsTable(routed)
                    ? actor.servesKey(keyId(routed.keys()))
                    : target.ranks() == null && target.ranksIn(routed).contains(actor.rank()));
  }

  @Override
  Ranks target() {
    return target.needsTable(mesh) ? Ranks.range(keyRank, keyRank + 1) : target.ranksIn(mesh);
  }

  @Override
  List<Map.Entry<String, String>> headers() {
    return headers;
  }

  /** A shard answers a cast once its entity has it. */
  @Override
  boolean isCast() {
    return super.isCast() && (addressed == null || !addressed.destination().isOnDemand());
  }

  @Override
  void refuse(Outcome outcome) {
    try {
      super.refuse(target.ranks() == null ? outcome : outcome.at(target.ranks().get()));
    } catch (IllegalArgumentException invalid) {
      fail(invalid);
    }
  }

  @Override
  boolean isOutdated() {
    boolean moved =
        (isByName() && (mesh != queue.current() || era != mesh.era()))
            || (target.needsTable(mesh) && !mesh.keys().isAt(keyId, keyRank));
    return distrustsTable() || (moved && self(mesh).isEmpty());
  }

  @Override
  void takeBack() {
    if (overtaken) {
      refuse(Outcome.failed(FailureKind.RANK_DOWN, "its verticle has terminated"));
    } else {
      mesh = null;
      since = queue.takeBack(this);
    }
  }

  @Override
  boolean waitsAfter(Outcome outcome) {
    return waitsAfter(mesh, outcome);
  }

  boolean waitsAfter(ActorMessenger routed, Outcome outcome) {
    boolean waits = isByName() && foundNoVerticle(outcome.notDelivered()) && self(routed).isEmpty();
    if (waits) {
      refusal = outcome.notDelivered();
      queue.onNoVerticle(routed, refusal);
    }
    return waits;
  }

  /** Whether no verticle was there for a message. The failure of one is reported at once. */
  private static boolean foundNoVerticle(Outcome outcome) {
    return !outcome.mayHaveBeenProcessed()
        && (outcome.failure() == FailureKind.RANK_DOWN
            || outcome.failure() == FailureKind.UNREACHABLE)
        && outcome
            .end()
            .filter(end -> end.isFailure() && end.subject().kind() == Subject.Kind.ACTOR)
            .isEmpty();
  }

  /** Only the inbox of another key refuses in this way before the timeout. */
  @Override
  boolean metAnotherKey(Outcome answer) {
    boolean met =
        answer.failure() == FailureKind.RANK_DOWN
            && answer.reach() == Outcome.Reach.NOT_DELIVERED
            && answer.end().isEmpty()
            && target.needsTable(mesh)
            && deadline() - System.nanoTime() > 0;
    wrongKey = met ? answer : null;
    return met;
  }

  /** The refusal of the inbox of another key, if that has the rank to which it was sent last. */
  Optional<Outcome> wrongKeyAt(int rank) {
    return Optional.ofNullable(rank == keyRank ? wrongKey : null);
  }

  /** Whether it needs a table that is newer than the refusal of an inbox. */
  boolean distrustsTable() {
    return wrongKey != null;
  }

  @Override
  void finish(List<Outcome> all, Throwable failure) {
    release();
    queue.onFinished(this);
    if (failure != null || all.size() != 1 || all.get(0).succeeded()) {
      promise.complete(all, failure);
      return;
    }
    boolean unserved = isByName() && foundNoVerticle(all.get(0));
    Outcome outcome = unserved && refusal != null && mesh != null ? refusal : all.get(0);
    if (target.needsTable(mesh)) {
      outcome = outcome.forKey(target.key(), keyRank);
      if (outcome.failure() == FailureKind.RANK_DOWN) {
        queue.fetchKeysSoon(mesh);
      }
    }
    if (unserved && mesh != null) {
      queue.explain(outcome).onSuccess(this::failWith);
    } else {
      failWith(outcome);
    }
  }

  /** A timeout can arise at any step of its way, and only its sender knows all about the call. */
  private void failWith(Outcome outcome) {
    boolean timedOut =
        outcome.failure() == FailureKind.TIMEOUT
            || (outcome.failure() == FailureKind.RANK_DOWN && System.nanoTime() - deadline() >= 0);
    if (!timedOut || outcome.ranks().size() > 1) {
      promise.complete(List.of(outcome));
      return;
    }
    String problem = describe(outcome.ranks()) + ": " + outcome.problem();
    if (outcome.end().isEmpty()
        && LocalActor.of(sender()).orElse(null) instanceof LocalActor.Part entity) {
      String cycle = entity.describeCycle();
      problem += problem.endsWith(cycle) ? "" : cycle;
    }
    promise.complete(List.of(outcome.withProblem(problem)));
  }

  /** Its name, its key or its rank, and its method, as in {@code rooms[lobby].post}. */
  private String describe(Ranks rank) {
    StringBuilder text = new StringBuilder(queue.name());
    if (target.key() != null) {
      text.append('[').append(LogText.escape(target.key())).append(']');
    } else if (!rank.isEmpty() && mesh != null && mesh.destination().size() > 1) {
      text.append('[').append(rank).append(']');
    }
    headers.stream()
        .filter(header -> header.getKey().equals(Headers.ACTION))
        .forEach(method -> text.append('.').append(method.getValue()));
    return text.toString();
  }
}
