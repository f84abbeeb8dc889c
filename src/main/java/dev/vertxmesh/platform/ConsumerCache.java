package dev.vertxmesh.platform;

import io.vertx.core.Vertx;
import io.vertx.core.eventbus.impl.clustered.ClusteredEventBus;
import io.vertx.core.eventbus.impl.clustered.DefaultNodeSelector;
import java.lang.invoke.VarHandle;
import java.util.Map;

/**
 * The event bus's cache of the nodes that consume each address. Vert.x keeps it across a merge,
 * although this node has missed the changes on the other side of the partition. It would never find
 * a consumer that has failed over meanwhile.
 */
public final class ConsumerCache {

  private static final VarHandle SELECTOR =
      PrivateMembers.field(ClusteredEventBus.class, "nodeSelector");
  private static final VarHandle ENTRIES =
      PrivateMembers.field(DefaultNodeSelector.class, "entries");

  private ConsumerCache() {}

  /** Makes the next message to each address look up its consumers again. Thread-safe. */
  public static void clear(Vertx vertx) {
    if (vertx.eventBus() instanceof ClusteredEventBus bus
        && (Object) SELECTOR.get(bus) instanceof DefaultNodeSelector selector) {
      ((Map<?, ?>) ENTRIES.get(selector)).clear();
    }
  }
}
