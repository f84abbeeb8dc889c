package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.MeshKind;
import java.util.Optional;

/**
 * The {@linkplain ControllerVerticle controller verticle} of an actor mesh.
 *
 * <pre>{@code
 * ActorMeshController scores =
 *     new ActorMeshController(procs, ActorSpec.of("scores", ScoreVerticle.class));
 * vertx.deployVerticle(scores).compose(deployed -> scores.mesh().ask("how are you?"));
 * }</pre>
 */
public final class ActorMeshController extends ControllerVerticle<ActorMesh> {

  /** Controls the mesh that {@code config()} describes with the fields of {@code spawn-mesh}. */
  public ActorMeshController() {
    super(MeshKind.ACTORS, Optional.empty(), Optional.empty());
  }

  /** Controls actors on each of {@code procs}, placed as by {@link ProcMesh#spawn}. */
  public ActorMeshController(ProcMesh procs, ActorSpec spec) {
    super(MeshKind.ACTORS, Optional.of(spec), Optional.of(procs));
  }

  @Override
  ActorMesh handle(MeshClientState state) {
    return new ActorMesh(state, state.whole(), true);
  }
}
