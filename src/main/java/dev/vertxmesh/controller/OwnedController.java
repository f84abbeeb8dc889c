package dev.vertxmesh.controller;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Optional;

/**
 * A controller that its owner starts and stops. It is no child of the owner, because a failed actor
 * and its children receive no messages, and the controller must still stop the mesh.
 */
public final class OwnedController {

  private final VertxNode node;
  private final SpawnMesh spec;
  private final Handler<MeshEvent> owner;
  private final Handler<MeshEvent> onGivenUp;
  private final Controller controller;
  private volatile Future<?> deployed = Future.failedFuture("it was not started");

  /**
   * Creates a controller, which calls both handlers on its own context.
   *
   * @param onGivenUp receives the cause whenever ranks terminate without a stop request and are not
   *     restarted
   */
  public OwnedController(
      Vertx vertx,
      SpawnMesh spec,
      Settings settings,
      Handler<MeshEvent> owner,
      Handler<MeshEvent> onGivenUp) {
    this.node = spec.offerKind().isPresent() ? VertxNode.local(vertx) : VertxNode.ofOwner(vertx);
    this.spec = spec;
    this.owner = owner;
    this.onGivenUp = onGivenUp;
    this.controller =
        new Controller(
            node,
            new ControllerContext.MeshConfig(spec, settings, Optional.of(this::onEvent), false));
  }

  /** Spawns the mesh, and completes once every rank runs. */
  public Future<MeshRecord> start() {
    deployed =
        Contexts.on(
            Contexts.eventBus(node.vertx()),
            () -> node.requireNoService(spec).compose(free -> node.deploy(controller)));
    return deployed.map(done -> controller.record());
  }

  /** As {@link #start}, for ranks that their agent has already started in {@code epoch}. */
  public Future<MeshRecord> startInEpoch(long epoch) {
    controller.useEpoch(epoch);
    return start();
  }

  /** Completes when the mesh, which must have started, has stopped. */
  public Future<Void> ended() {
    return controller.ended();
  }

  /** Stops the mesh and frees its name. The controller of an ended mesh may be gone already. */
  public Future<?> stop() {
    return Contexts.on(
        Contexts.eventBus(node.vertx()), () -> controller.undeploy().otherwiseEmpty());
  }

  /** As {@link #stop}, with a deadline for the ranks, and also while the mesh is being spawned. */
  public Future<?> stopWithin(Duration deadline) {
    Contexts.dispatch(Contexts.eventBus(node.vertx()), () -> controller.beginStop(deadline));
    return deployed.transform(spawn -> spawn.succeeded() ? stop() : Future.succeededFuture());
  }

  private void onEvent(MeshEvent event) {
    owner.handle(event);
    boolean terminated = event.isEnd() && event.cause().learned() != DetectedBy.REQUEST;
    if ((terminated || event.kind() == Kind.GAVE_UP) && controller.hasGivenUp(event.ranks())) {
      onGivenUp.handle(event);
    }
  }
}
