package dev.vertxmesh.application.client.typed;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import dev.vertxmesh.proc.entity.StoredState;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.JsonText;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Converts the state of durable entities to the JSON of typed calls. A top-level field that this
 * version does not know, or has not changed, keeps its stored text. No failure shows a value.
 * Thread-safe.
 *
 * @param <T> the class of the state
 */
public final class StateCodec<T> implements StoredState.Codec<T> {

  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_PATH = 16;

  private static final Set<Class<?>> IMMUTABLE =
      Set.of(
          String.class,
          Boolean.class,
          Integer.class,
          Long.class,
          Double.class,
          BigDecimal.class,
          BigInteger.class,
          UUID.class);

  private final TypedValues values = new TypedValues();
  private final Class<T> type;
  private final TypedValues.Converter converter;
  private final boolean immutable;

  /** Throws an IllegalArgumentException if the module of the class hides it. */
  public StateCodec(Class<T> type) {
    this.type = type;
    this.converter = values.converter(type);
    this.immutable = isImmutable(type, new HashSet<>());
  }

  private static boolean isImmutable(Class<?> type, Set<Class<?>> seen) {
    if (type.isRecord()) {
      return !seen.add(type)
          || Arrays.stream(type.getRecordComponents())
              .map(RecordComponent::getType)
              .allMatch(part -> isImmutable(part, seen));
    }
    return type.isPrimitive()
        || type.isEnum()
        || IMMUTABLE.contains(type)
        || type.getPackageName().equals("java.time");
  }

  /** Why values of the class could not be read again, if that is so. */
  public Optional<String> problem() {
    if (type.isPrimitive()) {
      return Optional.of("use the wrapper class of " + type);
    }
    return converter.check().problem();
  }

  @Override
  public boolean isImmutable() {
    return immutable;
  }

  @Override
  public T read(String json) {
    return read(json, "its stored state cannot be read as " + type.getTypeName());
  }

  private T read(String json, String problem) {
    Object value;
    try {
      value =
          values.parse(
              new JsonText(json.getBytes(UTF_8)),
              Peer.PROXY,
              parser -> {
                Object found = converter.decodeAt(parser, Peer.PROXY);
                // A deserializer of the application need not read its value to the end.
                while (!parser.getParsingContext().inRoot()) {
                  parser.nextToken();
                }
                return parser.nextToken() == null ? found : null;
              });
    } catch (IllegalArgumentException refused) {
      throw new IllegalArgumentException(problem + ": " + withoutValues(refused));
    }
    if (value == null) {
      throw new IllegalArgumentException(problem + ": it is null, or more than one JSON value");
    }
    return type.cast(value);
  }

  /** The messages of Jackson and of constructors quote what they have refused. */
  static String withoutValues(IllegalArgumentException refused) {
    Throwable cause = Optional.ofNullable(refused.getCause()).orElse(refused);
    if (cause instanceof RenamedFields.Mismatch renamed) {
      return pathOf(cause)
          + renamed.getOriginalMessage()
          + ". If the missing one is new, give it a wrapper type such as Long";
    } else if (cause instanceof MismatchedInputException wrong && wrong.getTargetType() != null) {
      return pathOf(cause) + "the JSON is no " + wrong.getTargetType().getTypeName();
    }
    Throwable root = Optional.ofNullable(cause.getCause()).orElse(cause);
    if (root instanceof JsonProcessingException && !(root instanceof JsonMappingException)) {
      return pathOf(cause) + "it is no valid JSON, or has a number out of range";
    }
    StackTraceElement[] stack = root.getStackTrace();
    return pathOf(cause) + root.getClass().getName() + (stack.length > 0 ? " at " + stack[0] : "");
  }

  /** The keys of a map are values too. */
  private static String pathOf(Throwable cause) {
    if (!(cause instanceof JsonMappingException mapping)) {
      return "";
    }
    String path =
        mapping.getPath().stream()
            .filter(at -> !"".equals(at.getFieldName()))
            .limit(MAX_PATH)
            .map(
                at ->
                    at.getFieldName() == null || at.getFrom() instanceof Map
                        ? "/*"
                        : "/" + at.getFieldName())
            .collect(Collectors.joining());
    return path.isEmpty() ? "" : "at " + path + ": ";
  }

  @Override
  public String write(T value) {
    try {
      return converter.encode(value).toString();
    } catch (IllegalArgumentException refused) {
      Throwable cause = Optional.ofNullable(refused.getCause()).orElse(refused);
      String problem =
          cause instanceof JsonMappingException mapping && !(cause.getCause() instanceof Error)
              ? pathOf(cause) + mapping.getOriginalMessage()
              : refused.getMessage();
      throw new IllegalArgumentException("its state cannot be written: " + problem);
    }
  }

  @Override
  public String toStore(T value, String stored, String before, String after) {
    String json =
        stored == null || stored.equals(before) ? after : merge(value, stored, before, after);
    if (json.length() > MAX_BYTES / 3 && json.getBytes(UTF_8).length > MAX_BYTES) {
      throw new IllegalArgumentException(
          "its state has %s bytes as JSON, and may have %s: spread it over several entities"
              .formatted(json.getBytes(UTF_8).length, MAX_BYTES));
    }
    if (!EntityMessages.isStorable(json)
        || (json.contains("\\u") && !JsonFields.isPlainText(json))) {
      throw new IllegalArgumentException(
          "a text of its state has the character NUL or half a surrogate pair, which SQL cannot query");
    }
    if (!immutable || !json.equals(after)) {
      reread(json);
    }
    return json;
  }

  /** What cannot be read again would fail its entity for good. */
  private T reread(String json) {
    return read(json, "its state could not be read again");
  }

  private String merge(T value, String stored, String before, String after) {
    if (!(JsonFields.isObject(stored)
        && JsonFields.isObject(before)
        && JsonFields.isObject(after))) {
      return after;
    }
    Map<String, String> kept = JsonFields.of(stored);
    Map<String, String> old = JsonFields.of(before);
    Map<String, String> next = JsonFields.of(after);
    Map<String, String> names = storedNames(value, kept.keySet());
    Map<String, String> merged = new LinkedHashMap<>();
    next.forEach(
        (field, json) -> {
          String name = names.getOrDefault(field, field);
          merged.put(name, json.equals(old.get(field)) ? kept.getOrDefault(name, json) : json);
        });
    old.keySet().forEach(field -> kept.remove(names.getOrDefault(field, field)));
    kept.forEach(merged::putIfAbsent);
    // A constructor may derive a field from others, so that its stored text now means another
    // value.
    Map<String, String> meant = JsonFields.of(write(reread(JsonFields.join(merged))));
    next.forEach(
        (field, json) -> {
          if (!json.equals(meant.get(field))) {
            merged.put(names.getOrDefault(field, field), json);
          }
        });
    return JsonFields.join(merged);
  }

  /** A field keeps the alias under which it is stored, so that the former version can read it. */
  private Map<String, String> storedNames(T value, Set<String> stored) {
    Map<String, String> names = new HashMap<>();
    for (BeanPropertyDefinition property : values.describe(value.getClass()).findProperties()) {
      AnnotatedMember member = property.getPrimaryMember();
      if (member != null && member.hasAnnotation(JsonAlias.class)) {
        Arrays.stream(member.getAnnotation(JsonAlias.class).value())
            .filter(stored::contains)
            .forEach(alias -> names.put(property.getName(), alias));
      }
    }
    return names;
  }
}
