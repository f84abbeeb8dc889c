package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.type.WritableTypeId;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.std.NumberDeserializers;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.math.BigDecimal;
import java.sql.Timestamp;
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
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** What typed calls carry beyond Jackson's own types: those of time, of Vert.x and of Kotlin. */
final class TypedModule extends SimpleModule {

  /** The types whose JSON is their {@code toString()}, also as the key of a map. */
  static final Map<Class<?>, Function<String, ?>> TIME_TYPES =
      Map.ofEntries(
          Map.entry(Instant.class, Instant::parse),
          Map.entry(Duration.class, Duration::parse),
          Map.entry(Period.class, Period::parse),
          Map.entry(LocalDate.class, LocalDate::parse),
          Map.entry(LocalTime.class, LocalTime::parse),
          Map.entry(LocalDateTime.class, LocalDateTime::parse),
          Map.entry(OffsetTime.class, OffsetTime::parse),
          Map.entry(OffsetDateTime.class, OffsetDateTime::parse),
          Map.entry(ZonedDateTime.class, ZonedDateTime::parse),
          Map.entry(Year.class, text -> Year.of(Integer.parseInt(text))),
          Map.entry(YearMonth.class, YearMonth::parse),
          Map.entry(MonthDay.class, MonthDay::parse),
          Map.entry(ZoneId.class, ZoneId::of),
          Map.entry(ZoneOffset.class, ZoneOffset::of));

  private static final long serialVersionUID = 1L;

  private final Peer peer;
  private final boolean prefersToJson;

  /** With {@code prefersToJson}, even a data object that is a bean writes its own JSON. */
  TypedModule(Peer peer, boolean prefersToJson) {
    super(TypedModule.class.getName());
    this.peer = peer;
    this.prefersToJson = prefersToJson;
    setDeserializers(new SimpleDeserializers(Map.of(Number.class, new AnyNumberReader())));
    TIME_TYPES.forEach(this::addText);
    // The event bus would deliver a fraction as a double.
    addSerializer(BigDecimal.class, ToStringSerializer.instance);
    addEmbedded(JsonObject.class, JsonObject.class, json -> json, json -> json);
    addEmbedded(JsonArray.class, JsonArray.class, json -> json, json -> json);
    addEmbedded(
        Buffer.class,
        String.class,
        bytes -> Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.getBytes()),
        text -> Buffer.buffer(Base64.getUrlDecoder().decode(text)));
    addAbstractTypeMapping(Set.class, LinkedHashSet.class);
    if (peer == Peer.PROXY) {
      addSerializer(Timestamp.class, new Timestamps.Writer());
      addDeserializer(Timestamp.class, new Timestamps.Reader());
    }
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.appendAnnotationIntrospector(new ImplicitAnnotations(peer));
    context.addBeanDeserializerModifier(new GetterCollections(peer));
    context.addValueInstantiators((config, bean, creator) -> alsoFromText(config, creator));
    context.addSerializers(
        new Serializers.Base() {
          @Override
          public JsonSerializer<?> findSerializer(
              SerializationConfig config, JavaType type, BeanDescription bean) {
            return findWriter(bean).orElse(null);
          }
        });
    context.addDeserializers(
        new Deserializers.Base() {
          @Override
          public JsonDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription bean) {
            return findReader(config, bean).orElse(null);
          }
        });
    context.addBeanDeserializerModifier(
        new BeanDeserializerModifier() {
          @Override
          public JsonDeserializer<?> modifyDeserializer(
              DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> reader) {
            return DataObjectClass.of(bean)
                .filter(DataObjectClass::isBean)
                .<JsonDeserializer<?>>map(data -> data.orBean(reader))
                .orElse(reader);
          }

          @Override
          public KeyDeserializer modifyKeyDeserializer(
              DeserializationConfig config, JavaType type, KeyDeserializer reader) {
            boolean isReadable = peer == Peer.JSON || ValueClasses.hasOwnText(type.getRawClass());
            return isReadable ? reader : keyReader(TypedModule::refuseKey);
          }
        });
  }

  /** Keeps reading a class from a string if its {@link PrimaryConstructor} takes only that. */
  private static ValueInstantiator alsoFromText(
      DeserializationConfig config, ValueInstantiator creator) {
    SettableBeanProperty[] parameters = creator.getFromObjectArguments(config);
    if (parameters == null
        || parameters.length != 1
        || !parameters[0].getType().hasRawClass(String.class)
        || creator.canCreateFromString()
        || creator.canCreateUsingDelegate()
        || PrimaryConstructor.of(creator.getValueClass()).isEmpty()) {
      return creator;
    }
    return new ValueInstantiator.Delegating(creator) {
      @Override
      public boolean canCreateFromString() {
        return true;
      }

      @Override
      public Object createFromString(DeserializationContext context, String text)
          throws IOException {
        return createFromObjectWith(context, new Object[] {text});
      }
    };
  }

  private Optional<JsonSerializer<?>> findWriter(BeanDescription bean) {
    if (peer == Peer.PROXY && bean.getBeanClass() == Number.class) {
      // The class of the value decides, so that a BigDecimal is written as its text.
      return Optional.of(new Writer(number -> number));
    }
    return KotlinClasses.valueClass(bean.getBeanClass())
        .<JsonSerializer<?>>map(boxed -> new Writer(boxed::unwrap))
        .or(
            () ->
                DataObjectClass.of(bean)
                    .filter(data -> prefersToJson || !data.isBean())
                    .map(data -> new Writer(data::write)));
  }

  private static Optional<JsonDeserializer<?>> findReader(
      DeserializationConfig config, BeanDescription bean) {
    Class<?> type = bean.getBeanClass();
    return KotlinClasses.instance(type)
        .<JsonDeserializer<?>>map(only -> new Reader<>(type, Object.class, ignored -> only))
        .or(
            () ->
                KotlinClasses.valueClass(type).map(boxed -> valueClassReader(config, bean, boxed)))
        .or(
            () ->
                DataObjectClass.of(bean)
                    .filter(data -> !data.isBean())
                    .map(data -> new Reader<>(type, JsonObject.class, data::read)));
  }

  private static JsonDeserializer<?> valueClassReader(
      DeserializationConfig config, BeanDescription bean, KotlinClasses.ValueClass boxed) {
    JavaType content =
        config
            .getTypeFactory()
            .resolveMemberType(boxed.content().getGenericType(), bean.getType().getBindings());
    return new JsonDeserializer<Object>() {
      @Override
      public Object deserialize(JsonParser parser, DeserializationContext context)
          throws IOException {
        return boxed.wrap(context.readValue(parser, content));
      }
    };
  }

  private <T> void addText(Class<T> type, Function<String, ?> parse) {
    addSerializer(type, ToStringSerializer.instance);
    addDeserializer(type, new Reader<>(type, String.class, parse));
    addKeyDeserializer(type, keyReader(parse));
  }

  private static Object refuseKey(String text) {
    throw new IllegalArgumentException("the toString() of a key does not give its value");
  }

  private static KeyDeserializer keyReader(Function<String, ?> parse) {
    return new KeyDeserializer() {
      @Override
      public Object deserializeKey(String key, DeserializationContext context) {
        return parse.apply(key);
      }
    };
  }

  /** Adds a type that is converted to a value of Vert.x's JSON directly. */
  private <T, J> void addEmbedded(
      Class<T> type, Class<J> json, Function<T, J> encode, Function<J, T> decode) {
    addSerializer(type, new Writer(value -> encode.apply(type.cast(value))));
    addDeserializer(type, new Reader<>(type, json, decode));
  }

  /** Reads the text of a {@code BigDecimal} as one, where Jackson would round it to a double. */
  private static final class AnyNumberReader extends NumberDeserializers.NumberDeserializer {

    private static final long serialVersionUID = 1L;

    @Override
    public Number deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      Number number = (Number) super.deserialize(parser, context);
      return parser.hasToken(JsonToken.VALUE_STRING)
              && number instanceof Double
              && parser.getText().matches(".*\\d")
          ? new BigDecimal(parser.getText())
          : number;
    }
  }

  /** Writes another value in the place of the given one. */
  private static final class Writer extends JsonSerializer<Object> {

    private final UnaryOperator<Object> replace;

    Writer(UnaryOperator<Object> replace) {
      this.replace = replace;
    }

    @Override
    public void serialize(Object value, JsonGenerator tokens, SerializerProvider provider)
        throws IOException {
      Object json = replace.apply(value);
      if (!(json instanceof JsonObject || json instanceof JsonArray)) {
        provider.defaultSerializeValue(json, tokens);
      } else if (tokens instanceof TokenBuffer) {
        tokens.writeEmbeddedObject(json);
      } else {
        JsonTokens.write(tokens, json);
      }
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator tokens, SerializerProvider provider, TypeSerializer types)
        throws IOException {
      WritableTypeId id =
          types.writeTypePrefix(tokens, types.typeId(value, JsonToken.VALUE_EMBEDDED_OBJECT));
      serialize(value, tokens, provider);
      types.writeTypeSuffix(tokens, id);
    }
  }

  private static final class Reader<T, J> extends JsonDeserializer<T> {

    private final Class<T> type;
    private final Class<J> json;
    private final Function<J, ?> decode;

    Reader(Class<T> type, Class<J> json, Function<J, ?> decode) {
      this.type = type;
      this.json = json;
      this.decode = decode;
    }

    @Override
    public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
      JsonToken first = parser.currentToken();
      Object value =
          first == JsonToken.VALUE_STRING
              ? parser.getText()
              : JsonTokens.wrap(context.readValue(parser, Object.class));
      if (!json.isInstance(value)) {
        return context.reportInputMismatch(
            type, "%s cannot be read from %s", type.getSimpleName(), first);
      }
      try {
        return type.cast(decode.apply(json.cast(value)));
      } catch (DateTimeException | IllegalArgumentException invalid) {
        return context.reportInputMismatch(
            type, "not a valid %s: %s", type.getSimpleName(), invalid.getMessage());
      }
    }
  }
}
