package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Secrets;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Optional;

/** One key with its value, as this JVM has read it. Immutable. */
public final class KeyEntry {

  private final String key;
  private final String id;
  private final JsonObject value;
  private final long since;

  /** Null until they are needed, because the search is expensive. */
  private volatile Secrets secrets;

  /** Creates the entry of a key that first appears in the read with the number {@code since}. */
  KeyEntry(String key, JsonObject value, long since) {
    this(key, KeyTable.idOf(key), value, since);
  }

  private KeyEntry(String key, String id, JsonObject value, long since) {
    this.key = key;
    this.id = id;
    this.value = KeyValues.copy(value);
    this.since = since;
  }

  public String key() {
    return key;
  }

  public String id() {
    return id;
  }

  public long since() {
    return since;
  }

  /** A copy of the value, for one instance. */
  public JsonObject config() {
    return value.copy();
  }

  KeyEntry with(JsonObject next) {
    return new KeyEntry(key, id, next, since);
  }

  boolean hasValueOf(KeyEntry other) {
    return this == other || hasValue(other.value);
  }

  boolean hasValue(JsonObject other) {
    return KeyValues.areSame(value, other);
  }

  Optional<String> fieldWithoutValue() {
    return KeyValues.fieldWithoutValue(value);
  }

  /** The parts of the value that the message of an exception must not show. */
  public Secrets secrets() {
    if (secrets == null) {
      Secrets.Builder found = new Secrets.Builder(key);
      collect("value", value, found);
      secrets = found.build();
    }
    return secrets;
  }

  private static void collect(String name, Object part, Secrets.Builder secrets) {
    if (part instanceof JsonObject object) {
      object.fieldNames().forEach(field -> collect(field, object.getValue(field), secrets));
    } else if (part instanceof JsonArray array) {
      array.forEach(item -> collect(name, item, secrets));
    } else if (part != null) {
      secrets.value(name, part.toString());
    }
  }
}
