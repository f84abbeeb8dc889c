package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** What the specifications of hosts, procs and actors have in common. */
public abstract sealed class MeshSpec<S extends MeshSpec<S>> permits HostSpec, ProcSpec, ActorSpec {

  private final MeshKind kind;
  private Optional<Duration> lease = Optional.empty();
  private Optional<Duration> poll = Optional.empty();
  private Optional<UpdateOrder> updateOrder = Optional.empty();
  private Optional<Duration> minHealthy = Optional.empty();

  boolean resident;
  boolean persistent;
  boolean updateExisting;
  boolean owned;
  Optional<Handler<MeshEvent>> onFailure = Optional.empty();
  String name;
  List<String> members = List.of();
  int hosts;
  Optional<Integer> replicas = Optional.empty();
  Extent extent = Extent.unity();
  String type = "";
  JsonObject config = new JsonObject();
  Threading threading = Threading.EVENT_LOOP;
  List<String> classPath = List.of();
  String jvmOptions = "";
  final Map<String, String> settings = new TreeMap<>();
  Optional<Restart> restart = Optional.empty();
  Optional<EscapeAction> onEscape = Optional.empty();
  Optional<Duration> maxWorkerExecuteTime = Optional.empty();
  Optional<Integer> inbox = Optional.empty();
  Optional<Boolean> fastFailover = Optional.empty();
  Optional<String> actorType = Optional.empty();
  Optional<KeyMapping> keyMapping = Optional.empty();

  MeshSpec(MeshKind kind, String name) {
    this.kind = kind;
    this.name = name;
  }

  abstract S self();

  /**
   * Sets how long ranks run without a message from their controller; zero means no limit. The
   * default is {@code mesh.orphan-timeout}. With a short lease, a pause of this JVM stops healthy
   * ranks; with a long one, orphans live that long.
   */
  public S lease(Duration duration) {
    lease = Optional.of(duration);
    return self();
  }

  /** Sets whether a new instance starts before the old one stops; stop-first by default. */
  public S updateOrder(UpdateOrder order) {
    updateOrder = Optional.of(order);
    return self();
  }

  /** Sets how long an updated rank must stay healthy before a rolling update continues. */
  public S minHealthy(Duration time) {
    minHealthy = Optional.of(time);
    return self();
  }

  /** Sets the controller's poll interval; {@code mesh.supervision.poll-frequency} by default. */
  public S poll(Duration frequency) {
    poll = Optional.of(frequency);
    return self();
  }

  /**
   * Sets the owner's handler. It is called on the spawning context: once for each failure, when a
   * rank is given up, and when another node stops the mesh. Use {@link MeshHandle#subscribe} for
   * restarts. Without a handler the events are logged.
   *
   * <pre>{@code
   * ActorSpec.of("scores", ScoreVerticle.class)
   *     .onFailure(event -> log.error("{}", event));
   * }</pre>
   */
  public S onFailure(Handler<MeshEvent> handler) {
    onFailure = Optional.of(handler);
    return self();
  }

  /**
   * Makes the mesh independent of this JVM: its controller runs on a host and fails over to
   * another, and the mesh runs until it is stopped. The mesh that it runs on must be resident too,
   * or this one stops with it. A resident mesh has no owner: subscribe to it instead of using
   * {@link #onFailure}.
   */
  public S resident() {
    resident = true;
    return self();
  }

  /**
   * Makes the mesh {@linkplain #resident resident}, and stores it on the hosts' disks. After a
   * restart of all hosts it comes back with its latest version and size, unless it was stopped. The
   * mesh that it runs on must be persistent as well.
   */
  public S persistent() {
    persistent = true;
    return resident();
  }

  /**
   * Lets {@code spawnOrFind} and {@link Mesh#singleton} roll an existing mesh to this class,
   * configuration, class path and JVM options, instead of failing. The latest caller wins, even if
   * it is an older version of the application.
   */
  public S updateExisting() {
    updateExisting = true;
    return self();
  }

  /** Spawns this mesh, on {@code base} if present. */
  Future<MeshClientState> spawn(MeshClient client, Optional<MeshHandle<?>> base) {
    SpawnMesh request = request(client, base);
    return resident
        ? client.spawns().spawnResident(request)
        : client.spawns().spawnOwned(request, onFailure);
  }

  /** Spawns this mesh as a resident one, or finds it. */
  Future<MeshClientState> spawnOrFind(MeshClient client, Optional<MeshHandle<?>> base) {
    resident = true;
    return client.spawns().spawnOrFind(request(client, base), updateExisting);
  }

  /** The request that {@code client} sends. A test node without hosts may adapt it. */
  SpawnMesh request(MeshClient client, Optional<MeshHandle<?>> base) {
    base.ifPresent(below -> below.extent().concat(extent));
    Optional<Region> slice = base.filter(MeshHandle::isSlice).map(MeshHandle::region);
    Map<String, UnaryOperator<SpawnMesh>> adapters =
        client.vertx().sharedData().getLocalMap(SpawnMesh.class.getName());
    return Objects.requireNonNullElse(adapters.get(""), UnaryOperator.<SpawnMesh>identity())
        .apply(request(base.map(MeshHandle::name), slice));
  }

  /**
   * Builds the spawn request. The new mesh runs on the mesh named by {@code on}, or on a {@code
   * slice} of that mesh.
   */
  SpawnMesh request(Optional<String> on, Optional<Region> slice) {
    SpawnMesh.Builder spec = builder(name);
    spec.on = on;
    spec.hosts = on.isPresent() ? 0 : hosts;
    spec.slice = slice;
    return spec.build();
  }

  /** The options of this specification, for a mesh of the given name. */
  SpawnMesh.Builder builder(String mesh) {
    if (resident && onFailure.isPresent()) {
      throw new IllegalArgumentException(
          "mesh '" + name + "' is resident and has no owner: subscribe to get its failures");
    }
    if (Stream.of(lease, poll).flatMap(Optional::stream).anyMatch(Duration::isNegative)) {
      throw new IllegalArgumentException(
          "mesh '" + name + "': the lease and the poll interval must not be negative");
    }
    SpawnMesh.Builder spec = new SpawnMesh.Builder(InternalNames.requireMesh(mesh), kind);
    spec.members = members;
    spec.extent = extent;
    spec.type = type;
    spec.config = config;
    spec.threading = threading;
    spec.classPath = classPath;
    spec.jvmOptions = jvmOptions;
    spec.lease = lease;
    spec.poll = poll;
    spec.settings = settings;
    spec.restart = restart;
    spec.onEscape = onEscape;
    spec.inbox = inbox;
    spec.maxWorkerExecuteTime = maxWorkerExecuteTime;
    spec.updateOrder = updateOrder;
    spec.minHealthy = minHealthy;
    spec.replicas = replicas;
    spec.persistent = persistent ? Optional.of(true) : Optional.empty();
    spec.fastFailover = fastFailover;
    spec.keyMapping = keyMapping;
    spec.actorType = actorType;
    spec.owned = Optional.of(owned);
    return spec;
  }
}
