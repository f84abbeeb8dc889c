package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.UserJson;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.MultiMap;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The parameters of a request, in its query or its body. Unknown and invalid values are refused.
 */
final class Parameters {

  static final Duration MAX_DURATION = Duration.ofHours(1);

  private final JsonObject values;

  private Parameters(JsonObject values) {
    this.values = values;
  }

  static Parameters ofQuery(RoutingContext request, String... known) {
    MultiMap given = request.queryParams();
    requireKnown(given.names(), known);
    JsonObject values = new JsonObject();
    for (String name : given.names()) {
      if (given.getAll(name).size() > 1) {
        throw badRequest(name, "is given twice: give it once");
      }
      if (!given.get(name).isEmpty()) {
        values.put(name, given.get(name));
      }
    }
    return new Parameters(values);
  }

  static Parameters ofBody(RoutingContext request, String... known) {
    JsonObject body = body(request);
    requireKnown(body.fieldNames(), known);
    return new Parameters(body);
  }

  private static void requireKnown(Set<String> given, String... known) {
    for (String name : given) {
      if (!List.of(known).contains(name)) {
        String choices = known.length == 0 ? "nothing" : String.join(", ", known);
        throw badRequest(name, "is not known here; this route accepts " + choices);
      }
    }
  }

  /** The body as a JSON object; a missing body gives an empty object. */
  static JsonObject body(RoutingContext request) {
    if (request.body().isEmpty()) {
      return new JsonObject();
    }
    String reason = "it is another type of JSON value";
    try {
      if (UserJson.decode(request.body().buffer().getBytes()) instanceof JsonObject body) {
        return body;
      }
    } catch (DecodeException malformed) {
      reason = malformed.getMessage();
    }
    throw Kind.BAD_REQUEST.because("the body is not a JSON object: " + reason);
  }

  /** Returns a field that must be present, but may be null. */
  Object required(String name) {
    if (!values.containsKey(name)) {
      throw missing(name);
    }
    return values.getValue(name);
  }

  static HttpProblem missing(String name) {
    return badRequest(name, "is missing");
  }

  Optional<String> text(String name) {
    Object value = values.getValue(name);
    if (value == null || value instanceof String) {
      return Optional.ofNullable((String) value);
    }
    throw badRequest(name, "is not a string");
  }

  boolean flag(String name) {
    String text = text(name).orElse("false");
    return switch (text) {
      case "true" -> true;
      case "false" -> false;
      default -> throw badRequest(name, "is '" + text + "': give true or false");
    };
  }

  OptionalInt number(String name, int min, int max) {
    return values.getValue(name) != null
        ? OptionalInt.of(parse(name, String.valueOf(values.getValue(name)), min, max))
        : OptionalInt.empty();
  }

  /** Reads an integer path parameter. */
  static int ofPath(RoutingContext request, String name, int min, int max) {
    return parse(name, request.pathParam(name), min, max);
  }

  private static int parse(String name, String text, int min, int max) {
    if (text.matches("[0-9]{1,9}")) {
      int number = Integer.parseInt(text);
      if (number >= min && number <= max) {
        return number;
      }
    }
    throw badRequest(name, "is '%s': give a number from %s to %s".formatted(text, min, max));
  }

  <E extends Enum<E>> Optional<E> constant(String name, Class<E> type) {
    return text(name)
        .map(
            text ->
                Arrays.stream(type.getEnumConstants())
                    .filter(constant -> UserText.of(constant).equals(text))
                    .findFirst()
                    .orElseThrow(
                        () -> badRequest(name, "is '" + text + "': give one of " + choices(type))));
  }

  private static <E extends Enum<E>> String choices(Class<E> type) {
    return Arrays.stream(type.getEnumConstants())
        .map(UserText::of)
        .collect(Collectors.joining(", "));
  }

  /** Parses ranks; empty if the parameter is absent. */
  Ranks ranks(String name) {
    String text = text(name).orElse("");
    try {
      return text.isEmpty() ? Ranks.none() : Ranks.parse(text);
    } catch (IllegalArgumentException invalid) {
      throw badRequest(name, "are not valid ranks: " + invalid.getMessage());
    }
  }

  /** Parses an ISO 8601 time; defaults to now. */
  Instant instant(String name) {
    try {
      return text(name).map(Instant::parse).orElseGet(Instant::now);
    } catch (DateTimeParseException invalid) {
      throw badRequest(name, "is not a timestamp: write it as 2026-01-02T03:04:05Z");
    }
  }

  Duration duration(String name, Duration defaultValue) {
    Duration duration = anyDuration(name, defaultValue);
    if (duration.compareTo(MAX_DURATION) > 0) {
      throw badRequest(name, "is too long: the maximum is an hour");
    }
    return duration;
  }

  Duration anyDuration(String name, Duration defaultValue) {
    try {
      return text(name).map(DurationText::parse).orElse(defaultValue);
    } catch (IllegalArgumentException invalid) {
      throw badRequest(name, "is not a duration: " + invalid.getMessage());
    }
  }

  private static HttpProblem badRequest(String name, String problem) {
    return Kind.BAD_REQUEST.because("'" + name + "' " + problem);
  }
}
