package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import dev.vertxmesh.platform.ApplicationTypes;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Constructor;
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

  static DirectConversion of(JavaType type, Layouts layouts) {
    if (type.hasRawClass(Void.class) || type.getRawClass().getName().equals("kotlin.Unit")) {
      Object nothing = KotlinClasses.instance(type.getRawClass()).orElse(null);
      return new DirectConversion(value -> null, json -> nothing);
    }
    return find(type, layouts, new HashSet<>()).orElse(NONE);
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
      JavaType type, Layouts layouts, Set<Class<?>> enclosing) {
    Class<?> raw = type.getRawClass();
    if (raw == List.class) {
      return find(type.getContentType(), layouts, enclosing).map(DirectConversion::inList);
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
      find(part, layouts, enclosing).ifPresent(parts::add);
    }
    enclosing.remove(raw);
    if (parts.size() != getters.size() || !getters.stream().allMatch(ApplicationTypes::tryOpen)) {
      return Optional.empty();
    }
    return ValueClasses.constructor(
            raw, getters.stream().map(Method::getReturnType).toArray(Class<?>[]::new))
        .map(canonical -> ofRecord(canonical, getters, parts));
  }

  private static DirectConversion ofRecord(
      Constructor<?> canonical, List<Method> getters, List<DirectConversion> parts) {
    return of(
        value -> {
          Map<String, Object> json = new LinkedHashMap<>();
          for (int index = 0; index < parts.size(); index++) {
            Method getter = getters.get(index);
            Object part = ValueClasses.call(() -> getter.invoke(value));
            json.put(getter.getName(), parts.get(index).writer.apply(part));
          }
          return new JsonObject(json);
        },
        json -> {
          JsonObject fields = (JsonObject) json;
          Object[] values = new Object[parts.size()];
          Arrays.setAll(
              values, at -> parts.get(at).reader.apply(fields.getValue(getters.get(at).getName())));
          return ValueClasses.call(() -> canonical.newInstance(values));
        });
  }

  private DirectConversion inList() {
    return of(
        value -> new JsonArray(convert((List<?>) value, writer)),
        json -> convert((JsonArray) json, reader));
  }

  private static List<Object> convert(Iterable<?> items, UnaryOperator<Object> each) {
    List<Object> converted = new ArrayList<>();
    items.forEach(item -> converted.add(each.apply(item)));
    return converted;
  }

  private static DirectConversion text(UnaryOperator<Object> show, Function<String, ?> parse) {
    return of(value -> show.apply(value).toString(), json -> parse.apply((String) json));
  }
}
