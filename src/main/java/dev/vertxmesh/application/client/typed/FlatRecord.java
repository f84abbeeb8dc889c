package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.databind.JavaType;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Converts a record of strings, whole numbers and booleans to the {@code JsonObject} that Jackson
 * would give. A generator and a parser would cost more than the rest of its call.
 */
record FlatRecord(RecordState state) {

  private static final Set<Class<?>> PARTS =
      Set.of(String.class, int.class, long.class, boolean.class);

  /** Empty for any other type, and for a record with an annotation or a further getter. */
  static Optional<FlatRecord> of(JavaType type, Layouts layouts) {
    Class<?> raw = type.getRawClass();
    if (!raw.isRecord()
        || ValueClasses.hasJacksonAnnotations(raw)
        || layouts.describe(type).findProperties().size() != raw.getRecordComponents().length) {
      return Optional.empty();
    }
    return RecordState.of(raw)
        .filter(state -> PARTS.containsAll(List.of(state.canonical().getParameterTypes())))
        .map(FlatRecord::new);
  }

  JsonObject write(Object value) {
    Object[] parts = state.arguments(value);
    JsonObject json = new JsonObject();
    for (int index = 0; index < parts.length; index++) {
      json.put(state.accessors().get(index).getName(), parts[index]);
    }
    return json;
  }

  /** Null if a component is missing or is refused. Jackson then reads it, or explains why not. */
  Object read(Map<String, Object> json) {
    List<Method> accessors = state.accessors();
    Object[] parts = new Object[accessors.size()];
    for (int index = 0; index < parts.length; index++) {
      parts[index] = json.get(accessors.get(index).getName());
    }
    try {
      return state.canonical().newInstance(parts);
    } catch (ReflectiveOperationException | IllegalArgumentException unusual) {
      return null;
    }
  }
}
