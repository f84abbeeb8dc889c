package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.protocol.KeyMessages.KeyChanges;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The keys of one read, without their values.
 *
 * @param digest is equal for equal sets
 * @param byId the keys, by their {@linkplain KeyTable#idOf ids}
 */
public record KeySet(String digest, Map<String, String> byId) {

  public static final int MAX_KEYS = 20_000;

  public static final KeySet EMPTY = of(Map.of());

  static KeySet of(Map<String, String> byId) {
    long sum = 0;
    for (String id : byId.keySet()) {
      sum += ByteBuffer.wrap(Base64.getUrlDecoder().decode(id)).getLong();
    }
    return new KeySet(byId.size() + ":" + Long.toHexString(sum), byId);
  }

  KeyChanges changesFrom(KeySet base) {
    return digest.equals(base.digest)
        ? new KeyChanges(digest, digest, Map.of(), List.of())
        : new KeyChanges(digest, base.digest, minus(base), List.copyOf(base.minus(this).keySet()));
  }

  private Map<String, String> minus(KeySet other) {
    Map<String, String> rest = new LinkedHashMap<>(byId);
    rest.keySet().removeAll(other.byId.keySet());
    return rest;
  }

  /** Applies changes whose base is this set. */
  public KeySet with(KeyChanges changes) {
    Map<String, String> next = new LinkedHashMap<>(byId);
    changes.removed().forEach(next::remove);
    next.putAll(changes.added());
    return new KeySet(changes.digest(), next);
  }
}
