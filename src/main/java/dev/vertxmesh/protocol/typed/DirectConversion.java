package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;

/**
 * Converts the most common values in one pass, and without Jackson: scalars, plain records, and
 * their lists, sets and maps. The JSON is Jackson's, and is known to give an equal value, so the
 * sender need not try that.
 *
 * <p>Both functions throw a RuntimeException for anything unusual. Jackson then either converts it,
 * or explains what is wrong.
 */
record DirectConversion(UnaryOperator<Object> writer, UnaryOperator<Object> reader) {

  /** The result for a type or a value that is left to Jackson. */
  static final Object UNUSUAL = new Object();

  static final DirectConversion NONE = new DirectConversion(value -> UNUSUAL, json -> UNUSUAL);

  private static final int MAX_DIGITS = 1_000;

  private static final Map<Class<?>, DirectConversion> SCALARS = scalars();

  private static Map<Class<?>, DirectConversion> scalars() {
    Map<Class<?>, DirectConversion> all = new HashMap<>();
    for (Class<?> type : List.of(String.class, Boolean.class, Integer.class)) {
      all.put(type, new DirectConversion(type::cast, type::cast));
    }
    all.put(
        Long.class,
        nullable(Long.class::cast, json -> json instanceof Integer n ? (long) n : (Long) json));
    all.put(
        Double.class,
        nullable(value -> require(Double.isFinite((Double) value), value), Double.class::cast));
    for (Class<?> type : List.of(boolean.class, int.class, long.class, double.class)) {
      all.put(type, all.get(ClassUtil.wrapperType(type)).required());
    }
    for (Class<?> type : List.of(JsonObject.class, JsonArray.class)) {
      all.put(
          type,
          new DirectConversion(
              value -> JsonTokens.requireJson(type.cast(value)), json -> type.cast(wrap(json))));
    }
    TypedModule.TIME_TYPES.forEach((type, parse) -> all.put(type, text(type, parse)));
    all.put(UUID.class, text(UUID.class, DirectConversion::parseUuid));
    all.put(
        BigDecimal.class,
        text(BigDecimal.class, text -> new BigDecimal(require(text.length() < MAX_DIGITS, text))));
    all.put(
        byte[].class,
        nullable(
            bytes -> JsonTokens.toBase64((byte[]) bytes),
            json -> JsonTokens.fromBase64((String) json)));
    all.put(
        Buffer.class,
        nullable(
            bytes -> JsonTokens.toBase64(((Buffer) bytes).getBytes()),
            json -> Buffer.buffer(JsonTokens.fromBase64((String) json))));
    return Map.copyOf(all);
  }

  static DirectConversion of(JavaType type, Layouts layouts) {
    if (type.hasRawClass(Void.class) || type.getRawClass().getName().equals("kotlin.Unit")) {
      Object nothing = KotlinClasses.instance(type.getRawClass()).orElse(null);
      return new DirectConversion(value -> null, json -> nothing);
    }
    return new Finder(layouts, new HashSet<>()).find(type).orElse(NONE);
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

  /** Builds the conversions of composed types. It leaves a recursive record to Jackson. */
  private record Finder(Layouts layouts, Set<Class<?>> enclosing) {

    Optional<DirectConversion> find(JavaType type) {
      Class<?> raw = type.getRawClass();
      if (raw == List.class || raw == Set.class) {
        IntFunction<Collection<Object>> create =
            raw == List.class ? ArrayList::new : LinkedHashSet::new;
        return find(type.getContentType()).map(item -> item.inCollection(raw, create));
      } else if (raw == Map.class && type.getKeyType().hasRawClass(String.class)) {
        return find(type.getContentType()).map(DirectConversion::inMap);
      } else if (raw == Optional.class && !type.getContentType().isReferenceType()) {
        return find(type.getContentType()).map(DirectConversion::inOptional);
      } else if ((raw.isEnum() || raw.isRecord()) && !ValueClasses.hasJacksonAnnotations(raw)) {
        return raw.isEnum() ? Optional.of(ofEnum(raw)) : findRecord(type);
      }
      return Optional.ofNullable(SCALARS.get(raw));
    }

    private Optional<DirectConversion> findRecord(JavaType type) {
      Class<?> raw = type.getRawClass();
      RecordComponent[] declared = raw.getRecordComponents();
      List<Method> getters = layouts.of(raw).getters();
      if (!getters.equals(Arrays.stream(declared).map(RecordComponent::getAccessor).toList())
          || !enclosing.add(raw)) {
        return Optional.empty();
      }
      List<Component> components = new ArrayList<>();
      for (Method getter : getters) {
        find(layouts.resolve(type, getter.getGenericReturnType()))
            .ifPresent(found -> components.add(new Component(getter, found)));
      }
      enclosing.remove(raw);
      return ValueClasses.constructor(
              raw, getters.stream().map(Method::getReturnType).toArray(Class<?>[]::new))
          .filter(canonical -> components.size() == declared.length)
          .map(
              canonical ->
                  nullable(
                      value -> writeRecord(canonical, components, value),
                      json -> readRecord(canonical, components, fieldsOf(json))));
    }
  }

  private record Component(Method getter, DirectConversion conversion) {}

  /** A constructor or an accessor may change a component, which a shallow copy reveals. */
  private static Object writeRecord(
      Constructor<?> canonical, List<Component> components, Object value) {
    Object[] parts = new Object[components.size()];
    Map<String, Object> json = new LinkedHashMap<>();
    for (int index = 0; index < parts.length; index++) {
      Component component = components.get(index);
      parts[index] = ValueClasses.call(() -> component.getter().invoke(value));
      json.put(component.getter().getName(), component.conversion().writer.apply(parts[index]));
    }
    Object copy = ValueClasses.call(() -> canonical.newInstance(parts));
    return require(copy.equals(value), new JsonObject(json));
  }

  private static Object readRecord(
      Constructor<?> canonical, List<Component> components, Map<?, ?> json) {
    Object[] parts = new Object[components.size()];
    for (int index = 0; index < parts.length; index++) {
      Component component = components.get(index);
      parts[index] = component.conversion().reader.apply(json.get(component.getter().getName()));
    }
    return ValueClasses.call(() -> canonical.newInstance(parts));
  }

  private DirectConversion inCollection(Class<?> type, IntFunction<Collection<Object>> create) {
    return nullable(
        value -> {
          Collection<?> items = (Collection<?>) type.cast(value);
          List<Object> json = new ArrayList<>(items.size());
          items.forEach(item -> json.add(writer.apply(item)));
          return new JsonArray(json);
        },
        json -> {
          List<?> items = json instanceof JsonArray array ? array.getList() : (List<?>) json;
          Collection<Object> value = create.apply(items.size());
          items.forEach(item -> value.add(reader.apply(item)));
          return value;
        });
  }

  private DirectConversion inMap() {
    return nullable(
        value -> new JsonObject(convertValues((Map<?, ?>) value, writer)),
        json -> convertValues(fieldsOf(json), reader));
  }

  private static Map<String, Object> convertValues(Map<?, ?> map, UnaryOperator<Object> convert) {
    Map<String, Object> converted = new LinkedHashMap<>();
    map.forEach(
        (key, value) -> converted.put((String) require(key != null, key), convert.apply(value)));
    return converted;
  }

  private DirectConversion inOptional() {
    DirectConversion present = required();
    return new DirectConversion(
        value -> ((Optional<?>) value).map(present.writer).orElse(null),
        json -> Optional.ofNullable(json).map(reader));
  }

  /** Refuses null as JSON, in both directions. */
  private DirectConversion required() {
    return new DirectConversion(
        value -> Objects.requireNonNull(writer.apply(value)),
        json -> reader.apply(Objects.requireNonNull(json)));
  }

  private static DirectConversion ofEnum(Class<?> type) {
    Map<Object, Object> byName = new HashMap<>();
    for (Object constant : type.getEnumConstants()) {
      byName.put(((Enum<?>) constant).name(), constant);
    }
    return nullable(
        value -> ((Enum<?>) type.cast(value)).name(),
        json -> Objects.requireNonNull(byName.get(json)));
  }

  private static DirectConversion text(Class<?> type, Function<String, ?> parse) {
    return nullable(value -> type.cast(value).toString(), json -> parse.apply((String) json));
  }

  private static DirectConversion nullable(
      UnaryOperator<Object> write, UnaryOperator<Object> read) {
    return new DirectConversion(
        value -> value == null ? null : write.apply(value),
        json -> json == null ? null : read.apply(json));
  }

  /** {@code UUID.fromString} accepts more than Jackson does. */
  private static UUID parseUuid(String text) {
    UUID id = UUID.fromString(text);
    return require(id.toString().equals(text), id);
  }

  private static Map<?, ?> fieldsOf(Object json) {
    return json instanceof JsonObject object ? object.getMap() : (Map<?, ?>) json;
  }

  /** A parser leaves a nested object as a map, and a nested array as a list. */
  private static Object wrap(Object json) {
    return json instanceof Map<?, ?> || json instanceof List<?>
        ? JsonArray.of(json).getValue(0)
        : json;
  }

  private static <T> T require(boolean isUsual, T value) {
    if (!isUsual) {
      throw new IllegalArgumentException("left to Jackson");
    }
    return value;
  }
}
