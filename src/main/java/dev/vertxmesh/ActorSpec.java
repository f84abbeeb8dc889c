package dev.vertxmesh;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Deployable;
import io.vertx.core.json.JsonObject;
import java.util.Optional;

/**
 * Which verticles to deploy as actors: {@code ActorSpec.of("scores", ScoreVerticle.class)}. One on
 * each proc unless given.
 */
public final class ActorSpec extends MeshSpec<ActorSpec> {

  private ActorSpec(String name, String type) {
    super(MeshKind.ACTORS, name);
    this.type = type;
  }

  /**
   * A mesh of that name, which no other mesh of the cluster may have, of verticles of this class.
   * The procs need the class on their class path; by default they have that of their host.
   */
  public static ActorSpec of(String name, Class<? extends Deployable> type) {
    return of(name, type.getName());
  }

  /** As {@link #of(String, Class)}, for a class that this JVM need not have. */
  public static ActorSpec of(String name, String className) {
    return new ActorSpec(name, className);
  }

  /** The actors on each proc, as a shape. */
  public ActorSpec perProc(Extent shape) {
    extent = shape;
    return this;
  }

  /** The {@code config()} of each actor, which gains the entry {@code "mesh"}. */
  public ActorSpec config(JsonObject json) {
    config = json.copy();
    return this;
  }

  /** The threads that the actors run on; event loops unless given. */
  public ActorSpec threading(Threading model) {
    threading = model.inMessages();
    return this;
  }

  /**
   * As {@link #threading(Threading)}.
   *
   * @deprecated use {@link dev.vertxmesh.Threading}
   */
  @Deprecated(since = "0.2")
  public ActorSpec threading(SpawnActors.Threading model) {
    return threading(Threading.valueOf(model.name()));
  }

  /**
   * Which actors are deployed again after they have ended; none unless given. An actor whose proc
   * has ended is deployed again once that is back: give its mesh a policy as well.
   */
  public ActorSpec restart(Restart policy) {
    restart = Optional.of(policy);
    return this;
  }

  /**
   * What an exception does to an actor that does not catch it; as the setting {@code
   * mesh.on-escape} of its proc says unless given, which is to end it.
   */
  public ActorSpec onEscape(EscapeAction action) {
    onEscape = Optional.of(action);
    return this;
  }

  /**
   * How many messages may wait for each actor: casts that it has not begun to handle, and asks that
   * it has not answered. One more is refused: an ask is answered at once that the actor is busy, a
   * cast has missed it. A million unless given.
   */
  public ActorSpec inbox(int messages) {
    inbox = Optional.of(messages);
    return this;
  }

  /**
   * How {@link ActorMesh#askKey} and {@link ActorMesh#castKey} select a rank; {@link
   * KeyMapping#MODULO} unless given. With {@link KeyMapping#CONSISTENT}, most keys keep their rank
   * when the mesh is scaled.
   */
  public ActorSpec keyMapping(KeyMapping mapping) {
    keyMapping = Optional.of(mapping).filter(given -> given != KeyMapping.MODULO);
    return this;
  }

  @Override
  ActorSpec self() {
    return this;
  }
}
