package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.function.Function;

/**
 * A data object of Vert.x: a class with {@code toJson()} and a constructor for a {@code
 * JsonObject}.
 *
 * @param isBean whether Jackson can also treat it as a bean. Its JSON is then that of the bean.
 *     Only a value that cannot travel that way is sent as an array with the result of {@code
 *     toJson()}.
 */
record DataObjectClass(Method toJson, Constructor<?> fromJson, boolean isBean) {

  static Optional<DataObjectClass> of(BeanDescription bean) {
    Class<?> type = bean.getBeanClass();
    Optional<Constructor<?>> fromJson = ValueClasses.constructor(type, JsonObject.class);
    if (fromJson.isEmpty() || Modifier.isAbstract(type.getModifiers())) {
      return Optional.empty();
    }
    return ValueClasses.method(type, "toJson")
        .filter(toJson -> toJson.getReturnType() == JsonObject.class)
        .map(toJson -> new DataObjectClass(toJson, fromJson.get(), isBean(bean)));
  }

  private static boolean isBean(BeanDescription bean) {
    Class<?> type = bean.getBeanClass();
    return type.isRecord()
        || KotlinClasses.countComponents(type) > 0
        || ValueClasses.hasJacksonAnnotations(type)
        || (bean.findDefaultConstructor() != null && hasUsableProperties(bean));
  }

  private static boolean hasUsableProperties(BeanDescription bean) {
    try {
      bean.findProperties().forEach(BeanPropertyDefinition::getMutator);
      return bean.findProperties().stream().anyMatch(BeanPropertyDefinition::couldSerialize);
    } catch (IllegalArgumentException overloadedSetters) {
      return false;
    }
  }

  Object write(Object value) {
    Object json = ValueClasses.call(() -> toJson.invoke(value));
    return isBean ? JsonArray.of(json) : json;
  }

  Object read(JsonObject json) {
    return ValueClasses.call(() -> fromJson.newInstance(json));
  }

  /** Reads both forms of a class that {@link #isBean}. */
  JsonDeserializer<?> orBean(JsonDeserializer<?> bean) {
    return new BothForms(bean, this::read);
  }

  private static final class BothForms extends DelegatingDeserializer {

    private static final long serialVersionUID = 1L;

    private final transient Function<JsonObject, Object> fromJson;

    /** False if Jackson cannot read the type of a property. */
    private volatile boolean isReadable = true;

    BothForms(JsonDeserializer<?> bean, Function<JsonObject, Object> fromJson) {
      super(bean);
      this.fromJson = fromJson;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> bean) {
      return isReadable ? new BothForms(bean, fromJson) : this;
    }

    @Override
    public void resolve(DeserializationContext context) {
      try {
        super.resolve(context);
      } catch (JsonMappingException unreadable) {
        isReadable = false;
      }
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      if (isReadable && !parser.isExpectedStartArrayToken()) {
        return super.deserialize(parser, context);
      }
      return JsonTokens.wrap(context.readValue(parser, Object.class)) instanceof JsonArray array
              && array.size() == 1
              && array.getValue(0) instanceof JsonObject json
          ? fromJson.apply(json)
          : context.reportInputMismatch(this, "expected an array with the result of toJson()");
    }
  }
}
