package dev.vertxmesh.proc.entity;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.entity.EntityStates.Limits;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the shards of one name share in a JVM: the options, the states and one timer. */
public final class EntityHost {

  private static final Logger LOG = LoggerFactory.getLogger(EntityHost.class);
  private static final long MAX_TICK_MILLIS = 100;

  /** A stored state is kept as its JSON and as objects, which together take several times more. */
  private static final int HEAP_PER_STATE = 32;

  private final String name;
  private final EntityFactory factory;
  private final DeploymentOptions options;
  private final Limits limits;
  private final Supplier<Future<String>> jvmName;
  private final EntityStates<Turn> states;
  private final Context clock;

  /** The shards that have started, and are not yet both closed and empty. */
  private final Set<ShardVerticle> shards = ConcurrentHashMap.newKeySet();

  private boolean ticking;

  public EntityHost(
      Vertx vertx,
      String name,
      EntityFactory factory,
      DeploymentOptions options,
      Limits limits,
      Supplier<Future<String>> jvmName) {
    this.name = name;
    this.factory = factory;
    this.options = options;
    this.limits = limits;
    this.jvmName = jvmName;
    this.states = new EntityStates<>(limits, Runtime.getRuntime().maxMemory() / HEAP_PER_STATE);
    this.clock = Contexts.eventBus(vertx);
  }

  /** Creates the verticle of a rank. */
  public Deployable newShard() {
    return new ShardVerticle(this);
  }

  String name() {
    return name;
  }

  EntityFactory factory() {
    return factory;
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

  synchronized void onShardStarted(ShardVerticle shard) {
    shards.add(shard);
    EntityHosts.of(clock.owner()).add(this);
    if (!ticking) {
      ticking = true;
      tickLater();
    }
  }

  void onShardEmpty(ShardVerticle shard) {
    shards.remove(shard);
  }

  /** Abandons all entities, and completes once they are undeployed. */
  synchronized Future<?> abandon() {
    // No worker begins a further stop() between the first shard and the last.
    synchronized (states) {
      Future<?> undeployed = Future.join(shards.stream().map(ShardVerticle::abandon).toList());
      reportUnstopped();
      return undeployed;
    }
  }

  private void reportUnstopped() {
    int count = states.takeUnstopped();
    if (count > 0) {
      String problem =
          "%s: %s entities are abandoned before their stop() has completed: raise mesh.actor.stop-timeout, or add JVMs"
              .formatted(name, count);
      LineLimiter.of(clock.owner()).log("entity stops of " + name, LOG.atError(), () -> problem);
    }
  }

  private void tickLater() {
    long delay = Math.max(1, Math.min(MAX_TICK_MILLIS, limits.idle().toMillis() / 4));
    Contexts.after(clock, Duration.ofMillis(delay), this::tick);
  }

  private void tick() {
    states.onTick(System.nanoTime());
    synchronized (this) {
      reportUnstopped();
      ticking = !shards.isEmpty();
      if (ticking) {
        tickLater();
      }
    }
  }
}
