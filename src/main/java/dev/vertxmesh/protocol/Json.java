package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.exc.InvalidNullException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.type.LogicalType;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.JsonReaders.Tolerance;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.EncodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Encodes and decodes messages as JSON. Field names are lower case with hyphens, durations are
 * whole milliseconds in fields that end in {@code -ms}, instants are ISO-8601 texts, sets of ranks
 * and shapes are texts such as {@code "0-3,8"} and {@code "hosts=2,procs=2"}, bytes are base64 as
 * {@link JsonObject#getBinary} reads it; absent values are omitted.
 */
public final class Json {

  private static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
          .visibility(PropertyAccessor.ALL, Visibility.NONE)
          .visibility(PropertyAccessor.FIELD, Visibility.ANY)
          .visibility(PropertyAccessor.CREATOR, Visibility.ANY)
          .defaultPropertyInclusion(
              JsonInclude.Value.construct(
                  JsonInclude.Include.NON_ABSENT, JsonInclude.Include.ALWAYS))
          .annotationIntrospector(new RequiredFields())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
          .withCoercionConfig(
              LogicalType.Textual,
              texts ->
                  texts
                      .setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
                      .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
                      .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail))
          .defaultBase64Variant(Base64Variants.MODIFIED_FOR_URL)
          .addModule(new Jdk8Module())
          .addModule(JsonModule.module())
          .build();

  private static final JsonReaders READERS = new JsonReaders(MAPPER);

  private Json() {}

  /**
   * Preloads classes, so that the first message of each type is not delayed. It uses a copy of the
   * mapper, because an event loop would otherwise wait for the lock of its cache. Blocks.
   */
  public static void prepare(Class<?>... types) {
    ObjectMapper copy = MAPPER.copy();
    for (Class<?> type : types) {
      copy.writerFor(type);
      copy.readerFor(type);
    }
  }

  /**
   * Encodes {@code message} as JSON. An unpaired surrogate becomes a question mark.
   *
   * @throws IllegalStateException if it contains a value that JSON cannot represent
   */
  public static Buffer toBuffer(Object message) {
    return Buffer.buffer(toText(message));
  }

  /** As {@link #toBuffer}, but does not load Netty. */
  public static String toText(Object message) {
    try {
      return MAPPER.writeValueAsString(message);
    } catch (JsonProcessingException unencodable) {
      throw new IllegalStateException(
          "a %s cannot be encoded: %s"
              .formatted(message.getClass().getSimpleName(), unencodable.getOriginalMessage()),
          unencodable);
    }
  }

  /** Converts {@code message} to the JSON object that plain consumers receive. */
  public static JsonObject toJson(Object message) {
    return DeferredFields.parse(toBuffer(message));
  }

  /**
   * As {@link #toJson}, but pre-encoded, so that the application's mapper cannot change the wire
   * format.
   */
  static JsonObject toBody(Object message) {
    Buffer encoded = toBuffer(message);
    return new JsonObject(DeferredFields.parse(encoded).getMap()) {
      @Override
      public Buffer toBuffer() {
        return encoded;
      }
    };
  }

  /**
   * An object with the fields of {@code parts}, which must be distinct and immutable. It suits
   * messages that are usually forwarded unread: it is encoded once, when it is first written, and
   * parsed only to read a field that {@code known} does not repeat.
   */
  public static JsonObject deferred(JsonObject known, Supplier<List<?>> parts) {
    return new JsonObject(new DeferredFields(known, () -> parts.get().stream().map(Json::toText)));
  }

  /**
   * Reads a request of an application or a person: an unknown field is an error, because it is
   * probably mistyped.
   *
   * @param body a JSON object, or the same as bytes or text
   * @throws RequestRejectedException BAD_REQUEST, naming the field and what was wrong with it
   */
  public static <T> T read(Class<T> type, Object body) {
    return read(type, body, Long.MAX_VALUE);
  }

  /** As {@link #read(Class, Object)}, of a body that has at most {@code limit} bytes as text. */
  static <T> T read(Class<T> type, Object body, long limit) {
    return read(Tolerance.NONE, type, body, limit);
  }

  /**
   * Reads a command from another node. Unknown fields are ignored, because that node may be newer.
   *
   * @param body as for {@link #read(Class, Object)}, with at most {@code limit} bytes as text
   * @throws RequestRejectedException if the body is invalid or too large
   */
  static <T> T readCommand(Class<T> type, Object body, long limit) {
    return read(Tolerance.UNKNOWN_FIELDS, type, body, limit);
  }

  /**
   * Reads a reply, report, notice or record from another node, which may be newer. Unknown fields
   * are ignored, and an unknown enum value is mapped to a neutral fallback.
   *
   * @param body as for {@link #read(Class, Object)}
   * @throws RequestRejectedException if the body is invalid
   */
  public static <T> T readLenient(Class<T> type, Object body) {
    return read(Tolerance.UNKNOWN_FIELDS_AND_VALUES, type, body, Long.MAX_VALUE);
  }

  private static <T> T read(Tolerance tolerance, Class<T> type, Object body, long limit) {
    byte[] bytes = bytesOf(body);
    if (bytes.length > limit) {
      throw ErrorCode.BAD_REQUEST.because(
          "the body has %s bytes; the maximum is %s (%s)"
              .formatted(bytes.length, limit, MeshSettings.MESSAGE_LIMIT));
    }
    try {
      T message = READERS.read(tolerance, bytes, type);
      if (message != null) {
        return message;
      }
    } catch (IOException | IllegalArgumentException broken) {
      throw ErrorCode.BAD_REQUEST.because(JsonErrors.explain(broken));
    }
    throw notAnObject("null");
  }

  private static byte[] bytesOf(Object body) {
    if (body instanceof Buffer buffer) {
      return buffer.getBytes();
    }
    if (body instanceof JsonObject json) {
      return encoded(json).getBytes();
    }
    if (body instanceof String text) {
      return text.getBytes(StandardCharsets.UTF_8);
    }
    throw notAnObject(nameOf(body));
  }

  private static Buffer encoded(JsonObject json) {
    try {
      return Buffer.buffer(DeferredFields.textOf(json).orElseGet(() -> JsonModule.encoded(json)));
    } catch (EncodeException unencodable) {
      throw ErrorCode.BAD_REQUEST.because("the body holds a value that is not JSON");
    } catch (StackOverflowError tooDeep) {
      throw ErrorCode.BAD_REQUEST.because("the body nests too deeply");
    }
  }

  private static RequestRejectedException notAnObject(String given) {
    return ErrorCode.BAD_REQUEST.because("the body must be one JSON object, not " + given);
  }

  private static String nameOf(Object body) {
    if (body == null) {
      return "nothing";
    }
    if (body instanceof JsonArray) {
      return "a list";
    }
    if (body instanceof Number) {
      return "a number";
    }
    return body instanceof Boolean ? "true or false" : "something else";
  }

  /** Rejects a value of the model without a required field. */
  private static final class RequiredFields extends JacksonAnnotationIntrospector {

    private static final long serialVersionUID = 1L;

    private static final String MODEL = Status.class.getPackageName();

    @Override
    public JsonSetter.Value findSetterInfo(Annotated annotated) {
      return annotated instanceof AnnotatedMember member
              && member.getDeclaringClass().getPackageName().equals(MODEL)
              && member.getRawType() != Optional.class
          ? JsonSetter.Value.forValueNulls(Nulls.FAIL)
          : super.findSetterInfo(annotated);
    }
  }

  /**
   * Flattens a verticle's {@code config()} to setting names and string values: {@code {"mesh":
   * {"host": {"name": "a"}}}} and {@code {"mesh.host.name": "a"}} are the same. Numbers and
   * booleans become their text, lists their elements joined by commas.
   *
   * @throws IllegalArgumentException if an entry is null, or is given twice in both forms
   */
  public static Map<String, String> flatten(JsonObject config) {
    Map<String, String> texts = new TreeMap<>();
    flatten("", config, texts);
    return texts;
  }

  private static void flatten(String prefix, JsonObject config, Map<String, String> texts) {
    for (String field : config.fieldNames()) {
      String key = prefix + field;
      Object value = config.getValue(field);
      if (value instanceof JsonObject nested) {
        flatten(key + ".", nested, texts);
      } else if (texts.put(key, text(key, value)) != null) {
        throw new IllegalArgumentException(
            "The verticle configuration gives " + key + " twice: flat and nested; keep one");
      }
    }
  }

  private static String text(String key, Object value) {
    if (value == null) {
      throw new IllegalArgumentException(
          "The verticle configuration gives null for " + key + ": give a value or leave it out");
    }
    if (value instanceof JsonArray list) {
      return list.stream().map(element -> text(key, element)).collect(Collectors.joining(","));
    }
    return value.toString();
  }

  /** Describes what is wrong with a body in terms of JSON, because its sender may not know Java. */
  static final class JsonErrors {

    private static final String BODY = "the body";
    private static final String FIELD = "field '";
    private static final Set<Class<?>> TEXTS =
        Set.of(String.class, Ranks.class, Extent.class, Region.class, Instant.class);
    private static final Set<Class<?>> WHOLE_NUMBERS =
        Set.of(int.class, long.class, Integer.class, Long.class, Duration.class);

    private JsonErrors() {}

    static String explain(Throwable broken) {
      Throwable root = rootOf(broken);
      String path = broken instanceof JsonMappingException mapping ? pathOf(mapping) : "";
      String subject = path.isEmpty() ? BODY : FIELD + path + "'";
      if (root instanceof UnrecognizedPropertyException unknown) {
        return subject + " is not known; known here: " + knownFields(unknown);
      }
      if (root instanceof InvalidNullException) {
        return subject + " is missing";
      }
      if (root instanceof MismatchedInputException mismatch) {
        return subject
            + (isNull(mismatch) ? " is missing" : " must be " + expectedType(mismatch, path));
      }
      if (root instanceof InputCoercionException) {
        return subject + " is out of range for its numeric type";
      }
      if (root instanceof JsonProcessingException syntax) {
        return BODY + " is not JSON: " + reasonOf(syntax);
      }
      return root instanceof IllegalArgumentException
          ? withFieldPath(path, root.getMessage())
          : subject + " cannot be read";
    }

    private static Throwable rootOf(Throwable broken) {
      Throwable root = broken;
      while (!(root instanceof IllegalArgumentException)
          && (root.getCause() instanceof JsonProcessingException
              || root.getCause() instanceof IllegalArgumentException
              || root.getCause() instanceof NullPointerException)) {
        root = root.getCause();
      }
      return root;
    }

    /** The path of the field: {@code states[0].ranks}. */
    private static String pathOf(JsonMappingException mapping) {
      StringBuilder path = new StringBuilder();
      for (JsonMappingException.Reference step : mapping.getPath()) {
        if (step.getFieldName() == null) {
          path.append('[').append(step.getIndex()).append(']');
        } else {
          path.append(path.isEmpty() ? "" : ".").append(step.getFieldName());
        }
      }
      return path.toString();
    }

    private static String knownFields(UnrecognizedPropertyException unknown) {
      return unknown.getKnownPropertyIds().stream()
          .map(Object::toString)
          .sorted()
          .collect(Collectors.joining(", "));
    }

    private static boolean isNull(MismatchedInputException mismatch) {
      return mismatch.getOriginalMessage().startsWith("Cannot map `null`");
    }

    private static String expectedType(MismatchedInputException mismatch, String path) {
      Class<?> type = Objects.requireNonNullElse(mismatch.getTargetType(), Object.class);
      if (TEXTS.contains(type) || type.isEnum()) {
        return "a text";
      }
      if (WHOLE_NUMBERS.contains(type)) {
        return "a whole number";
      }
      if (type == boolean.class || type == Boolean.class) {
        return "true or false";
      }
      if (type == byte[].class) {
        return "bytes in URL-safe base64";
      }
      if (Collection.class.isAssignableFrom(type)) {
        return "a list";
      }
      return path.isEmpty() ? "one JSON object" : "an object";
    }

    private static String reasonOf(JsonProcessingException syntax) {
      if (syntax instanceof JsonEOFException) {
        return "it ends too early";
      }
      if (syntax instanceof StreamConstraintsException) {
        return "a string or number in it is too long, or it is nested too deeply";
      }
      return syntax.getOriginalMessage();
    }

    /**
     * Adds the field's path to a constructor's error message, which may already name a nested
     * field.
     */
    private static String withFieldPath(String path, String message) {
      if (path.isEmpty()) {
        return message;
      }
      return message.startsWith(FIELD)
          ? FIELD + path + "." + message.substring(FIELD.length())
          : FIELD + path + "': " + message;
    }
  }
}
