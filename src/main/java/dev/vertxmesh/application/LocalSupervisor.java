package dev.vertxmesh.application;

import dev.vertxmesh.controller.OwnedController;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.proc.OfferedVerticle;
import dev.vertxmesh.proc.OfferedVerticles;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs the supervised verticles of this JVM, each with a controller of its own. They have their own
 * proc agent, so that neither a loss of quorum nor a handover touches them.
 */
final class LocalSupervisor {

  private final Vertx vertx;
  private final Settings settings;
  private final OfferedVerticles offers = new OfferedVerticles(Optional.empty());
  private final ProcAgent agent;
  private final Map<String, OwnedController> controllers = new ConcurrentHashMap<>();

  /** The meshes in the order in which they were first offered. */
  private final Set<String> order = Collections.synchronizedSet(new LinkedHashSet<>());

  LocalSupervisor(Vertx vertx, String proc, Settings settings) {
    this.vertx = vertx;
    this.settings = settings;
    this.agent = ProcAgent.of(proc, settings, offers);
  }

  Future<LocalSupervisor> start() {
    return vertx.deployVerticle(agent).map(this);
  }

  /** Starts the verticle. If it runs already, the offer applies from its next restart. */
  Future<MeshRecord> supervise(OfferedVerticle offer, Handler<MeshEvent> owner) {
    offers.add(offer);
    order.add(offer.spec().mesh());
    if (!controllers.containsKey(offer.spec().mesh())) {
      return spawn(offer.spec(), owner);
    }
    return Registry.of(vertx)
        .meshes()
        .get(offer.spec().mesh())
        .compose(
            found ->
                found
                    .filter(mesh -> !mesh.hasEnded())
                    .map(Future::succeededFuture)
                    .orElseGet(() -> spawn(offer.spec(), owner)));
  }

  private Future<MeshRecord> spawn(SpawnMesh spec, Handler<MeshEvent> owner) {
    OwnedController controller = new OwnedController(vertx, spec, settings, owner, givenUp -> {});
    return controller.start().onSuccess(record -> controllers.put(spec.mesh(), controller));
  }

  Future<List<String>> problems(boolean readiness) {
    return agent
        .health()
        .map(
            health ->
                readiness && !health.failures().isEmpty()
                    ? health.failures()
                    : health.reasonsToRestart());
  }

  /** Stops a verticle, and forgets its supplier and its controller. */
  Future<Void> withdraw(String mesh) {
    OwnedController controller = controllers.get(mesh);
    return (controller == null ? Future.succeededFuture() : controller.stop())
        .andThen(
            stopped -> {
              controllers.remove(mesh);
              order.remove(mesh);
              offers.remove(mesh);
            })
        .mapEmpty();
  }

  /**
   * Stops the meshes, in reverse order, before Vert.x undeploys their verticles, which would count
   * as failures.
   */
  Future<Void> stop() {
    return Deadlines.stopInReverse(
            Scheduler.of(vertx),
            settings.get(MeshSettings.ACTOR_STOP_TIMEOUT),
            List.copyOf(order),
            this::withdraw)
        .mapEmpty();
  }
}
