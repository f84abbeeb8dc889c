package dev.vertxmesh;

import dev.vertxmesh.application.client.KeyClient;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.KeyAnswer;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.subscription.Subscription;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The verticles of {@link Mesh#perKey}: one for each key.
 *
 * <pre>{@code
 * devices.ask("pump-7", "status", String.class);
 * insert(row).compose(inserted -> devices.refresh());
 * }</pre>
 *
 * <p>A key receives each message at most once, and the messages of one sender in order, even while
 * it moves. No message reaches another key. A handle is thread-safe, and need not be closed.
 * Futures complete on the caller's context, and fail with a {@link MeshException}, or an
 * IllegalArgumentException for an invalid argument.
 */
public final class KeyedMesh {

  private static final Duration CAST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);
  private static final long POLL_MILLIS = 50;

  private final ActorMesh ranks;
  private final KeyClient client;

  KeyedMesh(ActorMesh ranks, KeySource source) {
    this.ranks = ranks;
    this.client = ranks.mesh().keys();
    source.askWith(this::answer);
    client.serve(source);
  }

  /** The name that was given to {@link Mesh#perKey}. */
  public String name() {
    return ranks.mesh().givenName();
  }

  /**
   * Asks the verticle of a key, at its {@linkplain MeshContext#inbox inbox}. The ask waits while
   * the key starts, restarts or moves, for at most {@code mesh.ask.timeout}.
   *
   * @param type the type of the reply, as in {@link Answer#as}
   * @return the reply; failed at once, with the {@linkplain MeshException#code code} 404, if there
   *     is no such key
   */
  public <T> Future<T> ask(String key, Object body, Class<T> type) {
    return ask(key, body, type, ranks.mesh().askTimeout());
  }

  /** As {@link #ask(String, Object, Class)}, with another timeout. */
  public <T> Future<T> ask(String key, Object body, Class<T> type, Duration timeout) {
    return ActorMesh.withTimeout(timeout, options -> ask(key, body, type, options));
  }

  /** As {@link #ask(String, Object, Class)}, with headers, a codec and a timeout. */
  public <T> Future<T> ask(String key, Object body, Class<T> type, DeliveryOptions options) {
    return send(Action.ASK, key, body, options).map(answer -> answer.as(type));
  }

  /**
   * Returns an object whose methods {@linkplain #ask(String, Object, Class) ask} the verticle of a
   * key, which {@linkplain MeshContext#serve serves} the same interface. It is cheap enough to be
   * created for one call, and the key need not exist before that call.
   *
   * @throws IllegalArgumentException if a method is overloaded or returns no {@link Future}
   */
  public <T> T proxy(Class<T> type, String key) {
    TypedProxy.requireKey(name(), key);
    return TypedProxy.create(
        type,
        TypedProxy.Origin.of(ranks.client()),
        name(),
        key,
        (body, options) -> client.route(Action.ASK, key, body, options));
  }

  /**
   * Sends {@code body} to the inbox of a key without expecting a reply.
   *
   * @return completed once the inbox has accepted it; failed at once if there is no such key
   */
  public Future<Void> cast(String key, Object body) {
    return ActorMesh.withTimeout(CAST_TIMEOUT, options -> cast(key, body, options));
  }

  /** As {@link #cast(String, Object)}, with headers, a codec and a timeout. */
  public Future<Void> cast(String key, Object body, DeliveryOptions options) {
    return send(Action.CAST, key, body, options).map(answer -> answer.as(Void.class));
  }

  private Future<Answer> send(Action action, String key, Object body, DeliveryOptions options) {
    if (key == null) {
      return client.refuseNullKey();
    }
    return client
        .route(action, key, body, Peers.untyped(options))
        .map(outcome -> Answer.of(outcome, ranks.client().outbox().payloads()));
  }

  /** Sends the ask of a JSON client. */
  private Future<KeyAnswer> answer(AskKey request) {
    Object body = new JsonArray(Collections.singletonList(request.body().orElse(null))).getValue(0);
    return ActorMesh.withTimeout(
            request.timeout().orElse(ranks.mesh().askTimeout()),
            options -> {
              request.method().ifPresent(name -> options.addHeader(Action.Headers.ACTION, name));
              return send(Action.ASK, request.key(), body, options);
            })
        .map(
            answer ->
                new KeyAnswer(
                    Optional.ofNullable(
                        answer.body() instanceof Buffer bytes
                            ? bytes.getBytes()
                            : AskReply.Reply.of(0, answer.body()).value()),
                    answer.kind().map(failed -> answer.problem()),
                    answer.kind(),
                    answer.kind().map(failed -> answer.code()),
                    answer.mayHaveBeenProcessed()));
  }

  /**
   * Has every JVM read the keys now. A standby has the active JVM do that, through the arbiter.
   *
   * @return completed once the removed keys have stopped, and the new and changed ones have had
   *     their first attempt to start. A start that hangs is waited for at most 20 s. It fails, with
   *     the cause, if the read fails or is invalid in any JVM, which stops nothing
   */
  public Future<Void> refresh() {
    return client.refreshAnywhere();
  }

  /**
   * Restarts the verticle of a key, without a back-off. Asks wait meanwhile.
   *
   * @return completed after the attempt to start; failed at once if there is no such key
   */
  public Future<Void> restart(String key) {
    return key == null
        ? client.refuseNullKey()
        : client
            .request(
                Action.RESTART_KEY, new RestartKey(client.name(), key), Ack.class, COMMAND_TIMEOUT)
            .mapEmpty();
  }

  /** The state of each key, sorted by key. It has the cause of a failure, and never the value. */
  public Future<Map<String, KeyState>> states() {
    return query(Optional.empty())
        .map(
            all -> {
              Map<String, KeyState> byKey = new TreeMap<>();
              all.keys().forEach(state -> byKey.put(state.key(), state));
              return Collections.unmodifiableMap(byKey);
            });
  }

  /** Why the latest read of the keys has failed in some JVM; empty if it has not. */
  public Future<Optional<String>> readFailure() {
    return query(Optional.of(0)).map(KeyStates::readFailure);
  }

  /**
   * Waits until the keys have been read, and all of them run. It also waits through failed reads,
   * failed starts and a lack of quorum. Use {@link Future#timeout} for a limit.
   *
   * @return failed if the verticles were {@linkplain #stop stopped}
   */
  public Future<Void> running() {
    return ranks.client().call(() -> Future.future(done -> awaitRunning(done, POLL_MILLIS)));
  }

  private void awaitRunning(Promise<Void> done, long pause) {
    query(Optional.of(0))
        .onComplete(
            (all, failure) -> {
              if (failure != null && !client.mayRunLater(Action.GET_KEYS, failure)) {
                done.fail(failure);
              } else if (failure == null && all.stopped()) {
                done.fail(
                    new MeshException(
                        FailureKind.RANK_DOWN, "'" + name() + "' is stopped: call resume()"));
              } else if (failure == null && all.read() && all.running() == all.total()) {
                done.complete();
              } else {
                ranks.client().vertx().setTimer(pause, due -> awaitRunning(done, pause + 1));
              }
            });
  }

  private Future<KeyStates> query(Optional<Integer> limit) {
    return client.request(
        Action.GET_KEYS,
        new KeyQuery(client.name(), Optional.empty(), limit),
        KeyStates.class,
        QUERY_TIMEOUT);
  }

  /** As {@link MeshHandle#subscribe}. Each event names its {@linkplain MeshEvent#keys keys}. */
  public Future<Subscription> subscribe(Handler<MeshEvent> handler) {
    return ranks.subscribe(handler);
  }

  /** As {@link #subscribe}, but only for failures and the loss of the controller. */
  public Future<Subscription> onFailure(Handler<MeshEvent> handler) {
    return ranks.onFailure(handler);
  }

  /**
   * Stops the verticles of all keys in all JVMs, and starts none until {@link #resume}.
   *
   * @param reason reported to subscribers and to later asks
   */
  public Future<Void> stop(String reason) {
    return ranks.stop(reason).mapEmpty();
  }

  /** Undoes {@link #stop}, and completes as {@link #refresh} does. Running keys are not touched. */
  public Future<Void> resume() {
    return client
        .request(Action.RESUME_KEYS, new MeshQuery(client.name()), Ack.class, COMMAND_TIMEOUT)
        .mapEmpty();
  }

  @Override
  public String toString() {
    return "KeyedMesh " + name();
  }
}
