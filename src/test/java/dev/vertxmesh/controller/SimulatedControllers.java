package dev.vertxmesh.controller;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.LocalHub;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.runtime.orphan.RemnantProbe;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The shipped controllers and failover of one simulated host. */
public final class SimulatedControllers {

  /** The context of a verticle. */
  public interface Deployment {

    /** Runs {@code work} on this context, and completes on the caller's. */
    Future<Void> call(Supplier<Future<?>> work);

    void execute(Runnable task);

    /** Cancels the timers and closes the endpoints of this context. */
    void close();
  }

  /** What the host provides. */
  public interface Environment {
    Scheduler scheduler();

    Transport transport(long takeovers);

    MeshRegistry storage();

    Quorum quorum();

    Deployment newDeployment();
  }

  private final Environment host;
  private final Settings settings;
  private final Node node;
  private final Failover failover;
  private final OrphanCleaner orphans;
  private final Endpoint handovers;
  private final Map<Controller, Deployment> deployed = new LinkedHashMap<>();

  private boolean closing;

  public SimulatedControllers(Environment host, Settings settings) {
    this(host, settings, false);
  }

  /** The JVM of an {@code application} controls the offered meshes. */
  public SimulatedControllers(Environment host, Settings settings, boolean application) {
    this.host = host;
    this.settings = settings;
    this.node = new Node();
    this.failover =
        new Failover(node, settings, application ? ApplicationFailover::new : HostFailover.FACTORY);
    this.orphans =
        new OrphanCleaner(
            host.newDeployment()::execute,
            host.scheduler(),
            host.transport(0),
            host.storage(),
            settings);
    this.handovers =
        host.transport(0)
            .endpoint(Addresses.spawn(host.storage().membership().localNode()), Long.MAX_VALUE)
            .on(Action.SPAWN_MESH, SpawnMesh.class, this::spawn)
            .on(
                Action.GET_REMNANTS,
                RemnantProbe.Query.class,
                query -> node.remnants(query, settings))
            .on(Action.TAKE_OVER, MeshQuery.class, failover::onHandover);
  }

  public Future<?> start() {
    orphans.start();
    return handovers.open().compose(open -> failover.start());
  }

  /** Leaves the meshes of lost nodes to their leases, as a node that is no host does. */
  public void stopFailover() {
    failover.stop();
  }

  /** Refuses to deploy controllers, as a Vert.x does that is closing. */
  public void refuseDeployments(boolean refuse) {
    closing = refuse;
  }

  /** Spawns a resident mesh. */
  public Future<MeshState> spawn(SpawnMesh spec) {
    return node.spawn(spec, settings, Optional.empty());
  }

  /** Spawns a mesh that this node owns. */
  public Future<MeshState> spawnOwned(SpawnMesh spec) {
    return node.spawn(spec, settings, Optional.of(event -> {}));
  }

  /**
   * Hands over the controllers of directly placed meshes, as an application does when it leaves.
   */
  public Future<?> leave() {
    return failover.stop().transform(handedOver -> handovers.close());
  }

  /** Undeploys all controllers, which hand their meshes over. */
  public Future<?> stop() {
    failover.stop();
    handovers.close();
    return Future.join(List.copyOf(deployed.keySet()).stream().map(this::undeploy).toList());
  }

  private Future<Void> undeploy(Controller controller) {
    Deployment deployment = deployed.remove(controller);
    return deployment == null
        ? Future.failedFuture("Unknown deployment")
        : deployment.call(controller::stop).onComplete(stopped -> deployment.close());
  }

  private final class Node implements ControllerHost {
    private final MeshRegistry registry = host.storage();
    private final LocalControllers controllers = new LocalControllers(host.scheduler());

    @Override
    public Scheduler scheduler() {
      return host.scheduler();
    }

    @Override
    public Transport transport(long takeovers) {
      return host.transport(takeovers);
    }

    @Override
    public MeshRegistry registry() {
      return registry;
    }

    @Override
    public Quorum quorum() {
      return host.quorum();
    }

    @Override
    public AgentMetrics metrics() {
      return AgentMetrics.NONE;
    }

    @Override
    public Optional<LocalHub> hub() {
      return Optional.empty();
    }

    @Override
    public LocalControllers controllers() {
      return controllers;
    }

    @Override
    public OrphanCleaner orphans(Settings ignored) {
      return orphans;
    }

    @Override
    public Future<?> deploy(Controller controller) {
      if (closing) {
        return Future.failedFuture("Vert.x closed");
      }
      Deployment deployment = host.newDeployment();
      return deployment
          .call(() -> controller.start(() -> undeploy(controller)))
          .onSuccess(started -> deployed.put(controller, deployment))
          .onFailure(failure -> deployment.close());
    }
  }
}
