package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.ClassUtil;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.vertxmesh.platform.ApplicationTypes;
import dev.vertxmesh.protocol.JsonText;
import dev.vertxmesh.protocol.PackedJson;
import io.vertx.core.json.EncodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the arguments and results of one interface with Jackson. For a proxy, it writes the
 * state that {@link Layouts} finds to bytes; for a JSON caller, it builds a tree. It does not use
 * the JSON codec of Vert.x, so the result is the same on Jackson 2 and 3. Its caches go with the
 * interface, and so keep no class loader alive.
 */
final class TypedValues {

  private static final Logger LOG = LoggerFactory.getLogger(TypedValues.class);

  /** The steps of a path that an error shows. That of a cycle has thousands. */
  private static final int MAX_PATH = 16;

  private static final Set<Class<?>> PLAIN_NUMBERS =
      Set.of(Long.class, Integer.class, Short.class, Double.class, Float.class, BigInteger.class);

  private static final String ENDLESS =
      "it has a cycle, or too many levels: make the field that leads back transient, or add @JsonBackReference or @JsonIdentityInfo";

  /** The parsers of Vert.x accept 1,000 levels, of which the array of arguments takes one. */
  private static final JsonFactory GENERATORS =
      JsonFactory.builder()
          .streamWriteConstraints(StreamWriteConstraints.builder().maxNestingDepth(999).build())
          .build();

  private final DeclaredClasses declared = new DeclaredClasses();
  private final ObjectMapper mapper = newMapper(Peer.PROXY, false);
  private final Layouts layouts = new Layouts(mapper);
  private final Form usual = new Form(false);

  /** Writes every data object with {@code toJson()}. */
  private final Form byToJson = new Form(true);

  private final Set<Class<?>> checkedRecords = new HashSet<>();
  private final Set<Field> lostFields = new HashSet<>();

  /** The mappers for both peers. */
  private final class Form {
    final ObjectMapper forJson;
    final ObjectMapper forProxy;
    final Losses losses = new Losses(layouts, this::copy);

    Form(boolean prefersToJson) {
      forJson = newMapper(Peer.JSON, prefersToJson).registerModule(renamedFields(Peer.JSON));
      forJson.registerModule(new JsonCallers(layouts, forJson.getSerializationConfig()).module());
      forProxy =
          newMapper(Peer.PROXY, prefersToJson)
              .registerModule(
                  new SimpleModule(Slot.class.getName())
                      .setSerializerModifier(
                          new StateWriters(losses, forJson::getSerializerProviderInstance))
                      .setDeserializerModifier(new StateReaders(layouts)))
              .registerModule(renamedFields(Peer.PROXY));
    }

    private SimpleModule renamedFields(Peer peer) {
      return new SimpleModule(RenamedFields.class.getName())
          .setDeserializerModifier(new RenamedFields(layouts, peer));
    }

    private Object copy(JavaType type, Object value) {
      JsonText json = write(forProxy.writerFor(type).withAttribute(FieldWriter.TRIAL, true), value);
      return parse(json, forProxy, parser -> read(forProxy.readerFor(type), parser, ""));
    }
  }

  private ObjectMapper newMapper(Peer peer, boolean prefersToJson) {
    return JsonMapper.builder()
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
        .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
        .defaultBase64Variant(Base64Variants.MODIFIED_FOR_URL)
        .addModule(new Jdk8Module())
        .addModule(new TypedModule(peer, prefersToJson))
        // After the modules, which replace the factory.
        .typeFactory(declared)
        .build();
  }

  /** Converts the values of one declared type, or throws IllegalArgumentException. Thread-safe. */
  final class Converter {

    private final JavaType type;
    private final TypeCheck check;
    private final Consumer<Object> losses;
    private final boolean isUntyped;
    private final String remedy;

    /** Null for any other type. */
    private final FlatRecord flat;

    /** Whether it is {@code Void} or Kotlin's {@code Unit}. */
    private final boolean isNothing;

    private final Object nothing;

    /** The class of its values, which for a primitive is the wrapper. */
    private final Class<?> boxed;

    private final Map<ObjectMapper, ObjectWriter> writers = new ConcurrentHashMap<>();
    private final Map<ObjectMapper, ObjectReader> readers = new ConcurrentHashMap<>();

    private Converter(JavaType type) {
      this.type = type;
      this.check = new TypeCheck(declared, layouts, type);
      this.boxed =
          type.isPrimitive() ? ClassUtil.wrapperType(type.getRawClass()) : type.getRawClass();
      this.isNothing = boxed == Void.class || boxed.getName().equals("kotlin.Unit");
      this.nothing = isNothing ? KotlinClasses.instance(boxed).orElse(null) : null;
      this.flat = FlatRecord.of(type, layouts).orElse(null);
      this.losses = usual.losses.checkOf(type);
      this.isUntyped = ValueClasses.isUntyped(type);
      this.remedy = check.problem().map("; "::concat).orElse("");
    }

    TypeCheck check() {
      return check;
    }

    boolean isNothing() {
      return isNothing;
    }

    /** Whether a value is immutable and its own JSON, so that it needs no conversion. */
    boolean isPlain(Object value) {
      if (value instanceof Number number) {
        return (boxed == number.getClass() || boxed == Number.class || boxed == Object.class)
            && PLAIN_NUMBERS.contains(number.getClass())
            && Double.isFinite(number.doubleValue());
      }
      return (value instanceof String || value instanceof Boolean)
          && (boxed == Object.class || boxed == value.getClass());
    }

    /** The JSON of a plain value, a flat record or a plain {@code JsonObject}; otherwise null. */
    Object withoutText(Object value) {
      if (boxed == JsonObject.class && value instanceof JsonObject object) {
        return PackedJson.copy(object).orElse(null);
      }
      return flat != null && value != null ? flat.write(value) : isPlain(value) ? value : null;
    }

    /** Refuses what the verticle could not read: a part with a problem must be null or empty. */
    JsonText encodeArgument(Object value) {
      JsonText json = encode(value);
      check.problem().ifPresent(any -> decode(json, Peer.PROXY));
      return json;
    }

    Object encodeResult(Object value, Peer peer) {
      if (value == null || isNothing) {
        return null;
      } else if (peer == Peer.JSON) {
        return isPlain(value) ? value : show(value);
      }
      // The codec of a string would replace half of a surrogate pair.
      Object json = value instanceof String text && hasSurrogate(text) ? null : withoutText(value);
      return json != null ? json : encode(value);
    }

    /** What a proxy sends and gets. */
    JsonText encode(Object given) {
      Object value = given == null || isNothing ? null : checked(given);
      try {
        JsonText json = write(writer(check.needsToJson() ? byToJson : usual, Peer.PROXY), value);
        if (check.hasDataObjects()) {
          // Only an attempt shows whether the setters of a data object take its values back.
          decode(json, Peer.PROXY);
        }
        return json;
      } catch (IllegalArgumentException refused) {
        return write(writerByToJson(refused, Peer.PROXY), value);
      }
    }

    /** What a JSON caller gets. */
    private Object show(Object value) {
      try {
        return writeTree(writer(usual, Peer.JSON), value);
      } catch (IllegalArgumentException refused) {
        return writeTree(writerByToJson(refused, Peer.JSON), value);
      }
    }

    private ObjectWriter writerByToJson(IllegalArgumentException refused, Peer peer) {
      if (!check.hasDataObjects()) {
        throw refused;
      }
      return writer(byToJson, peer);
    }

    private Object checked(Object given) {
      try {
        Object value = GeneratedProxies.unwrap(given);
        losses.accept(value);
        return value;
      } catch (IllegalArgumentException refused) {
        throw refused;
      } catch (RuntimeException | LinkageError | StackOverflowError thrown) {
        throw explain(thrown, "");
      }
    }

    private ObjectWriter writer(Form form, Peer peer) {
      return writers.computeIfAbsent(
          peer == Peer.JSON || isUntyped ? form.forJson : form.forProxy,
          one -> one.writerFor(type));
    }

    /** Reads a {@link JsonText} or a tree. */
    Object decode(Object json, Peer peer) {
      if (isNothing || isPlain(json) || (boxed == JsonObject.class && json instanceof JsonObject)) {
        return isNothing ? nothing : json;
      }
      Object record =
          flat != null && json instanceof JsonObject fields ? flat.read(fields.getMap()) : null;
      return record != null ? record : parse(json, peer, parser -> decodeAt(parser, peer));
    }

    /** Reads the value that begins at the current token. */
    Object decodeAt(JsonParser parser, Peer peer) {
      if (type.isPrimitive() && parser.hasToken(JsonToken.VALUE_NULL)) {
        throw new IllegalArgumentException("null is no " + type.getRawClass());
      }
      return isNothing
          ? nothing
          : read(readers.computeIfAbsent(mapper(peer), one -> one.readerFor(type)), parser, remedy);
    }
  }

  private static boolean hasSurrogate(String text) {
    for (int index = 0; index < text.length(); index++) {
      if (Character.isSurrogate(text.charAt(index))) {
        return true;
      }
    }
    return false;
  }

  private ObjectMapper mapper(Peer peer) {
    return peer == Peer.JSON ? usual.forJson : usual.forProxy;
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

  Converter converter(Class<?> type) {
    return converter(mapper.constructType(type));
  }

  BeanDescription describe(Class<?> type) {
    return layouts.describe(mapper.constructType(type));
  }

  /** The converter of a field of an exception; empty if that field stays behind. */
  Optional<Converter> converter(Class<?> exception, Field field) {
    JavaType type = mapper.constructType(field.getGenericType());
    if (layouts.isExcluded(mapper.constructType(exception), field)) {
      return Optional.empty();
    } else if (!layouts.holdsData(type, exception, new HashSet<>())) {
      if (lostFields.add(field)) {
        LOG.warn(
            "callers get {} without its field {}: make that transient, or give it a type that can travel",
            exception.getTypeName(),
            field.getName());
      }
      return Optional.empty();
    }
    return Optional.of(converter(type));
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

  private JsonText write(ObjectWriter writer, Object value) {
    ByteArrayBuilder bytes = new ByteArrayBuilder(256);
    try (JsonGenerator tokens = GENERATORS.createGenerator(bytes).setCodec(usual.forJson)) {
      writer.writeValue(new JsonTokens.ExactNumbers(tokens), value);
    } catch (Exception | LinkageError | StackOverflowError refused) {
      // The only limit of a generator is that of its levels.
      boolean isTooDeep =
          refused instanceof StreamConstraintsException
              || refused.getCause() instanceof StreamConstraintsException;
      throw explain(refused, isTooDeep ? "; " + ENDLESS : "");
    }
    return new JsonText(bytes.toByteArray());
  }

  private Object writeTree(ObjectWriter writer, Object value) {
    try (TokenBuffer tokens = new TokenBuffer(usual.forJson, false)) {
      writer.writeValue(tokens, value);
      return JsonTokens.wrap(mapper.readValue(tokens.asParser(), Object.class));
    } catch (Exception | LinkageError | StackOverflowError refused) {
      throw explain(refused, "");
    }
  }

  /** What is done with a parser at its first token. */
  interface Reading<T> {
    T from(JsonParser parser) throws IOException;
  }

  <T> T parse(Object json, Peer peer, Reading<T> reading) {
    return parse(json, mapper(peer), reading);
  }

  private static <T> T parse(Object json, ObjectMapper codec, Reading<T> reading) {
    try (JsonParser parser = json instanceof JsonText text ? text.parser() : tokensOf(json)) {
      parser.setCodec(codec);
      parser.nextToken();
      return reading.from(parser);
    } catch (IOException | EncodeException | StackOverflowError refused) {
      throw explain(refused, "");
    }
  }

  private static JsonParser tokensOf(Object tree) throws IOException {
    try (TokenBuffer tokens = new TokenBuffer(null, false)) {
      JsonTokens.write(tokens, tree);
      return tokens.asParser();
    }
  }

  private static Object read(ObjectReader reader, JsonParser parser, String remedy) {
    try {
      return Assignments.decode(() -> reader.readValue(parser));
    } catch (Exception | LinkageError | StackOverflowError refused) {
      throw explain(refused, remedy);
    }
  }

  /** A conversion calls the application's code, and so may throw anything. */
  private static IllegalArgumentException explain(Throwable refused, String remedy) {
    String problem =
        refused instanceof JsonProcessingException known
            ? known.getOriginalMessage()
            : refused.toString();
    if (refused instanceof StackOverflowError || refused.getCause() instanceof StackOverflowError) {
      problem = ENDLESS;
    }
    String path =
        refused instanceof JsonMappingException mapping
            ? mapping.getPath().stream()
                .filter(at -> !"".equals(at.getFieldName()))
                .limit(MAX_PATH)
                .map(
                    at -> at.getFieldName() == null ? "/" + at.getIndex() : "/" + at.getFieldName())
                .collect(Collectors.joining())
            : "";
    return new IllegalArgumentException(
        (path.isEmpty() ? "" : "at " + path + ": ") + problem + remedy, refused);
  }
}
