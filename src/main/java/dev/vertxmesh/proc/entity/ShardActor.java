package dev.vertxmesh.proc.entity;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.proc.intercept.Caller;
import dev.vertxmesh.proc.intercept.Endpoints;
import dev.vertxmesh.proc.intercept.Gate;
import io.vertx.core.Future;

/** What the entities of a shard need from the supervision of its rank. Thread-safe. */
public interface ShardActor extends Caller {

  /** Creates the endpoints of the entity with this gate. They leave nothing to a successor. */
  Endpoints newEndpoints(Gate entity);

  /**
   * Logs an exception of an entity, and records it for the page.
   *
   * @param outcome continues the sentence that begins with the name of the entity
   */
  void record(String id, String outcome, Cause cause, Throwable thrown);

  /** Publishes the failure of an entity, together with others from the same place. */
  void publish(Cause cause, Throwable thrown);

  /** Requests a fencing token that is below those of all ranks that start afterwards. */
  Future<Long> reserveToken();
}
