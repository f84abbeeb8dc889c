package dev.vertxmesh.controller;

import dev.vertxmesh.agent.AgentMetrics;
import dev.vertxmesh.agent.Contexts;
import dev.vertxmesh.agent.LocalHub;
import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.controller.port.MeshRegistry;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.quorum.NodeQuorum;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** A clustered Vert.x instance as the node of controllers. */
record VertxNode(Vertx vertx, Scheduler scheduler, MeshRegistry registry)
    implements ControllerHost {

  VertxNode(Vertx vertx) {
    this(vertx, Scheduler.of(vertx), new ClusterRegistry(Registry.of(vertx)));
  }

  @Override
  public Transport transport(long takeovers) {
    return new EventBusClient(vertx, takeovers);
  }

  @Override
  public Quorum quorum() {
    return NodeQuorum.of(vertx);
  }

  @Override
  public AgentMetrics metrics() {
    return AgentMetrics.of(vertx);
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
  public Future<?> deploy(Controller controller) {
    return Contexts.deploy(vertx, () -> new MeshController(controller), new DeploymentOptions());
  }

  private record ClusterRegistry(Registry registry) implements MeshRegistry {

    @Override
    public Members membership() {
      return registry.membership();
    }

    @Override
    public Future<Set<String>> nodes() {
      return registry.nodes();
    }

    @Override
    public Records<HostRecord> hosts() {
      return registry.hosts();
    }

    @Override
    public Records<ProcRecord> procs() {
      return registry.procs();
    }

    @Override
    public Records<MeshRecord> meshes() {
      return registry.meshes();
    }

    @Override
    public Future<Long> nextEpoch() {
      return registry.nextEpoch();
    }

    @Override
    public ControllerStore controllers() {
      return registry.controllers();
    }

    @Override
    public <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask) {
      return registry.askController(mesh, patience, ask);
    }
  }
}
