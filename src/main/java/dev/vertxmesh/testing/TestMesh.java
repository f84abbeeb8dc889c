package dev.vertxmesh.testing;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.controller.MeshSpawnService;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.node.ClusterOptions;
import dev.vertxmesh.node.ClusteredVertx;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/**
 * A mesh in this JVM, for the tests of an application: all actors run in one {@link Vertx}. They
 * are spawned and receive messages through the same code as on real procs.
 *
 * <pre>{@code
 * private final TestMesh mesh = new TestMesh();
 *
 * @AfterEach
 * void close() {
 *   mesh.close();
 * }
 *
 * @Test
 * void answers() {
 *   ActorMesh scores = mesh.await(mesh.procs("pool").spawn(ActorSpec.of("scores", Score.class)));
 *   assertEquals("ready", mesh.await(scores.ask(0, "how are you?", String.class)));
 * }
 * }</pre>
 *
 * <p>Each instance has its own {@link Vertx} and cluster, which nobody else joins, so tests share
 * no meshes, consumers or clustered data. There are no hosts: every mesh of procs, including that
 * of a singleton, has this JVM as its only rank, and nothing is persistent.
 */
public final class TestMesh implements AutoCloseable {

  private static final String PROC = "test";
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final MeshOptions options;
  private Optional<Node> node = Optional.empty();

  private record Node(Vertx vertx, Mesh mesh) {}

  /** Adapts specifications to a cluster whose only proc is this JVM. */
  private static final class InThisJvm implements UnaryOperator<SpawnMesh>, Shareable {

    private static final Set<String> ATTACHED_PROC_FIELDS =
        Set.of("mesh", "kind", "lease-ms", "poll-ms");

    @Override
    public SpawnMesh apply(SpawnMesh spec) {
      if (spec.kind() == MeshKind.PROCS && spec.members().isEmpty()) {
        JsonObject json = Json.toJson(spec);
        json.fieldNames().retainAll(ATTACHED_PROC_FIELDS);
        return Json.read(SpawnMesh.class, json.put("members", JsonArray.of(PROC)));
      }
      if (spec.persistent().isPresent()) {
        JsonObject json = Json.toJson(spec);
        json.remove("persistent");
        return Json.read(SpawnMesh.class, json);
      }
      return spec;
    }
  }

  /** Starts a cluster with the default settings. */
  public TestMesh() {
    this(new MeshOptions());
  }

  /** As {@link #TestMesh()}, with settings for the meshes that it spawns. */
  public TestMesh(MeshOptions options) {
    this.options = options;
    node();
  }

  private synchronized Node node() {
    if (node.isEmpty()) {
      node = Optional.of(start(options));
    }
    return node.get();
  }

  private static Node start(MeshOptions settings) {
    ClusterOptions cluster =
        new ClusterOptions()
            .clusterName("test-" + UUID.randomUUID())
            .ephemeralPort()
            .members(List.of())
            .networkInterface("127.0.0.1")
            .handsOver(false);
    Vertx vertx = get(ClusteredVertx.start(cluster));
    try {
      Mesh mesh = Mesh.create(vertx, settings);
      vertx.sharedData().getLocalMap(SpawnMesh.class.getName()).put("", new InThisJvm());
      JsonObject name = new JsonObject().put(MeshSettings.PROC_NAME.name(), PROC);
      get(vertx.deployVerticle(new ProcAgent(), new DeploymentOptions().setConfig(name)));
      get(
          vertx.deployVerticle(
              new MeshSpawnService(), new DeploymentOptions().setConfig(settings.toJson())));
      return new Node(vertx, mesh);
    } catch (RuntimeException failure) {
      get(ClusteredVertx.leave(vertx, DEADLINE));
      throw failure;
    }
  }

  /** The Vert.x instance in which the actors run; {@code Mesh.create(vertx)} is {@link #mesh()}. */
  public Vertx vertx() {
    return node().vertx();
  }

  public Mesh mesh() {
    return node().mesh();
  }

  /** A mesh of procs with one rank, which is this JVM. {@code mesh().findProcs(name)} finds it. */
  public ProcMesh procs(String name) {
    return await(mesh().procs(name, PROC));
  }

  /**
   * Waits for the result of {@code future}. Throws its failure, or an AssertionError after 30
   * seconds.
   */
  public <T> T await(Future<T> future) {
    return get(future);
  }

  private static <T> T get(Future<T> future) {
    try {
      return future.await(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException late) {
      throw new AssertionError("no result within " + DEADLINE.toSeconds() + " s", late);
    }
  }

  /**
   * Returns options that deploy a verticle as a single actor without a mesh, on any {@link Vertx}.
   * Its {@code MeshContext} has the given mesh name, rank and extent, and its {@linkplain #inbox
   * inbox} receives messages.
   *
   * @param config the configuration of the verticle
   */
  public static DeploymentOptions alone(String mesh, int rank, Extent extent, JsonObject config) {
    String inbox = new ActorAddress(mesh, rank, 1, extent).address();
    return new DeploymentOptions().setConfig(config.copy().put(ActorAddress.CONFIG_KEY, inbox));
  }

  /** The event-bus address of an actor that was deployed with these options. */
  public static String inbox(DeploymentOptions alone) {
    return alone.getConfig().getString(ActorAddress.CONFIG_KEY);
  }

  /** Stops its meshes and closes its {@link #vertx()}. Using it again starts a new cluster. */
  @Override
  public void close() {
    Optional<Node> running;
    synchronized (this) {
      running = node;
    }
    running.ifPresent(this::stop);
  }

  private void stop(Node running) {
    Mesh mesh = running.mesh();
    try {
      List<Future<?>> stops = new ArrayList<>();
      for (MeshRecord one : get(mesh.list())) {
        stops.add(mesh.find(one.name()).compose(found -> found.stop("the test is over")));
      }
      get(Future.join(stops).otherwiseEmpty());
    } finally {
      synchronized (this) {
        node = Optional.empty();
      }
      get(ClusteredVertx.leave(running.vertx(), DEADLINE));
    }
  }
}
