package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.vertxmesh.platform.ApplicationTypes;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Converts the arguments and results of one interface to and from the values of Vert.x's JSON,
 * without writing text. It does not use the JSON codec of Vert.x, so the result is the same on
 * Jackson 2 and 3. Its caches go with the interface, and so keep no class loader alive.
 *
 * <p>The class of a value and the {@link Peer} decide how it travels: by a {@link DirectConversion}
 * if there is one, and otherwise by Jackson, with the fields that {@link Layouts} adds.
 */
final class TypedValues {

  /** The steps of a path that an error shows. That of a cycle has thousands. */
  private static final int MAX_PATH = 32;

  private final DeclaredClasses declared = new DeclaredClasses();
  private final ObjectMapper mapper = newMapper(Peer.JSON, false);
  private final Layouts layouts = new Layouts(mapper);
  private final Form forJson = new Form(Peer.JSON);
  private final Form forProxy = new Form(Peer.PROXY);
  private final Set<Class<?>> checkedRecords = new HashSet<>();

  /** The mappers for one peer. The second writes every data object with {@code toJson()}. */
  private final class Form {
    final ObjectMapper usual;
    final ObjectMapper toJson;

    Form(Peer peer) {
      usual = newMapper(peer, false).registerModule(new HiddenFields(layouts, peer).module());
      toJson = newMapper(peer, true).registerModule(new HiddenFields(layouts, peer).module());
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
    private final DirectConversion direct;

    private Converter(JavaType type) {
      this.type = type;
      this.check = new TypeCheck(declared, layouts, type);
      this.direct = DirectConversion.of(type, layouts);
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

    Object encode(Object value, Peer peer) {
      Object json = direct.write(value);
      if (json != DirectConversion.UNUSUAL) {
        return json;
      }
      Form form = peer == Peer.JSON || ValueClasses.isUntyped(type) ? forJson : forProxy;
      try {
        boolean needsToJson = peer == Peer.PROXY && check.needsToJson();
        json = write((needsToJson ? form.toJson : form.usual).writerFor(type), value);
        if (peer == Peer.PROXY && check.hasDataObjects()) {
          // Only an attempt shows whether the setters of a data object take its values back.
          decode(json, peer);
        }
        return json;
      } catch (IllegalArgumentException refused) {
        if (!check.hasDataObjects()) {
          throw refused;
        }
        return write(form.toJson.writerFor(type), value);
      }
    }

    Object decode(Object json, Peer peer) {
      Object value = direct.read(json);
      if (value != DirectConversion.UNUSUAL) {
        return value;
      } else if (json == null && type.isPrimitive()) {
        throw new IllegalArgumentException("null is no " + type.getRawClass());
      }
      ObjectMapper reading = (peer == Peer.JSON ? forJson : forProxy).usual;
      try (TokenBuffer tokens = new TokenBuffer(reading, false)) {
        JsonTokens.write(tokens, json);
        return reading.readValue(tokens.asParser(), type);
      } catch (Exception | LinkageError | StackOverflowError refused) {
        throw explain(refused, check.problem().map("; "::concat).orElse(""));
      }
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
    boolean isExcluded =
        layouts.isExcluded(layouts.describe(mapper.constructType(exception)), field);
    if (!isExcluded && !layouts.holdsData(type, exception, new HashSet<>())) {
      LostFields.warn(exception, field.getName());
      return Optional.empty();
    }
    return isExcluded ? Optional.empty() : Optional.of(converter(type));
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

  /** A field that Jackson does not see never fails a call, but stays behind. */
  private Object write(ObjectWriter writer, Object value) {
    try (TokenBuffer tokens = new TokenBuffer(forJson.usual, false)) {
      writer.writeValue(tokens, value);
      return JsonTokens.read(tokens.asParserOnFirstToken());
    } catch (FieldWriter.Unwritable lost) {
      LostFields.warn(lost.field.getDeclaringClass(), lost.field.getName());
      return write(writer.withAttribute(lost.field, true), value);
    } catch (Exception | LinkageError | StackOverflowError refused) {
      throw explain(refused, "");
    }
  }

  /** A conversion calls the application's code, and so may throw anything. */
  private static IllegalArgumentException explain(Throwable refused, String remedy) {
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
        (path.isEmpty() ? "" : "at " + path + ": ") + problem + remedy, refused);
  }
}
