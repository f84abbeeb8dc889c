package dev.vertxmesh.controller;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.runtime.AgentVerticle;
import io.vertx.core.Future;
import java.util.Optional;

/**
 * The controller of a mesh as a verticle. Deploying it spawns the mesh, and completes once every
 * rank runs; undeploying it stops the mesh. After the mesh has terminated, the controller answers
 * late subscribers for a while.
 */
public final class MeshController extends AgentVerticle {

  private Optional<MeshKind> kind = Optional.empty();
  private Controller controller;

  /** Controls the mesh that {@code config()} describes: a {@link SpawnMesh}, and settings. */
  public MeshController() {}

  /** Controls the mesh that {@code config()} describes, which need not name its kind. */
  public MeshController(MeshKind kind) {
    this.kind = Optional.of(kind);
  }

  MeshController(Controller controller) {
    this.controller = controller;
  }

  @Override
  protected Future<?> start() {
    return (controller == null ? configure() : Future.succeededFuture())
        .compose(ready -> controller.start(() -> Deployments.undeploy(context)));
  }

  private Future<?> configure() {
    ControllerContext.MeshConfig configured = ControllerContext.MeshConfig.from(kind, config());
    requireConsistent(configured.spec());
    VertxNode node = new VertxNode(vertx);
    controller = new Controller(node, configured);
    return node.requireNoService(configured.spec());
  }

  /** Refuses the fields that a controller verticle cannot obey. */
  private void requireConsistent(SpawnMesh spec) {
    if (kind.isPresent() && kind.get() != spec.kind()) {
      throw new IllegalArgumentException(
          "mesh:%s cannot control '%s', which is a mesh of %s: remove 'kind' from the configuration, or deploy mesh:%3$s"
              .formatted(kind.get().text(), spec.mesh(), spec.kind().text()));
    }
    if (spec.persistent().orElse(false)) {
      throw new IllegalArgumentException(
          "mesh '%s' stops with its controller verticle, so it cannot be persistent: remove 'persistent' from the configuration, or spawn it with `mesh spawn --persistent`"
              .formatted(spec.mesh()));
    }
  }

  @Override
  protected Future<?> stop() {
    return controller.stop();
  }
}
