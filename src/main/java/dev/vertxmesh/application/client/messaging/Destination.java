package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** A sender's view of the destination mesh. */
public interface Destination {

  String name();

  long epoch();

  /** How many ranks the mesh has, as far as this node knows. */
  int size();

  /** The rank that is responsible for {@code key} in a mesh without a table of keys. */
  int rankOf(String key);

  /** Whether its ranks are shards, which start a verticle for each key on demand. */
  default boolean isOnDemand() {
    return false;
  }

  /** The procs that were last known to run {@code ranks}, each with its ranks; "" for none. */
  Map<String, Ranks> agentsOf(Ranks ranks);

  /** Whether {@link #agentsOf} knows any rank. If not, one search locates them all. */
  default boolean listsRanks() {
    return true;
  }

  /**
   * Asks the controller where ranks run, following a failover for up to {@code timeout}. Completes
   * in a later turn of the caller's context.
   */
  Future<FoundRanks> find(FindRanks query, Duration timeout);

  /** Subscribes to the events of the mesh; the handler runs on the event loop of the event bus. */
  Future<?> follow(Handler<MeshEvent> handler);

  /** Why this JVM can reach no rank at all, if it is a standby. */
  default Optional<String> standby() {
    return Optional.empty();
  }

  /** Reads the size and the procs of the mesh again. */
  Future<?> refresh();

  /** Starts {@code work} once the cluster is usable; fails as soon as no host is left. */
  Future<Void> whileConnected(Supplier<Future<Void>> work);
}
