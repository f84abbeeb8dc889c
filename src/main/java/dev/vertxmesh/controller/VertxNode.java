package dev.vertxmesh.controller;

import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.StartAttempt;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.LocalHub;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.function.BiFunction;

/** A Vert.x instance as the node of controllers. */
record VertxNode(
    Vertx vertx,
    Scheduler scheduler,
    MeshRegistry registry,
    BiFunction<Vertx, MeshController, Future<?>> deployer)
    implements ControllerHost {

  VertxNode(Vertx vertx) {
    this(vertx, Scheduler.of(vertx), Registry.ofCluster(vertx), VertxNode::deployListed);
  }

  private static Future<?> deployListed(Vertx vertx, MeshController controller) {
    return StartAttempt.deploy(vertx, controller, new DeploymentOptions());
  }

  /** The node for a controller that its owner stops, even while a closing Vert.x stops it too. */
  static VertxNode ofOwner(Vertx vertx) {
    return new VertxNode(
        vertx, Scheduler.of(vertx), Registry.ofCluster(vertx), Deployments::deployUnlisted);
  }

  /** The node for singletons and spread verticles, which with an arbiter need no cluster. */
  static VertxNode ofApplication(Vertx vertx) {
    return new VertxNode(
        vertx, Scheduler.of(vertx), Registry.of(vertx), Deployments::deployUnlisted);
  }

  /** The node for a mesh that runs in this JVM alone, and never waits for another. */
  static VertxNode local(Vertx vertx) {
    return new VertxNode(
        vertx, Scheduler.of(vertx), Registry.of(vertx).local(), Deployments::deployUnlisted);
  }

  @Override
  public Transport transport(long takeovers) {
    return new EventBusClient(vertx, takeovers);
  }

  @Override
  public ControllerQuorum quorum() {
    return NodeQuorum.of(vertx);
  }

  @Override
  public AgentMetrics metrics() {
    return ApplicationMeters.of(vertx);
  }

  @Override
  public Optional<LocalHub> hub() {
    return LocalHub.of(vertx);
  }

  @Override
  public LocalControllers controllers() {
    return vertx
        .sharedData()
        .<String, LocalControllers>getLocalMap(LocalControllers.class.getName())
        .computeIfAbsent("", absent -> new LocalControllers(scheduler));
  }

  @Override
  public OrphanCleaner orphans(Settings settings) {
    return OrphanCleaner.of(vertx, settings);
  }

  @Override
  public Future<?> deploy(Controller controller) {
    return Contexts.on(
        Contexts.eventBus(vertx), () -> deployer.apply(vertx, new MeshController(controller)));
  }
}
