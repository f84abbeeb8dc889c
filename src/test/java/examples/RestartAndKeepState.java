package examples;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;

/** Actors that are restarted, and what they know after it. */
public final class RestartAndKeepState {

  private RestartAndKeepState() {}

  /** Actors that are deployed again when they fail. */
  public static Future<ActorMesh> spawn(ProcMesh procs) {
    // tag::restart[]
    Future<ActorMesh> scores =
        procs.spawn(ActorSpec.of("scores", ScoreVerticle.class).restart(Restart.onFailure()));
    // end::restart[]
    return scores;
  }

  /** Keeps the state of an actor outside of it. */
  public static Future<Void> keep(Vertx vertx, MeshContext mesh, JsonObject state) {
    // tag::state[]
    Future<Void> kept =
        vertx
            .sharedData()
            .<Integer, JsonObject>getClusterWideMap("scores")
            .compose(map -> map.put(mesh.rank(), state.put("token", mesh.fencingToken())));
    // end::state[]
    return kept;
  }
}
