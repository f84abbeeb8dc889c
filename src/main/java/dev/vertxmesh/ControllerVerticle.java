package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.controller.OwnedController;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.EscalatedFailure;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import java.util.Optional;

/**
 * The controller of a mesh as a verticle. Its deployment spawns the mesh, and completes once every
 * rank runs. Undeploying it, or the verticle that has deployed it, stops the mesh.
 *
 * <p>If an actor deploys it, and the specification has no {@linkplain MeshSpec#onFailure failure
 * handler}, that actor fails when a rank fails and is not restarted. Actors and controllers thus
 * form a supervision tree.
 *
 * @param <M> the type of the mesh's handle
 */
public abstract sealed class ControllerVerticle<M extends MeshHandle<M>> extends VerticleBase
    permits ActorMeshController, ProcMeshController, HostMeshController {

  private final MeshKind kind;
  private final Optional<MeshSpec<?>> spec;
  private final Optional<MeshHandle<?>> base;
  private volatile OwnedController controller;
  private volatile M mesh;

  ControllerVerticle(MeshKind kind, Optional<MeshSpec<?>> spec, Optional<MeshHandle<?>> base) {
    this.kind = kind;
    this.spec = spec;
    this.base = base;
  }

  abstract M handle(MeshClientState state);

  /**
   * Returns the handle of the mesh.
   *
   * @throws IllegalStateException if the deployment of this verticle has not succeeded
   */
  public final M mesh() {
    if (mesh == null) {
      throw new IllegalStateException(
          "this controller has no mesh yet: wait until its deployment has succeeded");
    }
    return mesh;
  }

  @Override
  public final Future<?> start() {
    MeshClient client =
        base.isPresent() ? base.get().client() : Mesh.create(context.owner()).client();
    return spec.isPresent() ? spawnSpecified(client, spec.get()) : spawnConfigured(client);
  }

  private Future<?> spawnSpecified(MeshClient client, MeshSpec<?> given) {
    if (given.resident) {
      throw notOwned(given.name);
    }
    return spawn(client, given.request(client, base), client.settings(), given.onFailure);
  }

  private Future<?> spawnConfigured(MeshClient client) {
    ControllerContext.MeshConfig configured =
        ControllerContext.MeshConfig.from(Optional.of(kind), config());
    SpawnMesh request = configured.spec();
    if (request.kind() != kind) {
      throw new IllegalArgumentException(
          "%s controls a mesh of %s, not of %s: remove 'kind' from its configuration"
              .formatted(getClass().getSimpleName(), kind.text(), request.kind().text()));
    }
    if (request.persistent().orElse(false)) {
      throw notOwned(request.mesh());
    }
    return spawn(client, request, configured.settings(), Optional.empty());
  }

  private static IllegalArgumentException notOwned(String name) {
    return new IllegalArgumentException(
        "mesh '%s' stops with its controller verticle, so it cannot be resident or persistent: spawn it through Mesh or `mesh spawn` instead"
            .formatted(name));
  }

  private Future<?> spawn(
      MeshClient client,
      SpawnMesh request,
      Settings settings,
      Optional<Handler<MeshEvent>> onFailure) {
    boolean handled = onFailure.isPresent() || request.owner().isPresent();
    Optional<MeshContext> supervisor =
        handled ? Optional.empty() : Caller.of(context).map(Caller::context).map(MeshContext::of);
    OwnedController starting =
        new OwnedController(
            context.owner(),
            request,
            settings,
            client.spawns().owner(onFailure),
            event -> supervisor.ifPresent(actor -> actor.fail(new EscalatedFailure(event))));
    Future<MeshRecord> started = starting.start();
    // Vert.x does not call stop() if the deployment is given up while the mesh is starting.
    CloseHooks.onClose(context, () -> started.onSuccess(late -> starting.stop()));
    return client
        .spawns()
        .open(request.mesh(), started)
        .map(
            state -> {
              controller = starting;
              mesh = handle(state);
              return null;
            });
  }

  @Override
  public final Future<?> stop() {
    return controller.stop();
  }
}
