package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.FindKeys;
import dev.vertxmesh.protocol.KeyMessages.FoundKeys;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.runtime.keys.WaitingMessages.Letter;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Sends messages to the ranks of their keys, by a copy of the controller's table. The copy may be
 * outdated, so each message names its key, and an inbox refuses those of any other. A message whose
 * key the copy lacks waits for a new one, and later messages for that key wait behind it.
 * Thread-safe.
 */
public final class KeyRouter {

  /** How long the controller may take to confirm that a key which this JVM lacks is unknown. */
  private static final long CONFIRMATION_MILLIS = 500;

  private static final int QUOTED_LENGTH = 300;

  /** The mesh of the ranks. */
  public interface Ranked {

    String name();

    long epoch();

    Future<FoundKeys> find(FindKeys query);

    /** Whether messages wait after this failure of {@link #find}, as during a failover. */
    boolean isTemporary(Throwable failure);

    /** The outcome of a message that gives up after this failure of {@link #find}. */
    Outcome outcomeOf(Throwable failure);

    /** Sends a cast or an ask, and completes on the caller's context. */
    Future<Outcome> send(
        Action action, int rank, Object body, DeliveryOptions options, BooleanSupplier recalled);
  }

  /**
   * The ranks by id, as requested when {@code source} had the read with the number {@code asOf}.
   */
  private record Copy(
      long epoch,
      String version,
      Optional<KeySource> source,
      long asOf,
      Map<String, Integer> ranks) {}

  private final Context context;
  private final Ranked mesh;
  private final WaitingMessages waiting;

  /** Empty if this JVM only calls the keys. */
  private volatile Optional<KeySource> source = Optional.empty();

  private volatile Copy copy = new Copy(-1, "", Optional.empty(), 0, Map.of());

  // Confined to the context

  /** The last message that was made before the latest conclusive request for the table. */
  private long decided;

  private Optional<Throwable> lastFailure = Optional.empty();

  public KeyRouter(WaitingMessages.Node node, Ranked mesh) {
    this.context = node.context();
    this.mesh = mesh;
    this.waiting = new WaitingMessages(node, new Fetch());
  }

  /** Lets the reads of this JVM reveal that the copy is outdated, before an inbox does. */
  public void readFrom(KeySource own) {
    source = Optional.of(own);
  }

  /** The message that refuses an unknown key. */
  public static String unknown(String mesh, String key) {
    return "'%s' has no key '%s'. If it was just added, wait for refresh()"
        .formatted(mesh, LogText.escape(LogText.truncate(key, QUOTED_LENGTH)));
  }

  /**
   * Sends a cast or an ask, and completes on the caller's context.
   *
   * @param recalled whether the sender wants a message back that has not left this JVM yet
   */
  public Future<Outcome> send(
      Action action, String key, Object body, DeliveryOptions options, BooleanSupplier recalled) {
    if (!MessageSpans.isEnabled(context)) {
      return route(action, key, body, options, recalled);
    }
    // A message that waits for the table is sent from a context that does not know its trace.
    DeliveryOptions traced = new DeliveryOptions(options);
    Consumer<Throwable> span =
        MessageSpans.send(
            context.owner().getOrCreateContext(),
            action.text() + " " + mesh.name(),
            Map.of(MessageSpans.KEY, key),
            traced);
    return route(action, key, body, traced, recalled)
        .onComplete(result -> span.accept(result.cause()));
  }

  private Future<Outcome> route(
      Action action, String key, Object body, DeliveryOptions options, BooleanSupplier recalled) {
    KeyRead read = latestRead();
    KeyEntry entry = read.entries().get(key);
    String id = entry == null ? KeyTable.idOf(key) : entry.id();
    Integer rank = currentRank(read, entry, id);
    DeliveryOptions addressed = withKey(options, id);
    if (rank != null && !waiting.has(key)) {
      return deliver(action, key, rank, body, addressed, recalled);
    }
    // The verticle of the key knows its rank, even while it drains because the key was removed.
    Optional<LocalActor> self =
        LocalActor.of(Vertx.currentContext(), mesh.name()).filter(actor -> actor.servesKey(id));
    if (self.isPresent()) {
      return deliver(action, key, self.get().rank(), body, addressed, recalled);
    }
    return waiting.hold(
        waiting.letter(action, key, WaitingMessages.snapshot(body), addressed),
        letter -> release(letter, recalled),
        entry == null && read.exists() ? Optional.of(CONFIRMATION_MILLIS) : Optional.empty());
  }

  private KeyRead latestRead() {
    Optional<KeySource> own = source;
    return own.isPresent() ? own.get().latest() : KeyRead.NONE;
  }

  /** Returns null if the copy lacks the key, or is known to be outdated for it. */
  private Integer currentRank(KeyRead read, KeyEntry entry, String id) {
    Copy table = copy;
    // A key that has left the set since the copy was made may have another rank, or none.
    boolean current =
        table.epoch() >= mesh.epoch()
            && (entry == null
                ? !read.exists()
                : table.source().equals(source) && entry.since() <= table.asOf());
    return current ? table.ranks().get(id) : null;
  }

  private static String idOf(Letter letter) {
    return letter.options().getHeaders().get(Action.Headers.KEY);
  }

  private static DeliveryOptions withKey(DeliveryOptions options, String id) {
    MultiMap headers = MultiMap.caseInsensitiveMultiMap();
    Optional.ofNullable(options.getHeaders()).ifPresent(headers::addAll);
    return new DeliveryOptions(options).setHeaders(headers.set(Action.Headers.KEY, id));
  }

  private Future<Outcome> deliver(
      Action action,
      String key,
      int rank,
      Object body,
      DeliveryOptions options,
      BooleanSupplier recalled) {
    return mesh.send(action, rank, body, options, recalled)
        .map(
            outcome -> {
              if (outcome.failure() == FailureKind.RANK_DOWN) {
                waiting.lookUp();
              }
              return outcome.succeeded() ? outcome : outcome.forKey(key, rank);
            });
  }

  private Future<Outcome> release(Letter letter, BooleanSupplier recalled) {
    if (letter.sequence() <= decided && lastFailure.isPresent()) {
      return Future.succeededFuture(mesh.outcomeOf(lastFailure.get()).notDelivered());
    }
    Integer rank = copy.ranks().get(idOf(letter));
    return rank != null
        ? deliver(
            letter.action(), letter.key(), rank, letter.body(), letter.remainingOptions(), recalled)
        : Future.succeededFuture(
            Outcome.refused(
                    Ranks.none(),
                    FailureKind.REFUSED,
                    ErrorCode.NOT_FOUND.code(),
                    unknown(mesh.name(), letter.key()))
                .notDelivered());
  }

  /** Fetches the table. It refuses only the messages that were made before the request. */
  private final class Fetch implements WaitingMessages.LookUp {

    @Override
    public Future<?> run() {
      long earlier = waiting.latest();
      Optional<KeySource> reader = source;
      long asOf = reader.map(own -> own.latest().number()).orElse(0L);
      return Contexts.<FoundKeys>future(
              context, mesh.find(new FindKeys(mesh.name(), copy.version()))::onComplete)
          .transform(
              (found, failure) -> {
                lastFailure = Optional.ofNullable(failure);
                if (failure == null) {
                  Map<String, Integer> ranks =
                      found.table().map(KeyTable::index).orElse(copy.ranks());
                  copy = new Copy(found.epoch(), found.version(), reader, asOf, ranks);
                } else if (mesh.isTemporary(failure)) {
                  return Future.failedFuture(failure);
                }
                decided = earlier;
                return Future.succeededFuture();
              });
    }

    @Override
    public boolean isReady(Letter letter) {
      KeyRead read = latestRead();
      return letter.sequence() <= decided
          || currentRank(read, read.entries().get(letter.key()), idOf(letter)) != null;
    }

    @Override
    public Outcome expired() {
      return lastFailure
          .map(mesh::outcomeOf)
          .orElseGet(
              () ->
                  Outcome.failed(
                      FailureKind.TIMEOUT,
                      "the keys of '" + mesh.name() + "' were not known in time"));
    }
  }
}
