package dev.vertxmesh;

import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.subscription.Subscription;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.time.Duration;

/**
 * The entities of {@link Mesh#onDemand}: a verticle for each id, which its first call starts.
 *
 * <pre>{@code
 * rooms.proxy(Chat.class, "acme/lobby").post(text);
 * }</pre>
 *
 * <p>An id is any text of 1 to 256 characters. Its entity receives each message at most once, and
 * the messages of one sender in order. A handle is thread-safe, and need not be closed. Futures
 * complete on the caller's context, and fail with a {@link MeshException}, or an
 * IllegalArgumentException for an invalid argument.
 */
public final class EntityMesh {

  private final ActorMesh shards;

  EntityMesh(ActorMesh shards) {
    this.shards = shards;
  }

  /** The name that was given to {@link Mesh#onDemand}. */
  public String name() {
    return shards.name();
  }

  /**
   * Asks an entity, at its {@linkplain MeshContext#inbox inbox}. The ask waits while the entity
   * starts, moves or has another call, for at most {@code mesh.ask.timeout}.
   *
   * @param type the type of the reply, as in {@link Answer#as}
   */
  public <T> Future<T> ask(String id, Object body, Class<T> type) {
    return shards.askKey(id, body, type);
  }

  /** As {@link #ask(String, Object, Class)}, with another timeout. */
  public <T> Future<T> ask(String id, Object body, Class<T> type, Duration timeout) {
    return ActorMesh.withTimeout(timeout, options -> ask(id, body, type, options));
  }

  /** As {@link #ask(String, Object, Class)}, with headers, a codec and a timeout. */
  public <T> Future<T> ask(String id, Object body, Class<T> type, DeliveryOptions options) {
    return shards.askKey(id, body, type, options);
  }

  /**
   * Returns an object whose methods {@linkplain #ask(String, Object, Class) ask} an entity, which
   * {@linkplain MeshContext#serve serves} the same interface. It is cheap enough to be created for
   * one call.
   *
   * @throws IllegalArgumentException if a method is overloaded or returns no {@link Future}
   */
  public <T> T proxy(Class<T> type, String id) {
    return shards.proxy(type, id);
  }

  /**
   * Sends {@code body} to the inbox of an entity without expecting a reply.
   *
   * @return completed once the entity has started, and the message is queued. It is then kept until
   *     the entity takes it, also through a move
   */
  public Future<Void> cast(String id, Object body) {
    return cast(id, body, defaultOptions());
  }

  /** As {@link #cast(String, Object)}, with headers, a codec and a timeout. */
  public Future<Void> cast(String id, Object body, DeliveryOptions options) {
    return shards.castKey(id, body, options);
  }

  /**
   * Returns the state of one id, without starting it. Its rank is its shard. The status is {@code
   * NOT_EXIST} while it has no verticle, and {@code FAILED} after a failed start.
   */
  public Future<KeyState> state(String id) {
    DeliveryOptions options =
        defaultOptions().addHeader(EntityMessages.OPERATION, EntityMessages.STATE);
    return ask(id, null, JsonObject.class, options).map(EntityMessages::stateOf);
  }

  private DeliveryOptions defaultOptions() {
    return ActorMesh.options(shards.mesh().askTimeout());
  }

  /** As {@link ActorMesh#running}, for the shards. Calls wait by themselves. */
  public Future<Void> running() {
    return shards.running();
  }

  /**
   * As {@link MeshHandle#subscribe}, for the shards. The failures of entities are events of the
   * kind {@code THREW}, which count those from the same place. Starts and stops are no events.
   */
  public Future<Subscription> subscribe(Handler<MeshEvent> handler) {
    return shards.subscribe(handler);
  }

  @Override
  public String toString() {
    return "EntityMesh " + name();
  }
}
