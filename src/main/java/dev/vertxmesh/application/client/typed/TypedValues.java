package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.vertxmesh.platform.ApplicationTypes;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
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
 * Converts the arguments and results of one interface to and from the values of Vert.x's JSON,
 * without writing text. It does not use the JSON codec of Vert.x, so the result is the same on
 * Jackson 2 and 3. Its caches go with the interface, and so keep no class loader alive.
 *
 * <p>The class of a value and the {@link Peer} decide how it travels: by a {@link DirectConversion}
 * if there is one, and otherwise by Jackson, for a proxy with the state that {@link Layouts} finds.
 */
final class TypedValues {

  private static final Logger LOG = LoggerFactory.getLogger(TypedValues.class);

  /** The steps of a path that an error shows. That of a cycle has thousands. */
  private static final int MAX_PATH = 16;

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
      Object json = write(forProxy.writerFor(type).withAttribute(FieldWriter.TRIAL, true), value);
      return read(forProxy, forProxy.readerFor(type), json, "");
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
    private final DirectConversion forProxy;
    private final DirectConversion forJson;
    private final Consumer<Object> losses;
    private final boolean isUntyped;
    private final String remedy;
    private final Map<ObjectMapper, ObjectWriter> writers = new ConcurrentHashMap<>();
    private final Map<ObjectMapper, ObjectReader> readers = new ConcurrentHashMap<>();

    private Converter(JavaType type) {
      this.type = type;
      this.check = new TypeCheck(declared, layouts, type);
      this.forProxy = DirectConversion.of(type, layouts, Peer.PROXY);
      this.forJson = DirectConversion.of(type, layouts, Peer.JSON);
      this.losses = usual.losses.checkOf(type);
      this.isUntyped = ValueClasses.isUntyped(type);
      this.remedy = check.problem().map("; "::concat).orElse("");
    }

    TypeCheck check() {
      return check;
    }

    /** Refuses what the verticle could not read: a part with a problem must be null or empty. */
    Object encodeArgument(Object value) {
      Object json = encode(value, Peer.PROXY);
      check.problem().ifPresent(any -> decode(json, Peer.PROXY));
      return json;
    }

    Object encode(Object given, Peer peer) {
      Object json = (peer == Peer.PROXY ? forProxy : forJson).write(given);
      if (json != DirectConversion.UNUSUAL) {
        return json;
      }
      Object value = peer == Peer.PROXY && given != null ? checked(given) : given;
      try {
        json =
            write(
                writer(peer == Peer.PROXY && check.needsToJson() ? byToJson : usual, peer), value);
        if (peer == Peer.PROXY && check.hasDataObjects()) {
          // Only an attempt shows whether the setters of a data object take its values back.
          decode(json, peer);
        }
        return json;
      } catch (IllegalArgumentException refused) {
        if (!check.hasDataObjects()) {
          throw refused;
        }
        return write(writer(byToJson, peer), value);
      }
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

    Object decode(Object json, Peer peer) {
      Object value = forJson.read(json);
      if (value != DirectConversion.UNUSUAL) {
        return value;
      } else if (json == null && type.isPrimitive()) {
        throw new IllegalArgumentException("null is no " + type.getRawClass());
      }
      ObjectMapper reading = peer == Peer.JSON ? usual.forJson : usual.forProxy;
      return read(
          reading, readers.computeIfAbsent(reading, one -> one.readerFor(type)), json, remedy);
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

  private Object write(ObjectWriter writer, Object value) {
    try (TokenBuffer tokens = new TokenBuffer(usual.forJson, false)) {
      writer.writeValue(tokens, value);
      return JsonTokens.read(tokens.asParserOnFirstToken());
    } catch (Exception | LinkageError | StackOverflowError refused) {
      throw explain(refused, "");
    }
  }

  private static Object read(ObjectMapper codec, ObjectReader reader, Object json, String remedy) {
    try (TokenBuffer tokens = new TokenBuffer(codec, false)) {
      JsonTokens.write(tokens, json);
      return Assignments.decode(() -> reader.readValue(tokens.asParser()));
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
      problem = FieldWriter.ENDLESS;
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
