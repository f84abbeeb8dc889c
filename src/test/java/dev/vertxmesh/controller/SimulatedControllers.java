package dev.vertxmesh.controller;

import dev.vertxmesh.agent.AgentMetrics;
import dev.vertxmesh.agent.LocalHub;
import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** The shipped controllers and failover of one simulated host. */
public final class SimulatedControllers {

  /** What a controller has stored. Only this package can read {@code state}. */
  public record Saved(String mesh, Term term, Object state) {
    public long generation() {
      return ((SavedMesh) state).state().revision();
    }
  }

  /** The registry, without the types that are private to this package. */
  public interface Storage {
    Members membership();

    Future<Set<String>> nodes();

    Records<HostRecord> hosts();

    Records<ProcRecord> procs();

    Records<MeshRecord> meshes();

    Records<Saved> saved();

    Future<Long> nextEpoch();

    <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask);
  }

  /** The context of a verticle. */
  public interface Deployment {

    /** Runs {@code work} on this context, and completes on the caller's. */
    Future<Void> call(Supplier<Future<?>> work);

    /** Cancels the timers and closes the endpoints of this context. */
    void close();
  }

  /** What the host provides. */
  public interface Environment {
    Scheduler scheduler();

    Transport transport(long takeovers);

    Storage storage();

    Quorum quorum();

    Deployment newDeployment();
  }

  private final Environment host;
  private final Settings settings;
  private final Node node;
  private final Failover failover;
  private final Endpoint handovers;
  private final Map<Controller, Deployment> deployed = new LinkedHashMap<>();

  public SimulatedControllers(Environment host, Settings settings) {
    this.host = host;
    this.settings = settings;
    this.node = new Node();
    this.failover = new Failover(node, settings);
    this.handovers =
        host.transport(0)
            .endpoint(Addresses.spawn(host.storage().membership().localNode()), Long.MAX_VALUE)
            .on(Action.TAKE_OVER, MeshQuery.class, failover::onHandover);
  }

  public Future<?> start() {
    return handovers.open().compose(open -> failover.start());
  }

  /** Spawns a resident mesh. */
  public Future<MeshState> spawn(SpawnMesh spec) {
    return Controller.spawn(node, spec, settings, Optional.empty())
        .map(MeshSpawnService.SpawnedMesh::state);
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

  private final class Node implements ControllerNode {
    private final MeshRegistry registry = new StorageAdapter(host.storage());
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
    public Future<?> deploy(Controller controller) {
      Deployment deployment = host.newDeployment();
      return deployment
          .call(() -> controller.start(() -> undeploy(controller)))
          .onSuccess(started -> deployed.put(controller, deployment))
          .onFailure(failure -> deployment.close());
    }
  }

  private static final class StorageAdapter implements MeshRegistry {
    private final Storage storage;
    private final IdentityHashMap<Saved, SavedMesh> decoded = new IdentityHashMap<>();

    StorageAdapter(Storage storage) {
      this.storage = storage;
    }

    /** Passes the state through JSON, so that a successor only gets what can be stored. */
    private static SavedMesh decode(Saved saved) {
      return SavedMesh.of(((SavedMesh) saved.state()).toRecord(saved.term()));
    }

    @Override
    public Members membership() {
      return storage.membership();
    }

    @Override
    public Future<Set<String>> nodes() {
      return storage.nodes();
    }

    @Override
    public Records<HostRecord> hosts() {
      return storage.hosts();
    }

    @Override
    public Records<ProcRecord> procs() {
      return storage.procs();
    }

    @Override
    public Records<MeshRecord> meshes() {
      return storage.meshes();
    }

    @Override
    public Future<Long> nextEpoch() {
      return storage.nextEpoch();
    }

    @Override
    public Future<Boolean> save(Term term, SavedMesh mesh) {
      return storage.saved().put(new Saved(mesh.spec().mesh(), term, mesh));
    }

    @Override
    public Future<Optional<SavedMesh>> load(MeshRecord mesh) {
      return storage
          .saved()
          .get(mesh.name())
          .map(
              found ->
                  found
                      .filter(saved -> saved.term().epoch() == mesh.epoch())
                      .map(saved -> decoded.computeIfAbsent(saved, StorageAdapter::decode)));
    }

    @Override
    public Future<Boolean> delete(Term term, SavedMesh mesh) {
      return storage.saved().remove(new Saved(mesh.spec().mesh(), term, mesh));
    }

    @Override
    public <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask) {
      return storage.askController(mesh, patience, ask);
    }
  }
}
