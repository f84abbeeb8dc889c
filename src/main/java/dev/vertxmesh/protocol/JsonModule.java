package dev.vertxmesh.protocol;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceRuntime;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.EncodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** The Jackson serializers and deserializers for types that have no native JSON form. */
final class JsonModule {

  private static final TypeReference<Map<String, Object>> FIELDS = new TypeReference<>() {};

  private static final Duration MAX_DURATION = Duration.ofDays(365);

  private JsonModule() {}

  static Module module() {
    SimpleModule module = new SimpleModule("vertx-mesh");
    registerText(module, Ranks.class, Ranks::toString, Ranks::parse);
    registerText(module, Extent.class, Extent::toString, Extent::parse);
    registerText(module, Region.class, Region::toString, Region::parse);
    registerText(
        module, Restart.class, RestartJson::textWithoutBackoff, Restart::parse, Restart::onFailure);
    registerText(module, Restart.Backoff.class, Restart.Backoff::toString, Restart.Backoff::parse);
    registerText(module, Instant.class, Instant::toString, JsonModule::instant);
    module.addSerializer(Duration.class, writer((value, out) -> out.writeNumber(value.toMillis())));
    module.addDeserializer(Duration.class, reader((in, context) -> duration(in)));
    module.addSerializer(
        JsonObject.class,
        writer(
            (value, out) ->
                out.writeRawValue(DeferredFields.textOf(value).orElseGet(() -> encoded(value)))));
    module.addSerializer(
        JsonArray.class, writer((value, out) -> out.writeRawValue(encoded(value))));
    module.addDeserializer(
        JsonObject.class,
        reader(
            (in, context) ->
                new JsonObject(
                    context.<Map<String, Object>>readValue(
                        in, context.getTypeFactory().constructType(FIELDS)))));
    module.addSerializer(
        MeshEvent.class, writer((value, out) -> out.writePOJO(EventJson.of(value))));
    module.addDeserializer(
        MeshEvent.class, reader((in, context) -> context.readValue(in, EventJson.class).toEvent()));
    module.addSerializer(
        DeployService.class, writer((value, out) -> out.writePOJO(OptionsJson.of(value))));
    module.addDeserializer(DeployService.class, reader(OptionsJson::request));
    module.addSerializer(
        ServiceDefinition.class, writer((value, out) -> out.writePOJO(OptionsJson.of(value))));
    module.addDeserializer(ServiceDefinition.class, reader(OptionsJson::definition));
    registerEnums(module);
    return module;
  }

  /**
   * Encodes a value with Jackson's streaming codec, and falls back to databind for beans. Databind
   * needs five times the stack for deep nesting.
   */
  static String encoded(Object json) {
    try {
      return new JacksonCodec().toString(json, false);
    } catch (EncodeException bean) {
      return io.vertx.core.json.Json.encode(json);
    }
  }

  /**
   * The JSON form of an event. Reports from procs and hosts omit the mesh and the ranks.
   *
   * @param exactKind up to release 0.10, the kind of some events, whose {@code kind} is then only a
   *     similar one
   */
  private record EventJson(
      String mesh,
      Ranks ranks,
      MeshEvent event,
      MeshEvent.Kind kind,
      MeshEvent.Kind exactKind,
      Subject subject,
      Status status,
      Cause cause,
      Instant occurredAt,
      Long incarnation,
      MeshEvent.Next next,
      List<String> keys) {

    static EventJson of(MeshEvent event) {
      if (!event.mesh().isEmpty()) {
        return new EventJson(
            event.mesh(),
            event.ranks(),
            event.event(),
            null,
            null,
            null,
            null,
            null,
            null,
            event.incarnation() == 0 ? null : event.incarnation(),
            event.next().orElse(null),
            event.keys().isEmpty() ? null : event.keys());
      }

      return new EventJson(
          null,
          null,
          null,
          event.kind(),
          null,
          event.subject(),
          event.status(),
          event.cause(),
          event.time(),
          null,
          event.next().orElse(null),
          null);
    }

    MeshEvent toEvent() {
      if (mesh != null || event != null) {
        MeshEvent ofRanks =
            new MeshEvent(
                    Checks.require("mesh", mesh),
                    Checks.require("ranks", ranks),
                    Checks.require("event", event))
                .ofIncarnation(Checks.orElse(incarnation, 0L))
                .withKeys(Checks.orElse(keys, List.of()));
        return next == null ? ofRanks : ofRanks.followedBy(next);
      }
      MeshEvent reported =
          new MeshEvent(
              Checks.orElse(exactKind, Checks.require("kind", kind)),
              Checks.require("subject", subject),
              Checks.require("status", status),
              Checks.require("cause", cause),
              Checks.require("occurred-at", occurredAt));
      return next == null ? reported : reported.followedBy(next);
    }
  }

  private static Duration duration(JsonParser in) throws IOException {
    requireToken(in, JsonToken.VALUE_NUMBER_INT, Duration.class);
    long milliseconds = in.getLongValue();
    if (milliseconds < 0) {
      throw new IllegalArgumentException(
          milliseconds + " is not a duration: the minimum is 0 milliseconds");
    }
    if (milliseconds > MAX_DURATION.toMillis()) {
      throw new IllegalArgumentException(
          milliseconds
              + " is too long: the maximum is a year, "
              + MAX_DURATION.toMillis()
              + " milliseconds");
    }
    return Duration.ofMillis(milliseconds);
  }

  private static void requireToken(JsonParser in, JsonToken token, Class<?> type)
      throws IOException {
    if (!in.hasToken(token)) {
      throw MismatchedInputException.from(in, type, "wrong kind of token");
    }
  }

  private static Instant instant(String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeParseException unreadable) {
      throw new IllegalArgumentException("'" + text + "' is not an ISO-8601 instant");
    }
  }

  private static <T> void registerText(
      SimpleModule module, Class<T> type, Function<T, String> format, Function<String, T> parse) {
    registerText(module, type, format, parse, null);
  }

  /**
   * Registers a type that is encoded as a JSON string.
   *
   * @param fallback the value that a tolerant reader uses for unknown text, which may come from a
   *     later release; null to reject such text
   */
  private static <T> void registerText(
      SimpleModule module,
      Class<T> type,
      Function<T, String> format,
      Function<String, T> parse,
      Supplier<T> fallback) {
    module.addSerializer(type, writer((value, out) -> out.writeString(format.apply(value))));
    module.addDeserializer(
        type,
        reader(
            (in, context) -> {
              requireToken(in, JsonToken.VALUE_STRING, type);
              try {
                return parse.apply(in.getText());
              } catch (IllegalArgumentException unknown) {
                if (fallback != null
                    && context.isEnabled(
                        DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE)) {
                  return fallback.get();
                }
                throw unknown;
              }
            }));
  }

  private static void registerEnums(SimpleModule module) {
    registerEnum(module, Status.class, () -> Status.UNKNOWN);
    registerEnum(module, Cause.DetectedBy.class, () -> Cause.DetectedBy.POLL);
    registerEnum(module, ExitEvidence.Memory.class, () -> ExitEvidence.Memory.NO_SIGN);
    registerEnum(module, Subject.Kind.class, () -> Subject.Kind.CONTROLLER);
    registerEnum(module, MeshEvent.Kind.class, () -> MeshEvent.Kind.OTHER);
    registerEnum(module, FailureKind.class, () -> FailureKind.OTHER);
    registerEnum(module, MeshEvent.Next.class, () -> null);
    registerEnum(module, Target.State.class, () -> Target.State.PENDING);
    registerEnum(module, ControllerMessages.Form.class, null);
    registerEnum(module, SpawnActors.Threading.class, null);
    registerEnum(module, EscapeAction.class, null);

    registerEnum(module, UpdateOrder.class, null);
    registerEnum(module, ServiceRuntime.class, null);
    registerEnum(module, KeyMapping.class, null);
    registerEnum(module, RunReport.Outcome.class, () -> RunReport.Outcome.FAILED);
    registerEnum(module, JvmMessages.Role.class, null);
    registerEnum(module, MeshKind.class, null);
    registerEnum(module, LogStream.class, null);
    registerEnum(module, Drill.Fault.class, null);
    registerEnum(module, Verdict.Result.class, () -> Verdict.Result.TOO_LITTLE_TRAFFIC);
  }

  private static <E extends Enum<E>> void registerEnum(
      SimpleModule module, Class<E> type, Supplier<E> fallback) {
    Map<String, E> byText = new LinkedHashMap<>();
    for (E constant : type.getEnumConstants()) {
      byText.put(UserText.of(constant), constant);
    }
    registerText(module, type, UserText::of, text -> constant(byText, text), fallback);
  }

  private static <E> E constant(Map<String, E> byText, String text) {
    if (!byText.containsKey(text)) {
      throw new IllegalArgumentException(
          "'" + text + "' is not one of " + String.join(", ", byText.keySet()));
    }
    return byText.get(text);
  }

  private interface Writing<T> {
    void write(T value, JsonGenerator out) throws IOException;
  }

  private interface Reading<T> {
    T read(JsonParser in, DeserializationContext context) throws IOException;
  }

  private static <T> JsonSerializer<T> writer(Writing<T> writing) {
    return new JsonSerializer<>() {
      @Override
      public void serialize(T value, JsonGenerator out, SerializerProvider provider)
          throws IOException {
        writing.write(value, out);
      }
    };
  }

  private static <T> JsonDeserializer<T> reader(Reading<T> reading) {
    return new JsonDeserializer<>() {
      @Override
      public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
        return reading.read(in, context);
      }
    };
  }
}
