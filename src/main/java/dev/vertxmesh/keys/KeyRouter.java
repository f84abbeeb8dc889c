package dev.vertxmesh.keys;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.KeyMessages.FindKeys;
import dev.vertxmesh.protocol.KeyMessages.FoundKeys;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.shareddata.Shareable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends messages to the ranks of their keys, by a copy of the controller's table. The copy may be
 * outdated, so each message names its key, and an inbox refuses those of any other. A message whose
 * key the copy lacks waits for a new one, and later messages for that key wait behind it.
 * Thread-safe.
 */
public final class KeyRouter {

  /** The outcome of a message whose sender is gone. */
  public static final Outcome CLOSED =
      Outcome.failed(FailureKind.UNREACHABLE, "the sender's Vert.x is closed").notDelivered();

  /** How long the controller may take to confirm that a key which this JVM lacks is unknown. */
  private static final long CONFIRMATION_MILLIS = 500;

  private static final long RETRY_MILLIS = 100;
  private static final long MAX_WAITING_BYTES = 64L << 20;
  private static final long BYTES_PER_MESSAGE = 512;
  private static final int QUOTED_LENGTH = 300;

  /** The mesh of the ranks. */
  public interface Ranked {

    String name();

    long epoch();

    /** Runs {@code task} if Vert.x closes before {@code until} completes. */
    void onClose(Future<?> until, Runnable task);

    Future<FoundKeys> find(FindKeys query);

    /** Whether messages wait after this failure of {@link #find}, as during a failover. */
    boolean isTemporary(Throwable failure);

    /** The outcome of a message that gives up after this failure of {@link #find}. */
    Outcome outcomeOf(Throwable failure);

    /** Sends a cast or an ask, and completes on the caller's context. */
    Future<Outcome> send(Action action, int rank, Object body, DeliveryOptions options);
  }

  /** The ranks by id, as requested when this JVM had the read with the number {@code asOf}. */
  private record Copy(long epoch, String version, long asOf, Map<String, Integer> ranks) {}

  private record Letter(Action action, String key, Object body, DeliveryOptions options) {}

  private record Waiter(Letter letter, long bytes, long since, Promise<Outcome> outcome) {}

  private final Context context;
  private final Ranked mesh;
  private final KeySource source;
  private final Map<String, Integer> waitingByKey = new ConcurrentHashMap<>();
  private final AtomicLong waitingBytes = new AtomicLong();
  private volatile Copy copy = new Copy(-1, "", 0, Map.of());

  // Confined to the context

  /** The waiting messages in their order, by the ids of their timers. */
  private final Map<Long, Waiter> waiters = new LinkedHashMap<>();

  private Optional<Throwable> lastFailure = Optional.empty();
  private Optional<Promise<Void>> fetching = Optional.empty();

  public KeyRouter(Vertx vertx, Ranked mesh, KeySource source) {
    this.context = Contexts.eventBus(vertx);
    this.mesh = mesh;
    this.source = source;
  }

  /** The message that refuses an unknown key. */
  public static String unknown(String mesh, String key) {
    return "'%s' has no key '%s'. If it was just added, wait for refresh()"
        .formatted(mesh, LogText.escape(LogText.truncate(key, QUOTED_LENGTH)));
  }

  /** Sends a cast or an ask, and completes on the caller's context. */
  public Future<Outcome> send(Action action, String key, Object body, DeliveryOptions options) {
    if (!MessageSpans.isEnabled(context)) {
      return route(action, key, body, options);
    }
    // A message that waits for the table is sent from a context that does not know its trace.
    DeliveryOptions traced = new DeliveryOptions(options);
    Consumer<Throwable> span =
        MessageSpans.send(
            context.owner().getOrCreateContext(),
            action.text() + " " + mesh.name(),
            Map.of(MessageSpans.KEY, key),
            traced);
    return route(action, key, body, traced).onComplete(result -> span.accept(result.cause()));
  }

  private Future<Outcome> route(Action action, String key, Object body, DeliveryOptions options) {
    KeyRead read = source.latest();
    KeyEntry entry = read.entries().get(key);
    Copy table = copy;
    // A key that has left the set since the copy was made may have another rank, or none.
    boolean current =
        table.epoch() >= mesh.epoch()
            && (entry == null ? !read.exists() : entry.since() <= table.asOf());
    String id = entry == null ? KeyTable.idOf(key) : entry.id();
    Integer rank = table.ranks().get(id);
    DeliveryOptions addressed = withKey(options, id);
    if (current && rank != null && !waitingByKey.containsKey(key)) {
      return deliver(new Letter(action, key, body, addressed), rank);
    }
    // The verticle of the key knows its rank, even while it drains because the key was removed.
    Optional<LocalActor> self =
        LocalActor.of(Vertx.currentContext(), mesh.name()).filter(actor -> actor.servesKey(id));
    if (self.isPresent()) {
      return deliver(new Letter(action, key, body, addressed), self.get().rank());
    }
    Object snapshot =
        body instanceof Shareable mutable
            ? mutable.copy()
            : body instanceof byte[] bytes ? bytes.clone() : body;
    return hold(new Letter(action, key, snapshot, addressed), entry == null && read.exists());
  }

  private static DeliveryOptions withKey(DeliveryOptions options, String id) {
    MultiMap headers = MultiMap.caseInsensitiveMultiMap();
    Optional.ofNullable(options.getHeaders()).ifPresent(headers::addAll);
    return new DeliveryOptions(options).setHeaders(headers.set(Action.Headers.KEY, id));
  }

  private Future<Outcome> deliver(Letter letter, int rank) {
    return mesh.send(letter.action(), rank, letter.body(), letter.options())
        .map(
            outcome -> {
              if (outcome.failure() == FailureKind.RANK_DOWN) {
                context.runOnContext(turn -> fetch());
              }
              return outcome;
            });
  }

  private Future<Outcome> hold(Letter letter, boolean unknownHere) {
    long bytes = BYTES_PER_MESSAGE + letter.key().length() + HeapSize.of(letter.body());
    if (waitingBytes.get() > MAX_WAITING_BYTES) {
      return Future.succeededFuture(
          Outcome.refused(
                  Ranks.none(),
                  FailureKind.BUSY,
                  ErrorCode.UNAVAILABLE.code(),
                  "busy: too many messages wait for the keys of '" + mesh.name() + "'")
              .notDelivered());
    }
    waitingBytes.addAndGet(bytes);
    waitingByKey.merge(letter.key(), 1, Integer::sum);
    Waiter waiter = new Waiter(letter, bytes, System.nanoTime(), Contexts.promise(context.owner()));
    long timeout = letter.options().getSendTimeout();
    context.runOnContext(
        turn -> {
          long timer =
              unknownHere
                  ? context.owner().setTimer(Math.min(timeout, CONFIRMATION_MILLIS), this::release)
                  : context.owner().setTimer(timeout, this::giveUp);
          waiters.put(timer, waiter);
          fetch();
        });
    return waiter.outcome().future();
  }

  /** Fetches the table. It decides only the messages that were waiting before the request. */
  private void fetch() {
    if (fetching.isPresent()) {
      return;
    }
    fetching = Optional.of(Promise.promise());
    mesh.onClose(
        fetching.get().future(),
        () ->
            List.copyOf(waiters.keySet())
                .forEach(timer -> finish(timer, waiter -> Future.succeededFuture(CLOSED))));
    List<Long> earlier = List.copyOf(waiters.keySet());
    long asOf = source.latest().number();
    Contexts.<FoundKeys>future(
            context, mesh.find(new FindKeys(mesh.name(), copy.version()))::onComplete)
        .onComplete(
            found -> {
              copy =
                  new Copy(
                      found.epoch(),
                      found.version(),
                      asOf,
                      found.table().map(KeyTable::index).orElse(copy.ranks()));
              lastFailure = Optional.empty();
              earlier.forEach(this::release);
              fetchForWaiters();
            },
            failure -> {
              lastFailure = Optional.of(failure);
              if (!mesh.isTemporary(failure)) {
                earlier.forEach(this::giveUp);
              }
              context.owner().setTimer(RETRY_MILLIS, due -> fetchForWaiters());
            });
  }

  private void fetchForWaiters() {
    fetching.ifPresent(Promise::complete);
    fetching = Optional.empty();
    if (!waiters.isEmpty()) {
      fetch();
    }
  }

  private void release(long timer) {
    finish(
        timer,
        waiter -> {
          Letter letter = waiter.letter();
          DeliveryOptions options = letter.options();
          Integer rank = copy.ranks().get(options.getHeaders().get(Action.Headers.KEY));
          if (rank == null) {
            return Future.succeededFuture(
                Outcome.refused(
                        Ranks.none(),
                        FailureKind.REFUSED,
                        ErrorCode.NOT_FOUND.code(),
                        unknown(mesh.name(), letter.key()))
                    .notDelivered());
          }
          long waited = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - waiter.since());
          options.setSendTimeout(Math.max(1, options.getSendTimeout() - waited));
          return deliver(letter, rank);
        });
  }

  private void giveUp(long timer) {
    Outcome outcome =
        lastFailure
            .map(mesh::outcomeOf)
            .orElseGet(
                () ->
                    Outcome.failed(
                        FailureKind.TIMEOUT,
                        "the keys of '" + mesh.name() + "' were not known in time"));
    finish(timer, waiter -> Future.succeededFuture(outcome.notDelivered()));
  }

  private void finish(long timer, Function<Waiter, Future<Outcome>> decision) {
    Waiter waiter = waiters.remove(timer);
    if (waiter != null) {
      context.owner().cancelTimer(timer);
      Future<Outcome> outcome = decision.apply(waiter);
      waitingBytes.addAndGet(-waiter.bytes());
      waitingByKey.compute(waiter.letter().key(), (key, count) -> count == 1 ? null : count - 1);
      outcome.onComplete(waiter.outcome());
    }
  }
}
