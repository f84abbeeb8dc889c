package dev.vertxmesh.protocol;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionChecks;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceDefinition.Standalone;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceOption.Scope;
import dev.vertxmesh.protocol.service.ServiceOption.ValueType;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The JSON form of service requests and definitions. Each option is a top-level field, beside the
 * fields of the record itself.
 */
final class OptionsJson {

  private static final Map<String, Class<?>> REQUEST_FIELDS =
      Map.of(
          "service", String.class,
          "jar", String.class,
          "unset-env", List.class,
          "replace", Boolean.class,
          "dry-run", Boolean.class);

  /** Where releases up to 0.10 store a health URL. The field "health" then has only its path. */
  private static final String HEALTH_URL = "health-url";

  private static final Map<String, Class<?>> DEFINITION_FIELDS =
      Map.of(
          "verticle",
          String.class,
          "standalone",
          Standalone.class,
          "compiled-for",
          Integer.class,
          HEALTH_URL,
          String.class);

  private final Map<String, Object> fields = new HashMap<>();
  private final Map<ServiceOption<?>, Object> options = new HashMap<>();

  private OptionsJson(
      JsonParser in,
      DeserializationContext context,
      Map<String, Class<?>> own,
      List<ServiceOption<?>> rows)
      throws IOException {
    if (!in.hasToken(JsonToken.START_OBJECT)) {
      throw MismatchedInputException.from(in, Object.class, "wrong kind of token");
    }
    Map<String, Class<?>> types = new HashMap<>(own);
    rows.forEach(option -> types.put(option.field(), option.type().json()));
    for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
      in.nextToken();
      if (isNoDuration(in, name, rows)) {
        fields.put(name, ServiceOption.NO_DURATION);
      } else if (types.containsKey(name)) {
        fields.put(name, value(in, context, name, types.get(name)));
      } else if (context.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)) {
        throw UnrecognizedPropertyException.from(in, this, name, List.copyOf(types.keySet()));
      } else {
        in.skipChildren();
      }
    }
    rows.stream()
        .filter(option -> fields.get(option.field()) != null)
        .forEach(option -> options.put(option, fields.get(option.field())));
  }

  private static boolean isNoDuration(JsonParser in, String field, List<ServiceOption<?>> rows)
      throws IOException {
    return rows.stream()
            .anyMatch(row -> row.field().equals(field) && row.isReset(ServiceOption.NO_DURATION))
        && ServiceOption.NONE.equals(in.getText());
  }

  private static Object value(
      JsonParser in, DeserializationContext context, String name, Class<?> type)
      throws JsonMappingException {
    try {
      return in.hasToken(JsonToken.VALUE_NULL)
          ? null
          : context.readValue(in, javaType(context.getTypeFactory(), type));
    } catch (IOException | IllegalArgumentException invalid) {
      throw JsonMappingException.wrapWithPath(invalid, OptionsJson.class, name);
    }
  }

  /** Returns the Jackson type of an option's value. Lists and maps contain strings. */
  private static JavaType javaType(TypeFactory types, Class<?> type) {
    if (type == Map.class) {
      return types.constructMapType(Map.class, String.class, String.class);
    }
    return type == List.class
        ? types.constructCollectionType(List.class, String.class)
        : types.constructType(type);
  }

  private <T> Optional<T> field(String name, Class<T> type) {
    return Optional.ofNullable(type.cast(fields.get(name)));
  }

  static DeployService request(JsonParser in, DeserializationContext context) throws IOException {
    OptionsJson json = new OptionsJson(in, context, REQUEST_FIELDS, OptionTable.all());
    return new DeployService(
        json.field("service", String.class).orElse(null),
        json.field("jar", String.class),
        json.options,
        json.field("unset-env", Object.class)
            .map(ValueType.TEXTS.cast())
            .map(names -> OptionChecks.words("unset-env", names))
            .orElse(List.of()),
        json.field("replace", Boolean.class).orElse(false),
        json.field("dry-run", Boolean.class).orElse(false));
  }

  static ServiceDefinition definition(JsonParser in, DeserializationContext context)
      throws IOException {
    OptionsJson json =
        new OptionsJson(in, context, DEFINITION_FIELDS, OptionTable.in(Scope.VERSION));
    json.field(HEALTH_URL, String.class)
        .ifPresent(url -> json.options.put(OptionTable.HEALTH, url));
    return new ServiceDefinition(
        json.field("verticle", String.class).orElse(null),
        json.field("standalone", Standalone.class),
        json.options,
        json.field("compiled-for", Integer.class));
  }

  static Map<String, Object> of(DeployService request) {
    Map<String, Object> json = new LinkedHashMap<>(Map.of("service", request.service()));
    request.jar().ifPresent(jar -> json.put("jar", jar));
    request.options().forEach((option, value) -> json.put(option.field(), value));
    json.replaceAll(
        (field, value) -> ServiceOption.NO_DURATION.equals(value) ? ServiceOption.NONE : value);
    json.putIfAbsent(OptionTable.ENV.field(), Map.of());
    json.put("unset-env", request.unsetEnv());
    if (request.replaces()) {
      json.put("replace", true);
    }
    if (request.isDryRun()) {
      json.put("dry-run", true);
    }
    return json;
  }

  static Map<String, Object> of(ServiceDefinition definition) {
    Map<String, Object> json = new LinkedHashMap<>(Map.of("verticle", definition.verticle()));
    definition.options().forEach((option, value) -> json.put(option.field(), value));

    definition.standalone().ifPresent(program -> json.put("standalone", program));
    definition.compiledFor().ifPresent(java -> json.put("compiled-for", java));
    return json;
  }
}
