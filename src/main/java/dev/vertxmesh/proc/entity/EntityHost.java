package dev.vertxmesh.proc.entity;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.entity.EntityStates.Limits;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;

/** What the shards of one name share in a JVM: the options, the states and one timer. */
public final class EntityHost {

  private static final long MAX_TICK_MILLIS = 100;

  private final String name;
  private final Function<String, ? extends Deployable> factory;
  private final DeploymentOptions options;
  private final Limits limits;
  private final Supplier<Future<String>> jvmName;
  private final EntityStates<Turn> states;
  private final Context clock;

  /** The shards that have started, and are not yet both closed and empty. */
  private int shards;

  private boolean ticking;

  public EntityHost(
      Vertx vertx,
      String name,
      Function<String, ? extends Deployable> factory,
      DeploymentOptions options,
      Limits limits,
      Supplier<Future<String>> jvmName) {
    this.name = name;
    this.factory = factory;
    this.options = options;
    this.limits = limits;
    this.jvmName = jvmName;
    this.states = new EntityStates<>(limits);
    this.clock = Contexts.eventBus(vertx);
  }

  /** Creates the verticle of a rank. */
  public Deployable newShard() {
    return new ShardVerticle(this);
  }

  String name() {
    return name;
  }

  Deployable create(String id) {
    return factory.apply(id);
  }

  DeploymentOptions options() {
    return options;
  }

  Limits limits() {
    return limits;
  }

  Future<String> jvmName() {
    return jvmName.get();
  }

  EntityStates<Turn> states() {
    return states;
  }

  synchronized void onShardStarted() {
    shards++;
    EntityHosts.of(clock.owner()).add(this);
    if (!ticking) {
      ticking = true;
      tickLater();
    }
  }

  synchronized void onShardEmpty() {
    shards--;
  }

  private void tickLater() {
    long delay = Math.max(1, Math.min(MAX_TICK_MILLIS, limits.idle().toMillis() / 4));
    Contexts.after(clock, Duration.ofMillis(delay), this::tick);
  }

  private void tick() {
    states.onTick(System.nanoTime());
    synchronized (this) {
      ticking = shards > 0;
      if (ticking) {
        tickLater();
      }
    }
  }
}
