package dev.vertxmesh.application;

import dev.vertxmesh.application.FirstOptions.Part;
import dev.vertxmesh.metrics.ApplicationMeters;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.EventLoopShares;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.proc.ProcHealth;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.proc.intercept.ChildVerticle;
import dev.vertxmesh.proc.intercept.Verticles;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The deployments that {@code Mesh.deployVerticle} has made in one Vert.x instance, and their proc
 * agent. The verticles start first, so that they wait neither for the registry nor for a
 * controller. Without a cluster, no controller is loaded until something fails or watches.
 * Thread-safe.
 */
public final class DeployedVerticles implements Shareable {

  private static final int MAX_CLASS_NAME = 80;

  private final Context context;
  private final String node;
  private final ProcAgent agent;
  private final EventLoopShares loops;

  private volatile boolean needsControllers;

  // Guarded by this.
  private final Map<String, DeployedMesh> meshes = new HashMap<>();
  private Optional<Future<?>> agentDeployed = Optional.empty();
  private long lastEpoch;

  private DeployedVerticles(Vertx vertx, Settings settings) {
    this.context = Contexts.eventBus(vertx);
    this.node = Registry.of(context.owner()).membership().localNode();
    this.agent =
        ProcAgent.forDeployments(
            OfferKind.DEPLOYMENTS_PREFIX + OfferKind.shortId(node), settings, context);
    this.loops = new EventLoopShares(vertx);
    FirstOptions.of(vertx).onStart(Part.DEPLOYMENTS, settings, FailoverOptions.NONE);
    ApplicationNode.startCleaner(context.owner(), settings);
    Contexts.onClose(vertx, closed -> onClose().onComplete(done -> closed.succeed()));
  }

  /**
   * Deploys verticles under supervision. In a JVM that a host has launched, and in an actor that
   * may move, they belong to the calling actor instead.
   *
   * @param source a supplier, a class or a name
   */
  public static Future<String> deploy(
      Vertx vertx, Settings settings, Object source, DeploymentOptions options) {
    Verticles verticles = new Verticles(Contexts.eventBus(vertx).owner(), source, options);
    if (Caller.current().filter(actor -> !actor.staysInThisJvm()).isPresent()
        || Members.isAttached(Registry.of(vertx).membership().localNode())) {
      return ChildVerticle.deployAll(verticles);
    }
    DeployedVerticles all =
        instances(vertx).computeIfAbsent("", first -> new DeployedVerticles(vertx, settings));
    FirstOptions.of(vertx).requireSame(Part.DEPLOYMENTS, settings, FailoverOptions.NONE);
    return ChildVerticle.track(
        new DeployedMesh(all.context, settings, all.agent, all.new MeshNode(), verticles)
            .deploy(all.loops));
  }

  private static LocalMap<String, DeployedVerticles> instances(Vertx vertx) {
    return vertx.sharedData().getLocalMap(DeployedVerticles.class.getName());
  }

  private static Optional<DeployedVerticles> find(Vertx vertx) {
    return Optional.ofNullable(instances(vertx).get(""));
  }

  /** The full name of the mesh that is deployed under {@code name}, if there is one. */
  public static Optional<String> meshName(Vertx vertx, String name) {
    return find(vertx)
        .filter(all -> all.has(name))
        .map(all -> OfferKind.supervisedName(name, all.node));
  }

  /**
   * Starts the controllers, and completes once the registry lists every deployment that has
   * started. Never fails.
   */
  public static Future<?> listed(Vertx vertx) {
    return find(vertx).map(DeployedVerticles::controlAll).orElseGet(Future::succeededFuture);
  }

  /** Starts the controllers if a call waits for a deployment that the registry does not list. */
  public static void onCall(Vertx vertx, String name) {
    find(vertx).filter(all -> all.has(name)).ifPresent(DeployedVerticles::controlAll);
  }

  private Future<?> controlAll() {
    needsControllers = true;
    return Future.join(meshes().stream().map(DeployedMesh::control).toList()).otherwiseEmpty();
  }

  /** The reasons to restart this JVM. A broken verticle is none, because it keeps serving. */
  public static Future<List<String>> problems(Vertx vertx) {
    return find(vertx)
        .map(all -> all.agent.health().map(ProcHealth::reasonsToRestart))
        .orElseGet(() -> Future.succeededFuture(List.of()));
  }

  private synchronized boolean has(String name) {
    return meshes.containsKey(name);
  }

  private synchronized List<DeployedMesh> meshes() {
    return List.copyOf(meshes.values());
  }

  private Future<?> onClose() {
    return Future.join(meshes().stream().map(DeployedMesh::onVertxClose).toList());
  }

  /** The simple name of a class, or of the class around a lambda or an anonymous class. */
  private static String nameOf(Class<?> type) {
    String name =
        type.isSynthetic() || type.isAnonymousClass()
            ? type.getName().replaceAll(".*\\.|\\$.*", "")
            : type.getSimpleName();
    String legal = name.replaceAll("^[^A-Za-z0-9]+|[^A-Za-z0-9_]", "");
    return legal.isEmpty() || legal.equals("host")
        ? "Verticle"
        : legal.substring(0, Math.min(legal.length(), MAX_CLASS_NAME));
  }

  private final class MeshNode implements DeployedMesh.Node {

    @Override
    public String claimName(Class<?> verticle, DeployedMesh mesh) {
      String base = nameOf(verticle);
      synchronized (DeployedVerticles.this) {
        String name = base;
        for (int number = 2;
            has(name) || ApplicationNode.offered(context.owner(), name).isPresent();
            number++) {
          name = base + "-" + number;
        }
        meshes.put(name, mesh);
        return OfferKind.supervisedName(name, node);
      }
    }

    @Override
    public void releaseName(String mesh) {
      synchronized (DeployedVerticles.this) {
        meshes.remove(OfferKind.SUPERVISED.offeredName(mesh));
      }
    }

    @Override
    public long nextEpoch() {
      synchronized (DeployedVerticles.this) {
        lastEpoch = Math.max(lastEpoch + 1, System.currentTimeMillis());
        return lastEpoch;
      }
    }

    @Override
    public boolean isWatched() {
      return Registry.of(context.owner()).isShared()
          || ApplicationMeters.of(context.owner()) != AgentMetrics.NONE;
    }

    @Override
    public void startControllers() {
      if (!needsControllers) {
        controlAll();
      }
    }

    @Override
    public boolean needsControllers() {
      return needsControllers;
    }

    @Override
    public Future<?> deployAgent() {
      synchronized (DeployedVerticles.this) {
        if (agentDeployed.filter(deployed -> !deployed.failed()).isEmpty()) {
          agentDeployed =
              Optional.of(
                  Contexts.on(context, () -> Deployments.deployUnlisted(context.owner(), agent)));
        }
        return agentDeployed.get();
      }
    }
  }
}
