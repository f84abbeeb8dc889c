package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.tracing.TracingPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * A mesh of actors: verticles that receive casts and asks.
 *
 * <pre>{@code
 * scores.cast(new JsonObject().put("threshold", 3));              // to all
 * scores.at("hosts", 1).cast("flush");                            // to those on the second host
 * scores.ask(0, "how many?", Integer.class).onSuccess(this::add); // one answer
 * scores.ask("how many?").onSuccess(answers -> sum(answers));     // an answer from each
 * }</pre>
 *
 * <p>A body is anything that the event bus can carry. Nothing is sent to ranks that have stopped or
 * failed permanently: a cast reports them as missed, and an ask answers for them at once, with the
 * cause.
 *
 * <p>A rank receives each message at most once, and the messages of one sender in order, even while
 * it migrates.
 */
public final class ActorMesh extends MeshHandle<ActorMesh> {

  private static final Duration CAST_TIMEOUT = Duration.ofSeconds(10);

  ActorMesh(MeshClientState mesh, Region region, boolean owned) {
    super(mesh, region, owned);
  }

  @Override
  ActorMesh view(Region other) {
    return new ActorMesh(mesh(), other, owned());
  }

  /**
   * Waits until each rank of this view has completed its {@code start()}, so that plain requests
   * reach its consumers. Messages through this handle wait by themselves.
   *
   * <p>It also waits through failed starts, restarts and a lack of quorum. Use {@link
   * Future#timeout} for a limit.
   *
   * @return failed, with the cause, if a rank has stopped or was given up
   */
  public Future<Void> running() {
    return client()
        .call(
            () ->
                Future.future(
                    done -> mesh().awaitRunning(() -> region().baseRanks(), Ranks.none(), done)));
  }

  /**
   * Sends {@code body} to the inbox of each rank without expecting a reply. Success does not mean
   * that an actor has processed it: use {@link #ask} for that.
   *
   * @return completed when each proc has accepted it or could not be reached, after 11 s at most;
   *     failed if the event bus has no codec for the body
   */
  public Future<CastResult> cast(Object body) {
    return castAll(body, options(CAST_TIMEOUT));
  }

  /** As {@link #cast(Object)}, with headers, a codec and a timeout. */
  public Future<CastResult> castAll(Object body, DeliveryOptions options) {
    return castTo(() -> region().baseRanks(), body, options);
  }

  /**
   * As {@link #cast(Object)}, to some ranks of this view.
   *
   * @return a future that also fails if {@code ranks} is empty, or the view has no such ranks
   */
  public Future<CastResult> cast(Ranks ranks, Object body) {
    return cast(ranks, body, options(CAST_TIMEOUT));
  }

  /** As {@link #cast(Ranks, Object)}, with headers, a codec and a timeout. */
  public Future<CastResult> cast(Ranks ranks, Object body, DeliveryOptions options) {
    return castTo(() -> requireBaseRanks(ranks), body, options);
  }

  /**
   * As {@link #cast(Object)}, to one rank of this view.
   *
   * @return a future that also fails if the rank's inbox did not accept the message
   */
  public Future<Void> cast(int rank, Object body) {
    return cast(rank, body, options(CAST_TIMEOUT));
  }

  /** As {@link #cast(int, Object)}, with headers, a codec and a timeout. */
  public Future<Void> cast(int rank, Object body, DeliveryOptions options) {
    return sendToOne(Action.CAST, () -> rank, body, options, Void.class);
  }

  /** As {@link #ask(Object, Duration)}, with the timeout {@code mesh.ask.timeout}. */
  public Future<ValueMesh<Answer>> ask(Object body) {
    return ask(body, defaultTimeout());
  }

  /**
   * Sends {@code body} to the inbox of each rank, and collects the replies.
   *
   * @param timeout how long an actor may take; its proc has one more second to report the timeout
   * @return an answer for each rank of this view, in order; failed only if the event bus has no
   *     codec for the body, or no host is left in the cluster
   */
  public Future<ValueMesh<Answer>> ask(Object body, Duration timeout) {
    return withTimeout(timeout, options -> askAll(body, options));
  }

  /** As {@link #ask(Object)}, with headers, a codec and a timeout. */
  public Future<ValueMesh<Answer>> askAll(Object body, DeliveryOptions options) {
    return askRanks(() -> region().baseRanks(), body, options);
  }

  /** As {@link #ask(Ranks, Object, Duration)}, with the timeout {@code mesh.ask.timeout}. */
  public Future<ValueMesh<Answer>> ask(Ranks ranks, Object body) {
    return ask(ranks, body, defaultTimeout());
  }

  /**
   * As {@link #ask(Object, Duration)}, of some ranks of this view.
   *
   * @return an answer for each of {@code ranks}, in their order; it also fails if {@code ranks} is
   *     empty, or the view has no such ranks
   */
  public Future<ValueMesh<Answer>> ask(Ranks ranks, Object body, Duration timeout) {
    return withTimeout(timeout, options -> ask(ranks, body, options));
  }

  /** As {@link #ask(Ranks, Object)}, with headers, a codec and a timeout. */
  public Future<ValueMesh<Answer>> ask(Ranks ranks, Object body, DeliveryOptions options) {
    return askRanks(() -> requireBaseRanks(ranks), body, options);
  }

  /** As {@link #ask(int, Object, Class)}, for an answer of any type. */
  public Future<Object> ask(int rank, Object body) {
    return ask(rank, body, Object.class);
  }

  /** As {@link #ask(int, Object, Class, Duration)}, with the timeout {@code mesh.ask.timeout}. */
  public <T> Future<T> ask(int rank, Object body, Class<T> type) {
    return ask(rank, body, type, defaultTimeout());
  }

  /**
   * Asks one rank of this view.
   *
   * @param type the type of the reply, as in {@link Answer#as}
   * @return the reply; failed with a {@link MeshException} if there is none
   */
  public <T> Future<T> ask(int rank, Object body, Class<T> type, Duration timeout) {
    return withTimeout(timeout, options -> ask(rank, body, type, options));
  }

  /** As {@link #ask(int, Object, Class)}, with headers, a codec and a timeout. */
  public <T> Future<T> ask(int rank, Object body, Class<T> type, DeliveryOptions options) {
    return sendToOne(Action.ASK, () -> rank, body, options, type);
  }

  /**
   * As {@link #ask(int, Object, Class)}, to the rank that is responsible for {@code key}. See
   * {@link #rankOf}. In a mesh of {@link Mesh#perKey}, it asks the verticle of that key, and fails
   * with the {@linkplain MeshException#code code} 404 if there is none.
   */
  public <T> Future<T> askKey(String key, Object body, Class<T> type) {
    return withTimeout(defaultTimeout(), options -> askKey(key, body, type, options));
  }

  /** As {@link #askKey(String, Object, Class)}, with headers, a codec and a timeout. */
  public <T> Future<T> askKey(String key, Object body, Class<T> type, DeliveryOptions options) {
    return sendToKey(Action.ASK, key, body, options, type);
  }

  /**
   * Returns the rank of this view that is responsible for {@code key}. It is the same on every node
   * and after restarts. {@link ActorSpec#keyMapping} decides how many keys move when the mesh is
   * scaled.
   */
  public int rankOf(String key) {
    return mesh().record().rankOf(key, ranks());
  }

  /** As {@link #cast(int, Object)}, to the rank that is responsible for {@code key}. */
  public Future<Void> castKey(String key, Object body) {
    return castKey(key, body, options(CAST_TIMEOUT));
  }

  /** As {@link #castKey(String, Object)}, with headers, a codec and a timeout. */
  public Future<Void> castKey(String key, Object body, DeliveryOptions options) {
    return sendToKey(Action.CAST, key, body, options, Void.class);
  }

  /**
   * Returns an object whose methods {@linkplain #ask(int, Object, Class) ask} the only rank of this
   * view, which {@linkplain MeshContext#serve serves} the same interface. It is thread-safe, and
   * stays valid across restarts and moves.
   *
   * <pre>{@code
   * Billing billing = singleton.proxy(Billing.class);
   * billing.book(payment).onSuccess(this::print);
   * }</pre>
   *
   * @throws IllegalArgumentException if a method is overloaded or returns no {@link Future}, or if
   *     this view has several ranks
   */
  public <T> T proxy(Class<T> type) {
    T proxy = createProxy(type, null, (body, options) -> askOne(() -> 0, body, options));
    if (ranks() != 1) {
      throw new IllegalArgumentException(
          "'%s' has %s ranks: choose one with proxy(%s.class, key), or with at(dimension, index)"
              .formatted(name(), ranks(), type.getSimpleName()));
    }
    return proxy;
  }

  /**
   * As {@link #proxy(Class)}, for the rank that is {@linkplain #rankOf responsible} for {@code key}
   * at the time of each call. It is cheap enough to be created for one call.
   */
  public <T> T proxy(Class<T> type, String key) {
    TypedProxy.requireKey(name(), key);
    if (!mesh().isKeyed() && !mesh().isOnDemand()) {
      return createProxy(type, key, (body, options) -> askOne(() -> rankOf(key), body, options));
    }
    return createProxy(
        type, key, (body, options) -> mesh().calls().sendByName(key, Action.ASK, body, options));
  }

  private <T> T createProxy(
      Class<T> type, String key, BiFunction<Object, DeliveryOptions, Future<Outcome>> ask) {
    return TypedProxy.create(type, TypedProxy.Origin.of(client()), mesh().givenName(), key, ask);
  }

  private Duration defaultTimeout() {
    return mesh().askTimeout();
  }

  static DeliveryOptions options(Duration timeout) {
    return new DeliveryOptions()
        .setSendTimeout(timeout.toMillis())
        .setTracingPolicy(TracingPolicy.ALWAYS);
  }

  static <T> Future<T> withTimeout(Duration timeout, Function<DeliveryOptions, Future<T>> ask) {
    return timeout.toMillis() < 1
        ? Future.failedFuture(
            new IllegalArgumentException("an ask needs a timeout of at least 1 ms, not " + timeout))
        : ask.apply(options(timeout));
  }

  private Future<CastResult> castTo(Supplier<Ranks> ranks, Object body, DeliveryOptions options) {
    return send(Action.CAST, ranks, body, Peers.untyped(options))
        .map(outcomes -> CastResult.of(outcomes, region()));
  }

  private Future<ValueMesh<Answer>> askRanks(
      Supplier<Ranks> ranks, Object body, DeliveryOptions options) {
    return send(Action.ASK, ranks, body, Peers.untyped(options)).map(this::inRankOrder);
  }

  private <T> Future<T> sendToOne(
      Action action, IntSupplier rank, Object body, DeliveryOptions options, Class<T> type) {
    return send(action, () -> baseRank(rank.getAsInt()), body, Peers.untyped(options))
        .map(outcomes -> answer(outcomes.get(0)).as(type));
  }

  private <T> Future<T> sendToKey(
      Action action, String key, Object body, DeliveryOptions options, Class<T> type) {
    if (!mesh().isKeyed() && !mesh().isOnDemand()) {
      return sendToOne(action, () -> rankOf(key), body, options, type);
    }
    return key == null
        ? mesh().keys().refuseNullKey()
        : mesh()
            .calls()
            .sendByName(key, action, body, Peers.untyped(options))
            .map(outcome -> answer(outcome).as(type));
  }

  private Future<Outcome> askOne(IntSupplier rank, Object body, DeliveryOptions options) {
    return send(Action.ASK, () -> baseRank(rank.getAsInt()), body, options)
        .map(outcomes -> outcomes.get(0));
  }

  private Future<List<Outcome>> send(
      Action action, Supplier<Ranks> ranks, Object body, DeliveryOptions options) {
    return mesh().calls().send(mesh().messenger(), ranks, action, body, options);
  }

  private Ranks baseRank(int rank) {
    return !isSlice() && rank < ranks() ? Ranks.range(rank, rank + 1) : baseRanks(Ranks.of(rank));
  }

  private Answer answer(Outcome outcome) {
    return Answer.of(outcome, client().outbox().payloads());
  }

  private ValueMesh<Answer> inRankOrder(List<Outcome> outcomes) {
    Map<Integer, List<Answer>> runs = new TreeMap<>();
    for (Outcome outcome : outcomes) {
      Answer answer = answer(outcome);
      outcome
          .ranks()
          .runs()
          .forEach(run -> runs.put(run.start(), Collections.nCopies(run.length(), answer)));
    }
    List<Answer> answers = new ArrayList<>();
    runs.values().forEach(answers::addAll);
    return new ValueMesh<>(answers);
  }
}
