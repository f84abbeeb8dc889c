package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Converts the most common values in one pass, to the JSON that Jackson would give: scalars, plain
 * records, and lists of those. Both functions keep null, and throw for anything unusual. Jackson
 * then either converts it, or explains what is wrong.
 */
record DirectConversion(UnaryOperator<Object> writer, UnaryOperator<Object> reader) {

  /** The result for a type or a value that is left to Jackson. */
  static final Object UNUSUAL = new Object();

  private static final DirectConversion NONE =
      new DirectConversion(value -> UNUSUAL, json -> UNUSUAL);
  private static final Map<Class<?>, DirectConversion> SCALARS = scalars();

  private static Map<Class<?>, DirectConversion> scalars() {
    Map<Class<?>, DirectConversion> all = new HashMap<>();
    for (Class<?> type :
        List.of(String.class, Boolean.class, Integer.class, JsonObject.class, JsonArray.class)) {
      all.put(type, new DirectConversion(type::cast, type::cast));
    }
    all.put(
        Long.class,
        of(Long.class::cast, json -> json instanceof Integer n ? (long) n : (Long) json));
    all.put(
        Double.class,
        of(
            value -> Double.isFinite((Double) value) ? value : value.toString(),
            Double.class::cast));
    for (Class<?> type : List.of(boolean.class, int.class, long.class, double.class)) {
      DirectConversion boxed = all.get(ClassUtil.wrapperType(type));
      all.put(
          type,
          new DirectConversion(
              boxed.writer, json -> boxed.reader.apply(Objects.requireNonNull(json))));
    }
    TypedModule.TIME_TYPES.forEach((type, parse) -> all.put(type, text(type::cast, parse)));
    return Map.copyOf(all);
  }

  static DirectConversion of(JavaType type, Layouts layouts, Peer peer) {
    if (type.hasRawClass(Void.class) || type.getRawClass().getName().equals("kotlin.Unit")) {
      Object nothing = KotlinClasses.instance(type.getRawClass()).orElse(null);
      return new DirectConversion(value -> null, json -> nothing);
    }
    return find(type, layouts, peer, new HashSet<>()).orElse(NONE);
  }

  private static DirectConversion of(UnaryOperator<Object> write, UnaryOperator<Object> read) {
    return new DirectConversion(
        value -> value == null ? null : write.apply(value),
        json -> json == null ? null : read.apply(json));
  }

  /** The JSON of a value, or {@link #UNUSUAL}. */
  Object write(Object value) {
    return applyIfUsual(writer, value);
  }

  /** The value of some JSON, or {@link #UNUSUAL}. */
  Object read(Object json) {
    return applyIfUsual(reader, json);
  }

  private static Object applyIfUsual(UnaryOperator<Object> conversion, Object input) {
    try {
      return conversion.apply(input);
    } catch (RuntimeException unusual) {
      return UNUSUAL;
    }
  }

  /** Leaves a recursive record to Jackson, and one with a further getter. */
  private static Optional<DirectConversion> find(
      JavaType type, Layouts layouts, Peer peer, Set<Class<?>> enclosing) {
    Class<?> raw = type.getRawClass();
    if (raw == List.class) {
      return find(type.getContentType(), layouts, peer, enclosing).map(DirectConversion::inList);
    } else if (!(raw.isEnum() || raw.isRecord()) || ValueClasses.hasJacksonAnnotations(raw)) {
      return Optional.ofNullable(SCALARS.get(raw));
    } else if (raw.isEnum()) {
      Map<Object, Object> byName = new HashMap<>();
      Arrays.stream(raw.getEnumConstants()).forEach(one -> byName.put(((Enum<?>) one).name(), one));
      return Optional.of(
          text(one -> ((Enum<?>) one).name(), name -> Objects.requireNonNull(byName.get(name))));
    }
    List<Method> getters =
        Arrays.stream(raw.getRecordComponents()).map(RecordComponent::getAccessor).toList();
    if (layouts.describe(type).findProperties().size() != getters.size() || !enclosing.add(raw)) {
      return Optional.empty();
    }
    List<DirectConversion> parts = new ArrayList<>();
    for (Method getter : getters) {
      JavaType part = layouts.resolve(type, getter.getGenericReturnType());
      find(part, layouts, peer, enclosing).ifPresent(parts::add);
    }
    enclosing.remove(raw);
    return RecordState.of(raw)
        .filter(record -> parts.size() == getters.size())
        .map(record -> ofRecord(record, peer, parts.toArray(DirectConversion[]::new)));
  }

  private static DirectConversion ofRecord(
      RecordState record, Peer peer, DirectConversion[] parts) {
    String[] names = record.accessors().stream().map(Method::getName).toArray(String[]::new);
    return of(
        value -> {
          Object[] values = peer == Peer.PROXY ? record.arguments(value) : record.shown(value);
          Map<String, Object> json = new LinkedHashMap<>(2 * names.length);
          for (int index = 0; index < names.length; index++) {
            json.put(names[index], parts[index].writer.apply(values[index]));
          }
          return new JsonObject(json);
        },
        json -> {
          JsonObject fields = (JsonObject) json;
          Object[] values = new Object[names.length];
          for (int index = 0; index < names.length; index++) {
            values[index] = parts[index].reader.apply(JsonTokens.get(fields, names[index]));
          }
          return ValueClasses.call(() -> record.canonical().newInstance(values));
        });
  }

  private DirectConversion inList() {
    return of(
        value -> {
          List<Object> json = new ArrayList<>(((List<?>) value).size());
          ((List<?>) value).forEach(item -> json.add(writer.apply(item)));
          return new JsonArray(json);
        },
        json -> {
          JsonArray array = (JsonArray) json;
          List<Object> items = new ArrayList<>(array.size());
          for (int index = 0; index < array.size(); index++) {
            items.add(reader.apply(JsonTokens.get(array, index)));
          }
          return items;
        });
  }

  private static DirectConversion text(UnaryOperator<Object> show, Function<String, ?> parse) {
    return of(value -> show.apply(value).toString(), json -> parse.apply((String) json));
  }
}
