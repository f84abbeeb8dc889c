package dev.vertxmesh;

import dev.vertxmesh.proc.entity.EntityStates.Limits;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.ThreadingModel;
import java.time.Duration;

/**
 * The options of {@code Mesh.onDemand}, which copies them, and fails if one is invalid.
 *
 * <pre>{@code
 * mesh.onDemand("carts", new EntityOptions().idle(Duration.ofMinutes(30)), Cart::new);
 * }</pre>
 */
public final class EntityOptions {

  /** An entity with a timer, a consumer and a client takes a quarter of this. */
  private static final long HEAP_PER_ENTITY = 40_000;

  private static final int VIRTUAL_THREADS_SINCE = 21;

  private Duration idle = Duration.ofMinutes(2);
  private int atMost =
      (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / HEAP_PER_ENTITY);
  private boolean interleaved;
  private DeploymentOptions deployment = new DeploymentOptions();

  /** Creates the default options. */
  public EntityOptions() {}

  /** Sets how long an entity runs without a call or a message: two minutes by default. */
  public EntityOptions idle(Duration time) {
    idle = time;
    return this;
  }

  /**
   * Limits the entities of this name in one JVM. At the limit, the one that has been idle for
   * longest stops; if none is idle, a call for a further id fails as {@code BUSY}. The default is
   * one for each 40 kB of the maximum heap, so lower it if an entity takes more than about 10 kB.
   */
  public EntityOptions atMost(int entities) {
    atMost = entities;
    return this;
  }

  /**
   * Lets an entity begin a call while the futures of earlier ones are pending, as other verticles
   * do. That suits long polls and calls that return to their caller, but its fields may then change
   * between the steps of a {@code compose}.
   */
  public EntityOptions interleaved() {
    interleaved = true;
    return this;
  }

  /** Sets the threading model, the worker pool, the config and the class loader of each entity. */
  public EntityOptions deployment(DeploymentOptions options) {
    deployment = options == null ? null : copyOf(options);
    return this;
  }

  boolean isInterleaved() {
    return interleaved;
  }

  private static DeploymentOptions copyOf(DeploymentOptions options) {
    return new DeploymentOptions(options).setClassLoader(options.getClassLoader());
  }

  Limits limits(String name, Settings settings) {
    OfferCheck.refuseIf(
        idle == null
            || idle.compareTo(Duration.ofMillis(1)) < 0
            || idle.compareTo(DurationText.MAX_DURATION) > 0,
        name,
        "the option idle must be from 1 ms to 365 days, not " + idle);
    OfferCheck.refuseIf(atMost < 1, name, "the option atMost must be 1 or more, not " + atMost);
    return new Limits(
        idle,
        atMost,
        interleaved,
        settings.get(MeshSettings.ASK_TIMEOUT),
        settings.get(MeshSettings.ACTOR_STOP_TIMEOUT));
  }

  DeploymentOptions deployment(String name) {
    OfferCheck.refuseIf(deployment == null, name, "the option deployment is null: leave it out");
    OfferCheck.refuseIf(
        deployment.getInstances() != 1, name, "remove setInstances(): each id has one verticle");
    OfferCheck.refuseIf(deployment.isHa(), name, "remove setHa(): entities fail over without it");
    OfferCheck.refuseIf(
        deployment.getThreadingModel() == ThreadingModel.VIRTUAL_THREAD
            && Runtime.version().feature() < VIRTUAL_THREADS_SINCE,
        name,
        "virtual threads need Java 21 or newer: use ThreadingModel.WORKER");
    DeploymentOptions copy = copyOf(deployment);
    return copy.getClassLoader() == null
        ? copy.setClassLoader(Thread.currentThread().getContextClassLoader())
        : copy;
  }
}
