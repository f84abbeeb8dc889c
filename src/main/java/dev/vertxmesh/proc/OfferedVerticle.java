package dev.vertxmesh.proc;

import dev.vertxmesh.proc.intercept.ActorType;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.QuorumFence.Tenure;
import dev.vertxmesh.runtime.keys.KeyedVerticles;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.json.JsonObject;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A verticle that an application offers to run in its own JVM.
 *
 * @param spec its mesh, as the controller knows it
 * @param config stays in this JVM, like the supplier
 * @param keys present if there is a verticle for each key
 */
public record OfferedVerticle(
    SpawnMesh spec, JsonObject config, ActorType type, Optional<KeyedVerticles> keys) {

  public OfferedVerticle(SpawnMesh spec, JsonObject config, ActorType type) {
    this(spec, config, type, Optional.empty());
  }

  /** Offers a verticle for each key. */
  public static OfferedVerticle perKey(SpawnMesh spec, KeyedVerticles keys, ClassLoader loader) {
    ActorType unbound =
        new ActorType(
            spec.mesh(),
            loader,
            () -> {
              throw new IllegalStateException("the verticle has no key");
            });
    return new OfferedVerticle(spec, new JsonObject(), unbound, Optional.of(keys));
  }

  /** Offers the verticles of {@code supplier}, with the application's context class loader. */
  public OfferedVerticle(
      SpawnMesh spec,
      JsonObject config,
      Supplier<? extends Deployable> supplier,
      ClassLoader loader) {
    this(
        spec,
        config,
        new ActorType(
            spec.mesh(),
            loader,
            () -> Objects.requireNonNull(supplier.get(), "the supplier has returned null")));
  }

  /** Returns a copy whose verticles use the worker pool of {@code options}. */
  public OfferedVerticle with(DeploymentOptions options) {
    return new OfferedVerticle(spec, config, type.with(options), keys);
  }

  /** Applies the options of this JVM, whose version may differ from that of the controller's. */
  SpawnActors localize(SpawnActors request) {
    return new SpawnActors(
        request.mesh(),
        request.epoch(),
        request.controller(),
        request.lease(),
        request.extent(),
        request.ranks(),
        request.incarnation(),
        request.type(),
        keys.isPresent() ? request.config() : config,
        spec.threading(),
        spec.onEscape(),
        spec.inbox(),
        spec.updateOrder(),
        request.stopDeadline(),
        spec.maxWorkerExecuteTime(),
        request.singleton(),
        request.tenure(),
        request.predecessors());
  }

  ActorType typeFor(SpawnActors request, Optional<Tenure> tenure) {
    return (keys.isPresent() ? type.withKeys(keys.get().bind(request)) : type).inTenure(tenure);
  }
}
