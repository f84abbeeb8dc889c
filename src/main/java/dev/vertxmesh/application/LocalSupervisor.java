package dev.vertxmesh.application;

import dev.vertxmesh.controller.OwnedController;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.proc.OfferedVerticle;
import dev.vertxmesh.proc.OfferedVerticles;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.runtime.keys.KeySources;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Runs the supervised verticles of this JVM, each with a controller of its own. They have their own
 * proc agent, so that neither a loss of quorum nor a handover touches them.
 */
final class LocalSupervisor {

  static final String CLOSING = "Vert.x is closing";

  private final Vertx vertx;
  private final Settings settings;
  private final OfferedVerticles offers = new OfferedVerticles(Optional.empty());
  private final ProcAgent agent;
  private final Map<String, OwnedController> controllers = new ConcurrentHashMap<>();

  /** The meshes in the order in which they were first offered. */
  private final Set<String> order = Collections.synchronizedSet(new LinkedHashSet<>());

  private final ActionConsumer keysEndpoint;

  /** Created by the first offer of a mesh with keys. */
  private volatile Optional<KeySources> keys = Optional.empty();

  private volatile boolean stopping;

  LocalSupervisor(Vertx vertx, String proc, Settings settings) {
    this.vertx = vertx;
    this.settings = settings;
    this.keysEndpoint =
        ActionConsumer.at(vertx, Addresses.localKeys(proc))
            .maxBodySize(settings.get(MeshSettings.MESSAGE_LIMIT));
    this.agent = ProcAgent.of(proc, settings, offers);
  }

  Future<LocalSupervisor> start() {
    return Deployments.deployUnlisted(vertx, agent).map(this);
  }

  /** Starts the verticle. If it runs already, the offer applies from its next restart. */
  Future<MeshRecord> supervise(OfferedVerticle offer, Handler<MeshEvent> owner) {
    offers.add(offer);
    order.add(offer.spec().mesh());
    return offer
        .keys()
        .map(verticles -> serve(offer.spec().mesh(), verticles.source()))
        .orElseGet(Future::succeededFuture)
        .compose(served -> findOrSpawn(offer, owner));
  }

  private Future<Void> serve(String mesh, KeySource source) {
    return Contexts.on(
        Contexts.eventBus(vertx),
        () -> {
          boolean isFirst = keys.isEmpty();
          keys = keys.or(() -> Optional.of(new KeySources(keysEndpoint)));
          keys.get().add(mesh, source);
          return isFirst ? keysEndpoint.open() : Future.succeededFuture();
        });
  }

  private Future<MeshRecord> findOrSpawn(OfferedVerticle offer, Handler<MeshEvent> owner) {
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
                    .orElseGet(() -> respawn(offer.spec(), owner)));
  }

  /** The controller of stopped keys is still there, so that they can be resumed. */
  private Future<MeshRecord> respawn(SpawnMesh spec, Handler<MeshEvent> owner) {
    return spec.isKeyed()
        ? controllers.get(spec.mesh()).stop().compose(stopped -> spawn(spec, owner))
        : spawn(spec, owner);
  }

  private Future<MeshRecord> spawn(SpawnMesh spec, Handler<MeshEvent> owner) {
    if (stopping) {
      return Future.failedFuture(CLOSING);
    }
    OwnedController controller = new OwnedController(vertx, spec, settings, owner, givenUp -> {});
    controllers.put(spec.mesh(), controller);
    return controller.start().onFailure(refused -> controllers.remove(spec.mesh(), controller));
  }

  Future<List<String>> problems(boolean readiness) {
    return agent
        .health()
        .map(
            health -> {
              List<String> unready =
                  Stream.concat(
                          health.failures().stream(), keys.flatMap(KeySources::problem).stream())
                      .toList();
              return readiness && !unready.isEmpty() ? unready : health.reasonsToRestart();
            });
  }

  /** Stops a verticle, and forgets its supplier and its controller. */
  Future<Void> withdraw(String mesh) {
    return withdraw(mesh, new ShutdownBudget(settings).withdrawal());
  }

  private Future<Void> withdraw(String mesh, Duration deadline) {
    OwnedController controller = controllers.get(mesh);
    return (controller == null ? Future.succeededFuture() : controller.stopWithin(deadline))
        .andThen(
            stopped -> {
              controllers.remove(mesh);
              order.remove(mesh);
              offers.remove(mesh);
              keys.ifPresent(sources -> sources.remove(mesh));
            })
        .mapEmpty();
  }

  /**
   * Stops the meshes, in reverse order, before Vert.x undeploys their verticles, which would count
   * as failures. That includes those that are starting: Vert.x may never finish its close if it
   * meets a parent whose child has just started.
   *
   * @param spent the time that the shutdown has taken so far
   */
  Future<Void> stop(Duration spent) {
    stopping = true;
    Duration each = new ShutdownBudget(settings).supervisedStop(spent);
    return Deadlines.stopInReverse(
            Scheduler.of(vertx), each, List.copyOf(order), mesh -> withdraw(mesh, each))
        .mapEmpty();
  }
}
