package examples;

import dev.vertxmesh.ActorMeshController;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;

/** A verticle whose mesh stops with it. */
public final class ScoreSupervisor extends VerticleBase {

  @Override
  public Future<?> start() {
    return Mesh.create(vertx).findProcs("pool").compose(this::supervise);
  }

  private Future<?> supervise(ProcMesh procs) {
    // tag::controller[]
    ActorSpec spec = ActorSpec.of("scores", ScoreVerticle.class).restart(Restart.onFailure());
    ActorMeshController scores = new ActorMeshController(procs, spec);
    return vertx
        .deployVerticle(scores)
        .compose(deployed -> scores.mesh().ask(JsonObject.of("text", "hello")));
    // end::controller[]
  }
}
