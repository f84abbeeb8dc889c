package dev.vertxmesh.proc.entity;

import io.vertx.core.Deployable;
import java.util.function.Function;

/** How the application creates the verticles of a name. */
public sealed interface EntityFactory {

  /** From their ids. */
  record Plain(Function<String, ? extends Deployable> verticle) implements EntityFactory {}

  /** From their loaded state. */
  record Durable<T>(
      DurableShards shards,
      StoredState.Codec<T> codec,
      Function<StoredState<T>, ? extends Deployable> verticle)
      implements EntityFactory {}
}
