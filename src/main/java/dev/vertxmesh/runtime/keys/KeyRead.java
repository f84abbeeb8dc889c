package dev.vertxmesh.runtime.keys;

import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A checked copy of what the application's supplier has returned.
 *
 * @param number orders the reads of one JVM by their beginning; 0 before the first
 * @param entries by their keys
 */
public record KeyRead(long number, Map<String, KeyEntry> entries, KeySet keys) {

  public static final KeyRead NONE = new KeyRead(0, Map.of(), KeySet.EMPTY);

  private static final int MAX_KEY_LENGTH = 256;
  private static final int MAX_VALUE_MEGABYTES = 4;
  private static final int QUOTED_LENGTH = 40;

  public boolean exists() {
    return number > 0;
  }

  Optional<KeyEntry> withId(String id) {
    return Optional.ofNullable(keys.byId().get(id)).map(entries::get);
  }

  /**
   * Copies a later read, and shares with this one whatever has not changed.
   *
   * @throws IllegalArgumentException with the remedy, if it is invalid
   */
  KeyRead next(long nextNumber, Map<?, ?> rows) {
    if (rows == null) {
      throw new IllegalArgumentException(
          "the result is null: return an empty map if there are no keys");
    }
    if (rows.size() > KeySet.MAX_KEYS) {
      throw new IllegalArgumentException(
          "there are %s keys, and the limit is %s: divide them among several names"
              .formatted(rows.size(), KeySet.MAX_KEYS));
    }
    Map<String, KeyEntry> copy = new LinkedHashMap<>(2 * rows.size());
    rows.forEach(
        (key, value) -> {
          KeyEntry entry = entry(requireKey(key), value, nextNumber);
          copy.put(entry.key(), entry);
        });
    if (copy.keySet().equals(entries.keySet())) {
      return new KeyRead(nextNumber, copy, keys);
    }
    Map<String, String> byId = new LinkedHashMap<>(2 * copy.size());
    copy.forEach((key, entry) -> byId.put(entry.id(), key));
    return new KeyRead(nextNumber, copy, KeySet.of(byId));
  }

  private static String requireKey(Object key) {
    if (!(key instanceof String text)) {
      throw new IllegalArgumentException(
          "a key is " + (key == null ? "null" : "not a String") + ": correct or omit its row");
    }
    if (text.codePointCount(0, text.length()) > MAX_KEY_LENGTH) {
      throw new IllegalArgumentException(
          "the key that begins with '%s' has more than %s characters: shorten it"
              .formatted(text.substring(0, QUOTED_LENGTH), MAX_KEY_LENGTH));
    }
    return text;
  }

  private KeyEntry entry(String key, Object value, long since) {
    if (!(value instanceof JsonObject json)) {
      throw new IllegalArgumentException(
          "the value of key '%s' is %s: use new JsonObject() if it needs none"
              .formatted(key, value == null ? "null" : "not a JsonObject"));
    }
    KeyEntry known = entries.get(key);
    KeyEntry entry = copy(key, json, known, since);
    Optional<String> lost = entry == known ? Optional.empty() : entry.fieldWithoutValue();
    if (lost.isPresent()) {
      throw new IllegalArgumentException(
          "the field '%s' of key '%s' has only the name of a Java class: cast that column to text in the query"
              .formatted(lost.get(), key));
    }
    return entry;
  }

  private static KeyEntry copy(String key, JsonObject json, KeyEntry known, long since) {
    try {
      if (known != null && known.hasValue(json)) {
        return known;
      }
      if (KeyValues.fits(json, MAX_VALUE_MEGABYTES * 1_000_000L)) {
        return known == null ? new KeyEntry(key, json, since) : known.with(json);
      }
    } catch (RuntimeException | StackOverflowError mayQuoteTheValue) {
      throw new IllegalArgumentException(
          "the value of key '%s' cannot be written as JSON: use only JSON's types".formatted(key));
    }
    throw new IllegalArgumentException(
        "the value of key '%s' has more than %s MB, or %s levels: let its verticle load that data in start()"
            .formatted(key, MAX_VALUE_MEGABYTES, KeyValues.MAX_DEPTH));
  }
}
