package dev.vertxmesh.controller;

import dev.vertxmesh.agent.AgentVerticle;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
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
    if (controller == null) {
      ControllerContext.MeshConfig order = ControllerContext.MeshConfig.from(kind, config());
      controller = new Controller(new VertxNode(vertx), order);
    }
    return controller.start(() -> Deployments.undeploy(context));
  }

  @Override
  protected Future<?> stop() {
    return controller.stop();
  }
}
