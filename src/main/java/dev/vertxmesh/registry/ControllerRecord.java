package dev.vertxmesh.registry;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.Term;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;

/**
 * The state that another host needs to take over the controller of a mesh.
 *
 * @param takeovers as in the {@link MeshRecord}
 * @param order the specification of the mesh
 * @param state the controller's state, in the controller's own format
 * @param generation rises with every write
 */
public record ControllerRecord(
    String mesh, long epoch, long takeovers, SpawnMesh order, JsonObject state, Long generation) {

  private static final String JARS = "jars";
  private static final Integer JARS_VERSION = 1;
  private static final String LINEAGE = "lineage";
  private static final Integer LINEAGE_VERSION = 1;
  private static final String TOKENS = "tokens";
  private static final Integer TOKENS_VERSION = 1;

  public ControllerRecord {
    NameRules.require("mesh", mesh);
    Checks.require("order", order);
    Checks.require("state", state);
    generation = Objects.requireNonNullElse(generation, 0L);
  }

  /**
   * Encodes the list of jars as a part of the state. It is kept there because hosts pass the state
   * on unchanged.
   */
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

  /** Encodes the lineage as a part of the state, like the list of jars. */
  public static JsonObject listing(Lineage lineage) {
    return JsonObject.of(LINEAGE, Json.toJson(lineage).put("version", LINEAGE_VERSION));
  }

  /** The lineage of this record. One that was stored before release 0.5 has none. */
  public Lineage lineage() {
    return state.getValue(LINEAGE) instanceof JsonObject lineage
            && LINEAGE_VERSION.equals(lineage.getValue("version"))
        ? Json.readLenient(Lineage.class, lineage)
        : Lineage.upTo(generation);
  }

  /** As {@link Lineage#isAheadOf}. Equal lineages, which are the usual case, are not decoded. */
  public boolean isAheadOf(ControllerRecord other) {
    return !Objects.equals(state.getValue(LINEAGE), other.state.getValue(LINEAGE))
        && lineage().isAheadOf(other.lineage());
  }

  /** Encodes the last reserved fencing token as a part of the state, like the list of jars. */
  public static JsonObject listing(long lastToken) {
    return JsonObject.of(TOKENS, JsonObject.of("version", TOKENS_VERSION, "last", lastToken));
  }

  /**
   * The epoch that its fencing tokens have reached, which a later mesh of the name must exceed.
   * Releases up to 0.8 do not record that.
   */
  public long reachedEpoch() {
    return state.getValue(TOKENS) instanceof JsonObject tokens
            && TOKENS_VERSION.equals(tokens.getValue("version"))
            && tokens.getValue("last") instanceof Number last
        ? last.longValue() / SpawnActors.fencingToken(1, 0)
        : epoch;
  }

  /** Returns a copy with the given takeover count. */
  public ControllerRecord withTakeovers(long count) {
    return new ControllerRecord(mesh, epoch, count, order, state, generation);
  }

  public boolean isPersistent() {
    return order.persistent().orElse(false);
  }

  public Term term() {
    return new Term(epoch, takeovers);
  }
}
