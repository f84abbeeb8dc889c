package dev.vertxmesh.registry;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The latest stop or resumption of a name, among the {@link DurableEntries}. A name that was never
 * stopped has none.
 *
 * @param type the offer type of the mesh, because a mesh of another kind may take the name
 * @param epoch that of the mesh which has stored it
 * @param generation that of the desired state of that mesh
 * @param all whether every rank is stopped, whatever their number
 * @param ranks those that are stopped otherwise; none after a resumption
 */
public record StoredStop(
    String type,
    long epoch,
    long generation,
    boolean all,
    Ranks ranks,
    String reason,
    Instant written) {

  /** No job can have such a name. The number is the format of the text. */
  private static final String PREFIX = "~stop-1/";

  public static String key(String mesh) {
    return PREFIX + mesh;
  }

  public static StoredStop read(String text) {
    return Json.readLenient(StoredStop.class, new JsonObject(text));
  }

  /** The entries that were written before {@code limit}, for names that nobody offers. */
  public static Set<Map.Entry<String, String>> expired(
      Map<String, String> entries, Set<String> offered, Instant limit) {
    return entries.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(PREFIX))
        .filter(entry -> !offered.contains(entry.getKey().substring(PREFIX.length())))
        .filter(entry -> read(entry.getValue()).written().isBefore(limit))
        .collect(Collectors.toSet());
  }
}
