package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedConstructor;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** What typed calls carry beyond Jackson's own types: those of time, of Vert.x and of Kotlin. */
final class TypedModule extends SimpleModule {

  private static final long serialVersionUID = 1L;

  TypedModule() {
    super(TypedModule.class.getName());
    addText(Instant.class, Instant::parse);
    addText(Duration.class, Duration::parse);
    addText(Period.class, Period::parse);
    addText(LocalDate.class, LocalDate::parse);
    addText(LocalTime.class, LocalTime::parse);
    addText(LocalDateTime.class, LocalDateTime::parse);
    addText(OffsetTime.class, OffsetTime::parse);
    addText(OffsetDateTime.class, OffsetDateTime::parse);
    addText(ZonedDateTime.class, ZonedDateTime::parse);
    addText(Year.class, text -> Year.of(Integer.parseInt(text)));
    addText(YearMonth.class, YearMonth::parse);
    addText(MonthDay.class, MonthDay::parse);
    addText(ZoneId.class, ZoneId::of);
    addText(ZoneOffset.class, ZoneOffset::of);
    // The event bus would deliver a fraction as a double.
    addSerializer(BigDecimal.class, ToStringSerializer.instance);
    addEmbedded(JsonObject.class, JsonObject.class, json -> json, json -> json);
    addEmbedded(JsonArray.class, JsonArray.class, json -> json, json -> json);
    addEmbedded(
        Buffer.class,
        String.class,
        bytes -> Base64Variants.MODIFIED_FOR_URL.encode(bytes.getBytes()),
        text -> Buffer.buffer(Base64Variants.MODIFIED_FOR_URL.decode(text)));
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.appendAnnotationIntrospector(new DataClasses());
  }

  /** The instance of Kotlin's {@code Unit}, if that is the type. */
  static Optional<Object> kotlinUnit(Class<?> type) {
    try {
      return type.getName().equals("kotlin.Unit")
          ? Optional.of(type.getField("INSTANCE").get(null))
          : Optional.empty();
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError("kotlin.Unit has no instance", changed);
    }
  }

  /** Adds a type whose JSON is its {@code toString()}, also as the key of a map. */
  private <T> void addText(Class<T> type, Function<String, T> parse) {
    addSerializer(type, ToStringSerializer.instance);
    addDeserializer(type, new Reader<>(type, String.class, parse));
    addKeyDeserializer(
        type,
        new KeyDeserializer() {
          @Override
          public Object deserializeKey(String key, DeserializationContext context) {
            return parse.apply(key);
          }
        });
  }

  /** Adds a type that is converted to a value of Vert.x's JSON directly. */
  private <T, J> void addEmbedded(
      Class<T> type, Class<J> json, Function<T, J> encode, Function<J, T> decode) {
    addSerializer(
        type,
        new JsonSerializer<T>() {
          @Override
          public void serialize(T value, JsonGenerator tokens, SerializerProvider provider)
              throws IOException {
            tokens.writeEmbeddedObject(encode.apply(value));
          }
        });
    addDeserializer(type, new Reader<>(type, json, decode));
  }

  private static final class Reader<T, J> extends JsonDeserializer<T> {

    private final Class<T> type;
    private final Class<J> json;
    private final Function<J, T> decode;

    Reader(Class<T> type, Class<J> json, Function<J, T> decode) {
      this.type = type;
      this.json = json;
      this.decode = decode;
    }

    @Override
    public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
      JsonToken first = parser.currentToken();
      Object value = JsonTokens.read(parser);
      if (!json.isInstance(value)) {
        return context.reportInputMismatch(
            type, "%s cannot be read from %s", type.getSimpleName(), first);
      }
      try {
        return decode.apply(json.cast(value));
      } catch (DateTimeException | IllegalArgumentException invalid) {
        return context.reportInputMismatch(
            type, "not a valid %s: %s", type.getSimpleName(), invalid.getMessage());
      }
    }
  }

  /**
   * Treats a data class of Kotlin like a record. Its first fields are the parameters of its primary
   * constructor, one for each method {@code componentN}.
   */
  private static final class DataClasses extends NopAnnotationIntrospector {

    private static final long serialVersionUID = 1L;

    private static List<Field> components(Class<?> type) {
      boolean isKotlin =
          Arrays.stream(type.getAnnotations())
              .anyMatch(one -> one.annotationType().getName().equals("kotlin.Metadata"));
      if (!isKotlin) {
        return List.of();
      }
      long count =
          Arrays.stream(type.getDeclaredMethods())
              .filter(method -> method.getName().matches("component\\d+") && !method.isBridge())
              .count();
      return Arrays.stream(type.getDeclaredFields())
          .filter(field -> !Modifier.isStatic(field.getModifiers()))
          .limit(count)
          .toList();
    }

    private static boolean isPrimary(Annotated member) {
      return member instanceof AnnotatedConstructor constructor
          && constructor.getParameterCount() > 0
          && Arrays.equals(
              constructor.getAnnotated().getParameterTypes(),
              components(constructor.getDeclaringClass()).stream().map(Field::getType).toArray());
    }

    @Override
    public JsonCreator.Mode findCreatorAnnotation(MapperConfig<?> config, Annotated member) {
      return isPrimary(member) ? JsonCreator.Mode.PROPERTIES : null;
    }

    @Override
    public String findImplicitPropertyName(AnnotatedMember member) {
      List<Field> components = components(member.getDeclaringClass());
      if (member instanceof AnnotatedParameter parameter) {
        return isPrimary(parameter.getOwner())
            ? components.get(parameter.getIndex()).getName()
            : null;
      }
      // Jackson would derive "paid" from isPaid(), and "xpos" from getXPos().
      return components.stream()
          .map(Field::getName)
          .filter(name -> member instanceof AnnotatedMethod && isGetter(member.getName(), name))
          .findFirst()
          .orElse(null);
    }

    private static boolean isGetter(String method, String property) {
      return method.equals(property) || method.equalsIgnoreCase("get" + property);
    }
  }
}
