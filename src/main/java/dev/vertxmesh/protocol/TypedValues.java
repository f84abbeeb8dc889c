package dev.vertxmesh.protocol;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.LRUMap;
import com.fasterxml.jackson.databind.util.LookupCache;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.vertxmesh.platform.ApplicationTypes;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Converts the arguments and results of one interface to and from the values of Vert.x's JSON,
 * without writing text. It does not use the JSON codec of Vert.x, so the result is the same on
 * Jackson 2 and 3. Its caches go with the interface, and so keep no class loader alive.
 */
final class TypedValues {

  private static final int CACHED_TYPES = 200;

  /** The types whose instances are JSON values as they are. */
  private static final Map<Class<?>, Class<?>> PLAIN =
      Map.of(
          String.class, String.class,
          boolean.class, Boolean.class,
          Boolean.class, Boolean.class,
          int.class, Integer.class,
          Integer.class, Integer.class,
          long.class, Long.class,
          Long.class, Long.class,
          JsonObject.class, JsonObject.class,
          JsonArray.class, JsonArray.class);

  private final LookupCache<Object, JavaType> types = new LRUMap<>(0, CACHED_TYPES);
  private final ObjectMapper mapper =
      JsonMapper.builder()
          .typeFactory(TypeFactory.defaultInstance().withCache(types))
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
          .defaultBase64Variant(Base64Variants.MODIFIED_FOR_URL)
          .addModule(new Jdk8Module())
          .addModule(new TypedModule())
          .build();

  private final Set<Class<?>> checkedRecords = new HashSet<>();

  /** Converts the values of one declared type, or throws IllegalArgumentException. Thread-safe. */
  static final class Converter {

    private final JavaType type;
    private final Class<?> plain;
    private final ObjectMapper mapper;
    private final ObjectWriter writer;
    private final ObjectReader reader;

    /** The only value of {@code Void} or of Kotlin's {@code Unit}, if the type is one of them. */
    private final Object nothing;

    private final boolean isVoid;

    private Converter(ObjectMapper mapper, JavaType type) {
      this.type = type;
      this.plain = PLAIN.get(type.getRawClass());
      this.mapper = mapper;
      this.writer = mapper.writerFor(type);
      this.reader = mapper.readerFor(type);
      this.nothing = TypedModule.kotlinUnit(type.getRawClass()).orElse(null);
      this.isVoid = nothing != null || type.hasRawClass(Void.class);
    }

    Object encode(Object value) {
      if (value == null || plain != null) {
        return value;
      } else if (isVoid) {
        return null;
      }
      try (TokenBuffer tokens = new TokenBuffer(mapper, false)) {
        writer.writeValue(tokens, value);
        JsonParser parser = tokens.asParser();
        parser.nextToken();
        return JsonTokens.read(parser);
      } catch (IOException refused) {
        throw explain(refused);
      }
    }

    Object decode(Object json) {
      if (isVoid) {
        return nothing;
      } else if (plain != null && plain.isInstance(json)) {
        return json;
      } else if (json == null && type.isPrimitive()) {
        throw new IllegalArgumentException("null is no " + type.getRawClass());
      }
      try (TokenBuffer tokens = new TokenBuffer(mapper, false)) {
        JsonTokens.write(tokens, json);
        return reader.readValue(tokens.asParser());
      } catch (IOException refused) {
        throw explain(refused);
      }
    }
  }

  /** The type of a parameter or of the result of a method, as {@code owner} has inherited it. */
  JavaType resolve(Class<?> owner, Method method, Type member) {
    JavaType declaring = mapper.constructType(owner).findSuperType(method.getDeclaringClass());
    return mapper.getTypeFactory().resolveMemberType(member, declaring.getBindings());
  }

  /**
   * Creates the converter of a type.
   *
   * @throws IllegalArgumentException if it contains a record that its module hides
   */
  Converter converter(JavaType type) {
    requireAccess(type);
    return new Converter(mapper, type);
  }

  private void requireAccess(JavaType type) {
    type.getBindings().getTypeParameters().forEach(this::requireAccess);
    Class<?> raw = type.getRawClass();
    if (type.isArrayType()) {
      requireAccess(type.getContentType());
    } else if (raw.isRecord() && checkedRecords.add(raw)) {
      for (RecordComponent component : raw.getRecordComponents()) {
        ApplicationTypes.open(component.getAccessor(), ObjectMapper.class.getModule());
        requireAccess(mapper.constructType(component.getGenericType()));
      }
    }
  }

  private static IllegalArgumentException explain(IOException refused) {
    String problem =
        refused instanceof JsonProcessingException known
            ? known.getOriginalMessage()
            : refused.toString();
    String path =
        refused instanceof JsonMappingException mapping
            ? mapping.getPath().stream()
                .map(
                    at -> at.getFieldName() == null ? "/" + at.getIndex() : "/" + at.getFieldName())
                .collect(Collectors.joining())
            : "";
    return new IllegalArgumentException(
        path.isEmpty() ? problem : "at " + path + ": " + problem, refused);
  }
}
