package dev.vertxmesh.registry;

import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Term;
import io.vertx.core.json.JsonObject;
import java.util.Objects;

/**
 * What another host needs to take over the controller of a mesh.
 *
 * @param takeovers as in the {@link MeshRecord}
 * @param order what the mesh is spawned by
 * @param state as its controller writes it
 * @param generation rises with every write; 0 in records of the second release
 */
public record ControllerRecord(
    String mesh, long epoch, long takeovers, SpawnMesh order, JsonObject state, Long generation) {

  public ControllerRecord {
    NameRules.require("mesh", mesh);
    RecordMap.require("order", order);
    RecordMap.require("state", state);
    generation = Objects.requireNonNullElse(generation, 0L);
  }

  /** A record of generation 0. */
  public ControllerRecord(
      String mesh, long epoch, long takeovers, SpawnMesh order, JsonObject state) {
    this(mesh, epoch, takeovers, order, state, 0L);
  }

  public boolean isPersistent() {
    return order.persistent().orElse(false);
  }

  public Term term() {
    return new Term(epoch, takeovers);
  }
}
