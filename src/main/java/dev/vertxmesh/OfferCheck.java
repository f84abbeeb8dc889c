package dev.vertxmesh;

import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.application.client.typed.StateCodec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.proc.OfferedVerticle;
import dev.vertxmesh.proc.entity.EntityFactory;
import dev.vertxmesh.proc.entity.EntityHost;
import dev.vertxmesh.proc.entity.EntityStates.Limits;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.runtime.keys.KeyedVerticles;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.lang.ref.WeakReference;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/** Checks the specification of a verticle for the application's own JVMs, and makes it an offer. */
final class OfferCheck {

  private OfferCheck() {}

  /**
   * Creates the offer of the JVM that is {@code node}.
   *
   * @throws IllegalArgumentException with the remedy, if the specification is not usable
   */
  static OfferedVerticle offer(OfferKind kind, int ranks, ActorSpec actors, String node) {
    String name = InternalNames.requireMesh(actors.name);
    actors.requireValidDeployment();
    int instances = actors.deployment.getInstances();
    int count = kind.failsOver() ? ranks : instances;
    refuseIf(
        instances != 1 && instances != count,
        name,
        "remove setInstances(), and give Mesh.spread the number of verticles");
    Supplier<? extends Deployable> supplier =
        actors.supplier.orElseThrow(
            () ->
                invalid(name, "it needs a supplier of verticles, such as () -> new Orders(pool)"));
    SpawnMesh.Builder spec =
        actors.builder(kind.failsOver() ? name : OfferKind.supervisedName(name, node));
    refuseIf(
        count < 1 || count > OfferKind.MAX_RANKS,
        name,
        "the count must be from 1 to %s, not %s".formatted(OfferKind.MAX_RANKS, count));
    refuseIf(
        !actors.extent.equals(Extent.unity()),
        name,
        "remove perProc(), and give Mesh.spread the number of verticles");
    refuseIf(
        actors.persistent, name, "remove persistent(): it runs whenever the application offers it");
    refuseIf(actors.updateExisting, name, "remove updateExisting(): each JVM runs its own version");
    refuseIf(spec.lease.isPresent(), name, "remove lease(): it has no owner that could be lost");
    refuseIf(
        spec.updateOrder.equals(Optional.of(UpdateOrder.START_FIRST)),
        name,
        "remove START_FIRST: two instances of a rank never run at once");
    if (kind.failsOver()) {
      refuseIf(
          actors.onFailure.isPresent(),
          name,
          "it has no owner: call onFailure on the returned mesh instead");
    } else {
      refuseIf(
          actors.resident,
          name,
          "remove resident(), or use Mesh.singleton for a verticle that outlives this JVM");
      spec.members = List.of(ApplicationNode.supervisorId(node));
      spec.lease = Optional.of(Duration.ZERO);
    }
    spec.type = kind.type();
    spec.extent = Extent.of(OfferKind.DIMENSION, count);
    spec.config = new JsonObject();
    return new OfferedVerticle(spec.build(), actors.config, onlyNew(supplier), loaderOf(actors))
        .with(new DeploymentOptions(actors.deployment).setInstances(1));
  }

  /**
   * Creates the offer of a verticle for each key.
   *
   * @throws IllegalArgumentException with the remedy, if an argument is not usable
   */
  static OfferedVerticle perKey(
      Vertx vertx,
      String name,
      Supplier<Future<Map<String, JsonObject>>> keys,
      KeyOptions options,
      Function<String, ? extends Deployable> verticle,
      String node) {
    InternalNames.requireMesh(name);
    refuseIf(keys == null, name, "it needs a supplier of the keys, such as this::loadDevices");
    refuseIf(
        verticle == null, name, "it needs a factory of verticles, such as key -> new Device(key)");
    refuseIf(options == null, name, "the options are null: leave them out");
    OfferKind kind = options.local ? OfferKind.SUPERVISED : OfferKind.SPREAD;
    ActorSpec actors =
        options.applyTo(ActorSpec.of(name, kind.type()).restart(Restart.always().forever()));
    SpawnMesh.Builder spec =
        actors.builder(options.local ? OfferKind.supervisedName(name, node) : name);
    spec.extent = Extent.of(OfferKind.KEYS, 1);
    spec.config = new JsonObject();
    if (options.local) {
      spec.members = List.of(ApplicationNode.supervisorId(node));
      spec.lease = Optional.of(Duration.ZERO);
    }
    Context reader = Blocking.isolated(vertx, "mesh-keys");
    Scheduler scheduler = Scheduler.of(reader.owner());
    KeySource source =
        new KeySource(
            name,
            actors.config.isEmpty() ? keys : () -> withDefaults(keys.get(), actors.config),
            options.interval,
            scheduler,
            read -> reader.executeBlocking(Executors.callable(read)));
    return OfferedVerticle.perKey(
            spec.build(), new KeyedVerticles(source, verticle, scheduler), loaderOf(actors))
        .with(actors.deployment);
  }

  /**
   * Creates the offer of the shards that start a verticle for each id.
   *
   * @throws IllegalArgumentException with the remedy, if an argument is not usable
   */
  static Function<EntityFactory, OfferedVerticle> onDemand(
      Vertx vertx, Settings settings, String name, EntityOptions options, Object verticle) {
    InternalNames.requireMesh(name);
    refuseIf(verticle == null, name, "it needs a factory of verticles, such as Room::new");
    refuseIf(options == null, name, "the options are null: leave them out");
    DeploymentOptions deployment = options.deployment(name);
    Limits limits = options.limits(name, settings);
    return factory -> {
      EntityHost host =
          new EntityHost(
              vertx, name, factory, deployment, limits, () -> ApplicationNode.jvmName(vertx));
      SpawnMesh.Builder spec = ActorSpec.of(name, host::newShard).builder(name);
      spec.type = OfferKind.SPREAD.type();
      spec.extent = Extent.of(OfferKind.SHARDS, EntityMessages.SHARDS);
      spec.config = new JsonObject();
      return new OfferedVerticle(
          spec.build(), new JsonObject(), host::newShard, deployment.getClassLoader());
    };
  }

  /** Checks what a durable name needs beyond that, and returns the codec of its state. */
  static <T> StateCodec<T> durable(
      String name, Class<T> type, EntityOptions options, boolean hasStore) {
    refuseIf(type == null, name, "it needs the class of its state, such as Balance.class");
    refuseIf(
        !hasStore,
        name,
        "durable entities need a store: pass new MeshOptions().store(new SqlStore(pool)) to Mesh.create, or EntityStore.inMemory() in a test");
    refuseIf(
        options.isInterleaved(),
        name,
        "remove interleaved(): each turn of a durable entity is a transaction");
    StateCodec<T> codec = new StateCodec<>(type);
    codec.problem().ifPresent(why -> refuseIf(true, name, "its state cannot be stored: " + why));
    return codec;
  }

  /** Leaves whatever is invalid as it is, for the check of the read. */
  private static Future<Map<String, JsonObject>> withDefaults(
      Future<Map<String, JsonObject>> read, JsonObject defaults) {
    return read == null
        ? null
        : read.map(
            rows -> {
              if (rows == null) {
                return null;
              }
              Map<String, JsonObject> merged = new LinkedHashMap<>(rows);
              merged.replaceAll(
                  (key, value) -> value == null ? null : defaults.copy().mergeIn(value));
              return merged;
            });
  }

  private static ClassLoader loaderOf(ActorSpec actors) {
    return Optional.ofNullable(actors.deployment.getClassLoader())
        .orElse(Thread.currentThread().getContextClassLoader());
  }

  /**
   * Checks the arguments of {@code deployVerticle}, where {@code verticle} is a supplier, a class
   * or a name.
   *
   * @throws IllegalArgumentException with the remedy
   */
  static void requireDeployable(Object verticle, DeploymentOptions options) {
    if (verticle == null || (verticle instanceof String name && name.isBlank())) {
      throw new IllegalArgumentException(
          "deployVerticle needs a verticle: pass a supplier such as Web::new, a class or its name");
    }
    if (options == null) {
      throw new IllegalArgumentException(
          "the options of deployVerticle are null: pass new DeploymentOptions(), or leave them out");
    }
    if (options.getInstances() < 1) {
      throw new IllegalArgumentException(
          "deployVerticle cannot deploy %s instances: give setInstances() 1 or more"
              .formatted(options.getInstances()));
    }
    if (verticle instanceof Class<?> type && !isInstantiable(type)) {
      throw new IllegalArgumentException(
          "deployVerticle cannot create a %s: pass a supplier, or a concrete public class with a public constructor without parameters"
              .formatted(type.getName()));
    }
  }

  private static boolean isInstantiable(Class<?> type) {
    return !Modifier.isAbstract(type.getModifiers())
        && Arrays.stream(type.getConstructors())
            .anyMatch(constructor -> constructor.getParameterCount() == 0);
  }

  /**
   * Fails a start that gets the verticle of the previous one, unless that is a lambda, which has no
   * state. A trial call would run the side effects of a constructor in each JVM.
   */
  private static Supplier<Deployable> onlyNew(Supplier<? extends Deployable> supplier) {
    AtomicReference<WeakReference<Deployable>> previous =
        new AtomicReference<>(new WeakReference<>(null));
    return () -> {
      Deployable verticle = supplier.get();
      if (verticle != null
          && previous.getAndSet(new WeakReference<>(verticle)).refersTo(verticle)
          && !verticle.getClass().isSynthetic()) {
        throw new IllegalStateException(
            "the supplier has returned the same verticle again, but each start needs a new one: call the constructor in the supplier");
      }
      return verticle;
    };
  }

  static void refuseIf(boolean wrong, String name, String remedy) {
    if (wrong) {
      throw invalid(name, remedy);
    }
  }

  private static IllegalArgumentException invalid(String name, String remedy) {
    return new IllegalArgumentException("mesh '" + name + "': " + remedy);
  }
}
