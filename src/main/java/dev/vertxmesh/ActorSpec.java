package dev.vertxmesh;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Specifies verticles and their options. With a supplier, as in {@code ActorSpec.of("billing",
 * Billing::new)}, they run in the application's own JVMs. With a class, as in {@code
 * ActorSpec.of("scores", ScoreVerticle.class)}, they run in procs, by default one actor on each
 * proc.
 */
public final class ActorSpec extends MeshSpec<ActorSpec> {

  Optional<Supplier<? extends Deployable>> supplier = Optional.empty();
  DeploymentOptions deployment = new DeploymentOptions();

  /** Whether this is the singleton of a scheduled job. */
  boolean isJob;

  private ActorSpec(String name, String type) {
    super(MeshKind.ACTORS, name);
    this.type = type;
  }

  /**
   * Specifies a mesh of verticles of this class, under a name that is unique in the cluster. The
   * procs need the class on their class path, which by default is that of their host.
   */
  public static ActorSpec of(String name, Class<? extends Deployable> type) {
    return of(name, type.getName());
  }

  /** As {@link #of(String, Class)}, for a class that this JVM need not have. */
  public static ActorSpec of(String name, String className) {
    return new ActorSpec(name, className);
  }

  /**
   * Specifies verticles for this application's own JVMs: see {@link Mesh#supervise(ActorSpec)},
   * {@link Mesh#singleton(ActorSpec)} and {@link Mesh#spread(int, ActorSpec)}. By default they are
   * restarted without a limit. The supplier and the configuration stay in this JVM.
   */
  public static ActorSpec of(String name, Supplier<? extends Deployable> verticle) {
    ActorSpec spec = new ActorSpec(name, "");
    spec.supplier = Optional.ofNullable(verticle);
    return spec.restart(Restart.always().forever());
  }

  /** Sets the extent of the actors on each proc. */
  public ActorSpec perProc(Extent shape) {
    extent = shape;
    return this;
  }

  /** Sets the {@code config()} of each actor. The mesh adds the entry {@code "mesh"}. */
  public ActorSpec config(JsonObject json) {
    config = json.copy();
    return this;
  }

  /**
   * Applies the options of a Vert.x deployment. Each instance is a rank: in this JVM for {@link
   * Mesh#supervise(ActorSpec)}, and on each proc for a class. A worker pool and a class loader need
   * a supplier. Options with their default values leave this specification unchanged.
   */
  public ActorSpec deployment(DeploymentOptions options) {
    Objects.requireNonNull(options, "options");
    deployment =
        new DeploymentOptions(options).setClassLoader(options.getClassLoader()).setConfig(null);
    if (options.getConfig() != null) {
      config(options.getConfig());
    }
    ThreadingModel model = options.getThreadingModel();
    if (model == ThreadingModel.WORKER || model == ThreadingModel.VIRTUAL_THREAD) {
      threading(Threading.valueOf(model.name()));
      long limit = options.getMaxWorkerExecuteTimeUnit().toNanos(options.getMaxWorkerExecuteTime());
      if (limit != VertxOptions.DEFAULT_MAX_WORKER_EXECUTE_TIME) {
        maxWorkerExecuteTime(Duration.ofNanos(limit));
      }
    }
    return supplier.isEmpty() && options.getInstances() > 1
        ? perProc(Extent.of("instances", options.getInstances()))
        : this;
  }

  /** Sets the threading model; event loops by default. */
  public ActorSpec threading(Threading model) {
    threading = model.toProtocol();
    return this;
  }

  /**
   * Sets the restart policy. By default, verticles from a {@linkplain #of(String, Supplier)
   * supplier} and singletons are restarted without a limit, and other actors from a class are not
   * restarted.
   *
   * <p>An actor whose proc has failed restarts once that proc runs again, so give the proc mesh a
   * policy too.
   */
  public ActorSpec restart(Restart policy) {
    restart = Optional.of(policy);
    return this;
  }

  /**
   * Sets what an uncaught exception does. The default is the proc's {@code mesh.on-escape}, which
   * by default fails the actor.
   */
  public ActorSpec onEscape(EscapeAction action) {
    onEscape = Optional.of(action);
    return this;
  }

  /**
   * Limits the queue depth of each actor: casts that it has not begun to handle, and asks that it
   * has not answered. Beyond the limit an ask fails at once, and a cast reports the rank as missed.
   * The default is one million.
   */
  public ActorSpec inbox(int messages) {
    inbox = Optional.of(messages);
    return this;
  }

  /**
   * Sets how long one handler may run on a worker or virtual thread before its actor times out. By
   * default a worker has Vert.x's limit of 60 s, or {@code mesh.hang-timeout} if that is set, and a
   * virtual thread has none.
   */
  public ActorSpec maxWorkerExecuteTime(Duration time) {
    maxWorkerExecuteTime = Optional.of(time);
    return this;
  }

  /**
   * Sets how {@link ActorMesh#askKey} and {@link ActorMesh#castKey} select a rank; {@link
   * KeyMapping#MODULO} by default. With {@link KeyMapping#CONSISTENT}, most keys keep their rank
   * when the mesh is scaled.
   */
  public ActorSpec keyMapping(KeyMapping mapping) {
    keyMapping = Optional.of(mapping).filter(given -> given != KeyMapping.MODULO);
    return this;
  }

  @Override
  SpawnMesh request(Optional<String> on, Optional<Region> slice) {
    requireClass();
    return super.request(on, slice);
  }

  void requireClass() {
    if (supplier.isPresent()) {
      throw new IllegalArgumentException(
          "mesh '%s': a supplier cannot be sent to other JVMs. Name the verticle's class, or use Mesh.supervise, singleton or spread"
              .formatted(name));
    }
    requireValidDeployment();
    if (deployment.getWorkerPoolName() != null || deployment.getClassLoader() != null) {
      throw new IllegalArgumentException(
          "mesh '%s': a worker pool or a class loader cannot be sent to other JVMs. Remove it, or use a supplier"
              .formatted(name));
    }
  }

  void requireValidDeployment() {
    if (deployment.getInstances() < 1) {
      throw new IllegalArgumentException(
          "mesh '%s': setInstances() needs 1 or more, not %s"
              .formatted(name, deployment.getInstances()));
    }
    if (deployment.isHa()) {
      throw new IllegalArgumentException(
          "mesh '%s': remove setHa(), and use Mesh.singleton for a verticle that fails over"
              .formatted(name));
    }
  }

  @Override
  ActorSpec self() {
    return this;
  }
}
