package dev.vertxmesh;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;

/**
 * A mesh of actors: verticles that take casts and asks.
 *
 * <pre>{@code
 * scores.cast(new JsonObject().put("threshold", 3));              // to all
 * scores.at("hosts", 1).cast("flush");                            // to those on the second host
 * scores.ask(0, "how many?", Integer.class).onSuccess(this::add); // one answer
 * scores.ask("how many?").onSuccess(answers -> sum(answers));     // an answer from each
 * }</pre>
 *
 * <p>A body is anything that the event bus can carry. Ranks that have ended are sent nothing: a
 * cast reports them as missed, and an ask answers for them at once, with the event of their end.
 */
public final class ActorMesh extends MeshHandle<ActorMesh> {

  ActorMesh(MeshClientState mesh, Region region, boolean owned) {
    super(mesh, region, owned);
  }

  @Override
  ActorMesh view(Region other) {
    return new ActorMesh(mesh(), other, owned());
  }

  /**
   * Sends {@code body} to the inbox of each rank: one message for each proc concerned. Whether an
   * actor then deals with it is not known: use {@link #ask} for that.
   *
   * @return completed when each proc has accepted it or could not be reached, after 16 s at most;
   *     failed if the event bus has no codec for the body
   */
  public Future<CastResult> cast(Object body) {
    return client().call(() -> toAll().cast(body).map(result -> result.in(region())));
  }

  /**
   * As {@link #cast(Object)}, to some ranks of this view.
   *
   * @return failed also if there are none, or the view has no such ranks
   */
  public Future<CastResult> cast(Ranks ranks, Object body) {
    return client().call(() -> messenger(ranks).cast(body).map(result -> result.in(region())));
  }

  /**
   * As {@link #cast(Object)}, to one rank of this view.
   *
   * @return failed also if its inbox did not take the message, saying why
   */
  public Future<Void> cast(int rank, Object body) {
    return cast(Ranks.of(rank), body)
        .map(
            result -> {
              if (!result.isComplete()) {
                CastResult.Missed missed = result.missed().get(0);
                throw new MeshException(missed.problem(), missed.cause().stream().toList());
              }
              return null;
            });
  }

  /** As {@link #ask(Object, Duration)}, with the timeout {@code mesh.ask.timeout}. */
  public Future<ValueMesh<Answer>> ask(Object body) {
    return ask(body, defaultTimeout());
  }

  /**
   * Sends {@code body} to the inbox of each rank, and collects the replies.
   *
   * @param timeout how long an actor may take; its proc gets a second more to report that it did
   *     not answer
   * @return an answer for each rank of this view, in order; failed only if the event bus has no
   *     codec for the body, or no host is left in the cluster
   */
  public Future<ValueMesh<Answer>> ask(Object body, Duration timeout) {
    return client().call(() -> toAll().ask(body, timeout));
  }

  /** As {@link #ask(Ranks, Object, Duration)}, with the timeout {@code mesh.ask.timeout}. */
  public Future<ValueMesh<Answer>> ask(Ranks ranks, Object body) {
    return ask(ranks, body, defaultTimeout());
  }

  /**
   * As {@link #ask(Object, Duration)}, of some ranks of this view.
   *
   * @return an answer for each of {@code ranks}, in their order; failed also if there are none, or
   *     the view has no such ranks
   */
  public Future<ValueMesh<Answer>> ask(Ranks ranks, Object body, Duration timeout) {
    return client().call(() -> messenger(ranks).ask(body, timeout));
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
   * @param type of the reply, as in {@link Answer#as}
   * @return what it replied; failed with a {@link MeshException} if it did not, saying why
   */
  public <T> Future<T> ask(int rank, Object body, Class<T> type, Duration timeout) {
    return ask(Ranks.of(rank), body, timeout).map(answers -> answers.get(0).as(type));
  }

  /**
   * As {@link #ask(int, Object, Class)}, of the rank that is responsible for {@code key}: always
   * the same one, so that it can keep what belongs to the key.
   */
  public <T> Future<T> askKey(String key, Object body, Class<T> type) {
    return ask(rankOf(key), body, type);
  }

  /**
   * The rank of this view that is responsible for {@code key}: on every node the same, also after
   * restarts. {@link ActorSpec#keyMapping} decides how many keys move when the mesh is scaled.
   */
  public int rankOf(String key) {
    return mesh().record().rankOf(key, ranks());
  }

  /** As {@link #cast(int, Object)}, to the rank that is responsible for {@code key}. */
  public Future<Void> castKey(String key, Object body) {
    return cast(rankOf(key), body);
  }

  private Duration defaultTimeout() {
    return client().settings().get(MeshSettings.ASK_TIMEOUT);
  }

  /** To those that there are now: the mesh may just have been scaled down. */
  private ActorMessenger toAll() {
    return new ActorMessenger(mesh(), region().baseRanks());
  }

  private ActorMessenger messenger(Ranks ranks) {
    return new ActorMessenger(mesh(), requireBaseRanks(ranks));
  }
}
