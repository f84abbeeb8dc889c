package dev.vertxmesh.cli;

import static dev.vertxmesh.protocol.Json.toText;

import dev.vertxmesh.protocol.UserJson;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.jackson.JacksonCodec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * JSON helpers that avoid {@link io.vertx.core.json.Json}, which is slow to load Jackson databind.
 */
final class Json {
  private static final JacksonCodec CODEC = new JacksonCodec();

  /** Exceeds the request size that any host accepts. */
  private static final int MAX_BYTES = 64 << 20;

  private Json() {}

  /** Parses JSON that a user wrote. */
  static Object decode(String text) {
    return UserJson.decode(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Parses a JSON object that a host sent. */
  static JsonObject object(String text) {
    if (CODEC.fromString(text, Object.class) instanceof JsonObject object) {
      return object;
    }
    throw new DecodeException("it is another type of JSON value");
  }

  static String encode(Object value, boolean pretty) {
    return CODEC.toString(value, pretty);
  }

  /**
   * Converts a message to JSON. It passes through text, because a buffer would load Netty and
   * Logback.
   */
  static JsonObject of(Object message) {
    return object(toText(message));
  }

  /** Adds the value of an option to a request, if it was given. Durations become milliseconds. */
  static void putGiven(JsonObject request, String field, Object value) {
    if (value != null) {
      request.put(field, value instanceof Duration time ? time.toMillis() : value);
    }
  }

  /** Formats an array as a table cell: comma-separated values, or a dash if it is empty. */
  static String joined(JsonArray values) {
    return values.isEmpty() ? "-" : joined(values, ",");
  }

  static String joined(JsonArray values, String separator) {
    return values.stream().map(String::valueOf).collect(Collectors.joining(separator));
  }

  /** The objects of an array; none if there is no such array. */
  static List<JsonObject> rows(JsonObject json, String name) {
    List<JsonObject> rows = new ArrayList<>();
    json.getJsonArray(name, new JsonArray()).forEach(row -> rows.add((JsonObject) row));
    return rows;
  }

  /** The JSON object of {@code --conf}: inline, or in a file, with or without an {@code @}. */
  static JsonObject configuration(String given) {
    boolean isJson = given.stripLeading().startsWith("{");
    String text = isJson ? given : file("--conf takes JSON that begins with {, or a file", given);
    try {
      if (!text.isBlank() && decode(text) instanceof JsonObject object) {
        return object;
      }
      throw new DecodeException(
          text.isBlank() ? "it is empty" : "it is another type of JSON value");
    } catch (DecodeException malformed) {
      throw CliException.usage("--conf is not a JSON object: " + malformed.getMessage());
    }
  }

  /** Reads a text file, whose name may be prefixed with {@code @}. */
  static String file(String what, String given) {
    String name = given.startsWith("@") ? given.substring(1) : given;
    return CliException.reading(
        "%s: cannot read file %s: ".formatted(what, name),
        () -> UserText.read(Path.of(UserText.path(name)), MAX_BYTES));
  }
}
