package dev.vertxmesh.registry;

import dev.vertxmesh.compat.UnlistedJars;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.Checks;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Term;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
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

  private static final String JARS = "jars";
  private static final Integer JARS_VERSION = 1;

  public ControllerRecord {
    NameRules.require("mesh", mesh);
    Checks.require("order", order);
    Checks.require("state", state);
    generation = Objects.requireNonNullElse(generation, 0L);
  }

  /** The list is a part of the state, because hosts of every release pass that on whole. */
  public static JsonObject listing(List<String> jars) {
    return JsonObject.of(
        JARS, JsonObject.of("version", JARS_VERSION, "names", new JsonArray(jars)));
  }

  /** The uploaded jars that the mesh needs, also for a rollback. */
  public List<String> jars() {
    return state.getValue(JARS) instanceof JsonObject list
            && JARS_VERSION.equals(list.getValue("version"))
            && list.getValue("names") instanceof JsonArray names
        ? names.stream().map(String::valueOf).filter(InternalNames::isUploadedJar).toList()
        : UnlistedJars.of(order.kind(), state);
  }

  public boolean isPersistent() {
    return order.persistent().orElse(false);
  }

  public Term term() {
    return new Term(epoch, takeovers);
  }
}
