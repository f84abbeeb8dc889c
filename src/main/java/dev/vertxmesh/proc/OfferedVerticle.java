package dev.vertxmesh.proc;

import dev.vertxmesh.proc.intercept.ActorType;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.QuorumFence.Tenure;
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
 */
public record OfferedVerticle(SpawnMesh spec, JsonObject config, ActorType type) {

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
    return new OfferedVerticle(spec, config, type.with(options));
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
        config,
        spec.threading(),
        spec.onEscape(),
        spec.isolate(),
        spec.inbox(),
        spec.updateOrder(),
        request.stopDeadline(),
        spec.maxWorkerExecuteTime(),
        request.singleton(),
        request.tenure());
  }

  ActorType type(Optional<Tenure> tenure) {
    return type.inTenure(tenure);
  }
}
