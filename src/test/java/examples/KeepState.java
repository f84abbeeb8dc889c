package examples;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;

/** State that survives the restart of an actor. */
public final class KeepState {

  private KeepState() {}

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
