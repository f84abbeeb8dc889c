package dev.vertxmesh;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.time.Duration;

/**
 * An actor that supervises a mesh of its own kind, unless it is a leaf. It answers with its
 * incarnation, or throws if it is asked to.
 */
public final class TreeNode extends VerticleBase {

  /**
   * The root of a tree on {@code procs}. Its meshes are {@code name}, {@code name-child} and so on.
   */
  public static ActorSpec tree(String name, String procs, int levels) {
    return ActorSpec.of(name, TreeNode.class)
        .config(JsonObject.of("procs", procs, "levels", levels))
        .perProc(Extent.of("actors", levels == 1 ? 2 : 1))
        .restart(Restart.onFailure().atMost(1, Duration.ofHours(1)));
  }

  @Override
  public Future<?> start() {
    MeshContext self = MeshContext.of(context);
    return deployChild(self.meshName() + "-child")
        .compose(
            deployed -> vertx.eventBus().localConsumer(self.inbox(), this::handle).completion());
  }

  private Future<?> deployChild(String name) {
    int levels = config().getInteger("levels") - 1;
    if (levels == 0) {
      return Future.succeededFuture();
    }
    return Mesh.create(vertx)
        .findProcs(config().getString("procs"))
        .compose(
            procs -> {
              ProcMesh one = procs.ranks() == 1 ? procs : procs.at("hosts", levels % 2);
              return vertx.deployVerticle(
                  new ActorMeshController(one, tree(name, procs.name(), levels)));
            });
  }

  private void handle(Message<String> message) {
    if (message.body().equals("throw")) {
      throw new IllegalStateException("planted");
    }
    message.reply(MeshContext.of(context).incarnation());
  }
}
