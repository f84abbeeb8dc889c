package dev.vertxmesh.application.durable;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.tracing.TracingPolicy;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The messages between the JVMs that have a durable name: which of its ids have got stored calls,
 * and which store each JVM uses. Any of them may be lost. Confined to one event loop.
 */
final class StorePeers {

  private static final long TIMEOUT_MILLIS = 2_000;
  private static final long RETRY_MILLIS = 250;

  /** By default, Hazelcast removes a lost member after a minute. */
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

  private static final String IDS = "ids";
  private static final String STORE = "store";
  private static final String SINCE = "since";

  private final Vertx vertx;
  private final String name;
  private final String store;
  private final long since = System.currentTimeMillis();
  private final Consumer<List<String>> onCalls;
  private final Runnable onEarlierStore;
  private MessageConsumer<Object> consumer;

  /**
   * Creates the link of this JVM, without registering it.
   *
   * @param store identifies the rows that it uses
   * @param onEarlierStore is called if a JVM has had the name for longer, in another store
   */
  StorePeers(
      Vertx vertx,
      String name,
      String store,
      Consumer<List<String>> onCalls,
      Runnable onEarlierStore) {
    this.vertx = vertx;
    this.name = name;
    this.store = store;
    this.onCalls = onCalls;
    this.onEarlierStore = onEarlierStore;
  }

  /** Tells the JVMs of a name which ids have got stored calls. */
  static void notify(Vertx vertx, String name, Collection<String> ids) {
    publish(vertx, name, JsonObject.of(IDS, new JsonArray(List.copyOf(ids))));
  }

  /** Whether it is certain that no JVM of the cluster has the name. */
  static Future<Boolean> isUnserved(Vertx vertx, String name) {
    return ask(vertx, name).map(false).otherwise(ReplyFailures::hasNoConsumer);
  }

  /**
   * Registers this JVM, unless the others use another store. JVMs join one at a time, so those that
   * have joined agree, and any of them can answer for all.
   *
   * @return whether it has joined
   */
  Future<Boolean> join() {
    return vertx
        .sharedData()
        .withLock(
            Addresses.durable(name),
            JOIN_TIMEOUT.toMillis(),
            () ->
                storeOfOthers(System.nanoTime() + JOIN_TIMEOUT.toNanos())
                    .compose(
                        other ->
                            other.orElse(store).equals(store)
                                ? register().map(true)
                                : Future.succeededFuture(false)));
  }

  /** A JVM that does not answer may be busy, so it is asked until the cluster has removed it. */
  private Future<Optional<String>> storeOfOthers(long deadline) {
    return ask(vertx, name)
        .map(StorePeers::storeOf)
        .recover(
            failure -> {
              if (ReplyFailures.hasNoConsumer(failure)) {
                return Future.succeededFuture(Optional.empty());
              }
              return System.nanoTime() - deadline < 0
                  ? vertx.timer(RETRY_MILLIS).compose(due -> storeOfOthers(deadline))
                  : Future.failedFuture(
                      "the other JVMs of that name do not report their store: "
                          + ReplyFailures.describe(failure));
            });
  }

  private Future<Void> register() {
    consumer = InternalMessages.bus(vertx).consumer(Addresses.durable(name), this::onMessage);
    return consumer.completion();
  }

  /** Reaches the JVMs that have joined behind a partition. */
  void announce() {
    publish(vertx, name, own());
  }

  void close() {
    Optional.ofNullable(consumer).ifPresent(MessageConsumer::unregister);
  }

  private JsonObject own() {
    return JsonObject.of(STORE, store, SINCE, since);
  }

  private void onMessage(Message<Object> message) {
    if (message.replyAddress() != null) {
      message.reply(own());
    } else if (message.body() instanceof JsonObject body) {
      if (body.getValue(IDS) instanceof JsonArray ids) {
        onCalls.accept(ids.stream().map(String::valueOf).toList());
      }
      String other = storeOf(message).orElse(store);
      if (!other.equals(store) && body.getValue(SINCE) instanceof Number theirs) {
        long lead = since - theirs.longValue();
        if (lead > 0 || (lead == 0 && other.compareTo(store) < 0)) {
          onEarlierStore.run();
        }
      }
    }
  }

  private static Optional<String> storeOf(Message<Object> message) {
    return message.body() instanceof JsonObject body && body.getValue(STORE) instanceof String text
        ? Optional.of(text)
        : Optional.empty();
  }

  private static Future<Message<Object>> ask(Vertx vertx, String name) {
    return InternalMessages.bus(vertx)
        .request(Addresses.durable(name), new JsonObject(), options());
  }

  private static void publish(Vertx vertx, String name, JsonObject body) {
    InternalMessages.bus(vertx).publish(Addresses.durable(name), body, options());
  }

  private static DeliveryOptions options() {
    return new DeliveryOptions()
        .setSendTimeout(TIMEOUT_MILLIS)
        .setTracingPolicy(TracingPolicy.IGNORE);
  }
}
