package dev.vertxmesh.protocol;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Map.Entry;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The lazily parsed map behind the object that {@link Json#deferred} returns. Thread-safe as long
 * as it is not modified.
 */
final class DeferredFields extends AbstractMap<String, Object> {

  private final JsonObject known;
  private final Supplier<Stream<String>> parts;
  private String text;

  /** The parsed fields. Once set, the map may have been modified, so the text is obsolete. */
  private volatile Map<String, Object> parsed;

  /** Each of the {@code parts} is the text of a JSON object. */
  DeferredFields(JsonObject known, Supplier<Stream<String>> parts) {
    this.known = known;
    this.parts = parts;
  }

  /** The text of {@code json}, if it has deferred fields and they were never parsed. */
  static Optional<String> textOf(JsonObject json) {
    return json.getMap() instanceof DeferredFields fields && fields.parsed == null
        ? Optional.of(fields.text())
        : Optional.empty();
  }

  /** Parses an object without Vert.x's mapper, which the application may have configured. */
  static JsonObject parse(Buffer text) {
    return (JsonObject) new JacksonCodec().fromBuffer(text, Object.class);
  }

  private synchronized String text() {
    if (text == null) {
      text =
          parts
              .get()
              .map(object -> object.substring(1, object.length() - 1))
              .filter(fields -> !fields.isEmpty())
              .collect(Collectors.joining(",", "{", "}"));
    }
    return text;
  }

  private synchronized Map<String, Object> parsed() {
    if (parsed == null) {
      parsed = parse(Buffer.buffer(text())).getMap();
    }
    return parsed;
  }

  @Override
  public Object get(Object key) {
    return (parsed == null && known.getMap().containsKey(key) ? known.getMap() : parsed()).get(key);
  }

  @Override
  public Object put(String key, Object value) {
    return parsed().put(key, value);
  }

  @Override
  public Set<Entry<String, Object>> entrySet() {
    return parsed().entrySet();
  }
}
