package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.Status;
import io.vertx.core.Context;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The messages for entities. Each is an ask to the shard of its id, even a cast: the shard confirms
 * that once it is queued for a running entity, so that a failed start or a full queue can refuse
 * it.
 */
public final class EntityMessages {

  /** The number of shards of each name. Like {@link #shardOf}, it never changes. */
  public static final int SHARDS = 256;

  public static final int MAX_ID_LENGTH = 256;

  /** The header with the id. */
  public static final String ID = "mesh-entity";

  /**
   * The header that is absent from an ask, and else {@link #CAST}, {@link #STATE} or {@link #STOP}.
   */
  public static final String OPERATION = "mesh-entity-op";

  /** The header with the name of each entity that has led to a call, the earliest first. */
  public static final String CHAIN = "mesh-entity-chain";

  /** A relay of calls that nobody waits for has no end. */
  private static final int MAX_CHAIN = 32;

  public static final String CAST = "cast";

  /** Requests the {@linkplain #stateOf state} of an id, and starts nothing. */
  public static final String STATE = "state";

  /** Stops the instance of an id after its open calls, and ends its back-off. Replies its state. */
  public static final String STOP = "stop";

  /** The answer to {@link Action#RESERVE_TOKEN}. */
  public record Token(long token) {}

  private EntityMessages() {}

  public static int shardOf(String id) {
    return KeyMapping.MODULO.rankOf(id, SHARDS);
  }

  /** Adds the headers that turn an ask of a shard into a cast or an ask for {@code id}. */
  public static List<Map.Entry<String, String>> address(
      Action action, String id, Context sender, List<Map.Entry<String, String>> given) {
    List<Map.Entry<String, String>> headers =
        new ArrayList<>(action == Action.CAST ? withChain(sender, given) : given);
    // A consumer may pass on the headers of its own message.
    headers.removeIf(
        own ->
            own.getKey().equalsIgnoreCase(ID)
                || (own.getKey().equalsIgnoreCase(OPERATION) && own.getValue().equals(CAST)));
    // Half of a surrogate pair would reach another JVM as '?'. Every shard refuses an empty id.
    headers.add(Map.entry(ID, isUnicode(id) ? id : ""));
    if (action == Action.CAST) {
      headers.add(Map.entry(OPERATION, CAST));
    }
    return headers;
  }

  /** Whether a database can keep and compare a text: it is valid Unicode, and has no NUL. */
  public static boolean isStorable(String text) {
    return text.indexOf(0) < 0 && isUnicode(text);
  }

  private static boolean isUnicode(String id) {
    for (int index = 0; index < id.length(); index++) {
      if (Character.isSurrogate(id.charAt(index))) {
        return StandardCharsets.UTF_8.newEncoder().canEncode(id);
      }
    }
    return true;
  }

  /** Whether these headers make an ask of a shard a cast for its entity. */
  public static boolean isCast(List<Map.Entry<String, String>> headers) {
    return headers.contains(Map.entry(OPERATION, CAST));
  }

  /** Adds the entities that have led to a call of {@code sender}, if there are any. */
  public static List<Map.Entry<String, String>> withChain(
      Context sender, List<Map.Entry<String, String>> given) {
    List<String> chain = ServedCall.of(sender).map(ServedCall::chain).orElse(List.of());
    if (LocalActor.of(sender).orElse(null) instanceof LocalActor.Part entity) {
      String name = entity.name();
      chain = new ArrayList<>(chain.contains(name) ? List.of() : chain);
      chain.add(name);
      chain = chain.subList(Math.max(0, chain.size() - MAX_CHAIN), chain.size());
    }
    if (chain.isEmpty()) {
      return given;
    }
    List<Map.Entry<String, String>> headers = new ArrayList<>(given);
    headers.removeIf(own -> own.getKey().equalsIgnoreCase(CHAIN));
    chain.forEach(link -> headers.add(Map.entry(CHAIN, link)));
    return headers;
  }

  public static JsonObject toJson(KeyState state) {
    JsonObject json =
        JsonObject.of(
            "key",
            state.key(),
            "rank",
            state.rank(),
            "status",
            state.status().text(),
            "jvm",
            state.jvm());
    state.cause().ifPresent(cause -> json.put("cause", cause.message()));
    return json;
  }

  public static KeyState stateOf(JsonObject json) {
    return new KeyState(
        json.getString("key"),
        json.getInteger("rank"),
        Status.parse(json.getString("status")),
        json.getString("jvm"),
        Optional.ofNullable(json.getString("cause"))
            .map(message -> Cause.of(Cause.DetectedBy.START, message)));
  }
}
