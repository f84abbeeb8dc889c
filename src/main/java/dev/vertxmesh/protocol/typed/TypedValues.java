package dev.vertxmesh.protocol.typed;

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
import com.fasterxml.jackson.databind.util.TokenBuffer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.vertxmesh.platform.ApplicationTypes;
import dev.vertxmesh.protocol.typed.ValueComparison.Difference;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Converts the arguments and results of one interface to and from the values of Vert.x's JSON,
 * without writing text. It does not use the JSON codec of Vert.x, so the result is the same on
 * Jackson 2 and 3. Its caches go with the interface, and so keep no class loader alive.
 *
 * <p>A value arrives equal, or is refused. {@link TypeCheck} finds the types of which no value can
 * arrive, and a {@link DirectConversion} is known to be exact. For any other value, the sender
 * reads its own JSON, and makes a {@link ValueComparison}.
 */
final class TypedValues {

  /** The steps of a path that an error shows. That of a cycle has thousands. */
  private static final int MAX_PATH = 32;

  private final DeclaredClasses declared = new DeclaredClasses();
  private final ObjectMapper mapper = newMapper(false);

  /** Writes every data object with {@code toJson()}. */
  private final ObjectMapper toJsonMapper = newMapper(true);

  private final Layouts layouts = new Layouts(mapper);
  private final Set<Class<?>> checkedRecords = new HashSet<>();

  TypedValues() {
    mapper.registerModule(new HiddenFields(layouts).module());
    toJsonMapper.registerModule(new HiddenFields(layouts).module());
  }

  private ObjectMapper newMapper(boolean prefersToJson) {
    return JsonMapper.builder()
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
        .disable(DeserializationFeature.EAGER_DESERIALIZER_FETCH)
        .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
        .defaultBase64Variant(Base64Variants.MODIFIED_FOR_URL)
        .addModule(new Jdk8Module())
        .addModule(new TypedModule(prefersToJson))
        // After the modules, which replace the factory.
        .typeFactory(declared)
        .build();
  }

  /** Converts the values of one declared type, or throws IllegalArgumentException. Thread-safe. */
  final class Converter {

    private final JavaType type;
    private final Optional<String> problem;
    private final boolean hasDataObjects;
    private final DirectConversion direct;
    private final ObjectReader reader;

    private Converter(JavaType type) {
      TypeCheck check = new TypeCheck(mapper, declared, layouts, type);
      this.type = type;
      this.problem = check.problem();
      this.hasDataObjects = check.hasDataObjects();
      this.direct = problem.isEmpty() ? DirectConversion.of(type, layouts) : DirectConversion.NONE;
      this.reader = mapper.readerFor(type);
    }

    /** Why a part of the type cannot travel, unless it is null or empty. */
    Optional<String> problem() {
      return problem;
    }

    /** Encodes a value that travels inside a JSON object or array. */
    Object encode(Object value) {
      return encode(value, JsonTokens::asParsed);
    }

    /** Encodes a value that is the body of a message, where a number keeps its class. */
    Object encodeBody(Object value) {
      Object json = encode(value, UnaryOperator.identity());
      if (json instanceof String text && hasUnpairedSurrogate(text)) {
        throw new IllegalArgumentException(
            "the text has half of a surrogate pair, which UTF-8 cannot carry: cut it at a code point");
      }
      return json;
    }

    private Object encode(Object value, UnaryOperator<Object> transport) {
      Object json = direct.write(value);
      return json == DirectConversion.UNUSUAL ? encodeWithJackson(value, transport) : json;
    }

    private Object encodeWithJackson(Object value, UnaryOperator<Object> transport) {
      try {
        return writeVerified(mapper, value, transport);
      } catch (IllegalArgumentException refused) {
        if (hasDataObjects) {
          return writeVerified(toJsonMapper, value, transport);
        }
        throw problem.map(known -> new IllegalArgumentException(known, refused)).orElse(refused);
      }
    }

    /** Adds hidden fields to the JSON until it gives an equal copy, or no further field helps. */
    private Object writeVerified(
        ObjectMapper writing, Object value, UnaryOperator<Object> transport) {
      Set<Field> hidden = new HashSet<>();
      Difference last = null;
      while (true) {
        ObjectWriter writer = writing.writerFor(type).withAttribute(HiddenFields.WANTED, hidden);
        Object json;
        Object copy;
        try {
          json = attempt(() -> write(writing, writer, value));
          copy = decode(transport.apply(json));
        } catch (IllegalArgumentException refused) {
          throw last == null ? refused : new IllegalArgumentException(last.toString(), refused);
        }
        ValueComparison comparison = new ValueComparison(layouts);
        last = attempt(() -> comparison.compare(type, value, copy)).orElse(null);
        if (last == null) {
          return json;
        } else if (!hidden.addAll(comparison.lost())) {
          throw new IllegalArgumentException(last.toString());
        }
      }
    }

    Object decode(Object json) {
      Object value = direct.read(json);
      return value == DirectConversion.UNUSUAL ? read(json) : value;
    }

    private Object read(Object json) {
      if (json == null && type.isPrimitive()) {
        throw new IllegalArgumentException("null is no " + type.getRawClass());
      }
      return attempt(
          () -> {
            try (TokenBuffer tokens = new TokenBuffer(mapper, false)) {
              JsonTokens.write(tokens, json);
              return reader.readValue(tokens.asParser());
            }
          });
    }
  }

  /** The type of a parameter or of the result of a method, as {@code owner} has inherited it. */
  JavaType resolve(Class<?> owner, Method method, Type member) {
    JavaType declaring = mapper.constructType(owner).findSuperType(method.getDeclaringClass());
    return layouts.resolve(declaring, member);
  }

  /**
   * Creates the converter of a type.
   *
   * @throws IllegalArgumentException if it contains a record that its module hides
   */
  Converter converter(JavaType type) {
    requireAccess(type);
    return new Converter(type);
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

  private static Object write(ObjectMapper codec, ObjectWriter writer, Object value)
      throws IOException {
    try (TokenBuffer tokens = new TokenBuffer(codec, false)) {
      writer.writeValue(tokens, value);
      JsonParser parser = tokens.asParser();
      parser.nextToken();
      return JsonTokens.requireJson(JsonTokens.read(parser));
    }
  }

  private static boolean hasUnpairedSurrogate(String text) {
    for (int index = 0; index < text.length(); index++) {
      if (Character.isSurrogate(text.charAt(index))
          && !Character.isSupplementaryCodePoint(text.codePointAt(index++))) {
        return true;
      }
    }
    return false;
  }

  /** Runs a conversion, which calls the application's code and so may throw anything. */
  private static <T> T attempt(Callable<T> conversion) {
    try {
      return conversion.call();
    } catch (IllegalArgumentException refused) {
      throw refused;
    } catch (StackOverflowError endless) {
      throw new IllegalArgumentException("it is nested too deeply, or contains itself", endless);
    } catch (Exception | LinkageError refused) {
      throw explain(refused);
    }
  }

  private static IllegalArgumentException explain(Throwable refused) {
    String problem =
        refused instanceof JsonProcessingException known
            ? known.getOriginalMessage()
            : refused.toString();
    String path =
        refused instanceof JsonMappingException mapping
            ? mapping.getPath().stream()
                .limit(MAX_PATH)
                .map(
                    at -> at.getFieldName() == null ? "/" + at.getIndex() : "/" + at.getFieldName())
                .collect(Collectors.joining())
            : "";
    return new IllegalArgumentException(
        path.isEmpty() ? problem : "at " + path + ": " + problem, refused);
  }
}
