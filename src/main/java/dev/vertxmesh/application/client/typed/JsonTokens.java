package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Base64;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;

/** Converts between the tokens of Jackson and the values of Vert.x's JSON. */
final class JsonTokens {

  private JsonTokens() {}

  /**
   * Reads the value that begins at the current token. After the name of a subtype, that is a later
   * token of an object.
   */
  static Object read(JsonParser parser) throws IOException {
    switch (parser.currentToken()) {
      case START_OBJECT, FIELD_NAME, END_OBJECT -> {
        JsonObject object = new JsonObject();
        if (parser.isExpectedStartObjectToken()) {
          parser.nextToken();
        }
        for (; !parser.hasToken(JsonToken.END_OBJECT); parser.nextToken()) {
          String field = parser.currentName();
          parser.nextToken();
          object.put(field, read(parser));
        }
        return object;
      }
      case START_ARRAY -> {
        JsonArray array = new JsonArray();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          array.add(read(parser));
        }
        return array;
      }
      default -> {
        return readScalar(parser);
      }
    }
  }

  private static Object readScalar(JsonParser parser) throws IOException {
    return switch (parser.currentToken()) {
      case VALUE_NULL -> null;
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      case VALUE_NUMBER_INT -> parser.getNumberValue();
      case VALUE_NUMBER_FLOAT -> fraction(parser.getNumberValue());
      case VALUE_EMBEDDED_OBJECT ->
          parser.getEmbeddedObject() instanceof byte[] bytes
              ? toBase64(bytes)
              : parser.getEmbeddedObject();
      default -> parser.getText();
    };
  }

  /** JSON has no number for infinity and NaN. */
  private static Object fraction(Number number) {
    return Double.isFinite(number.doubleValue()) ? number : number.toString();
  }

  /** Writes the tokens that the receiver of {@code json} gets. */
  static void write(TokenBuffer tokens, Object json) throws IOException {
    if (json instanceof String text) {
      tokens.writeString(text);
    } else if (json instanceof Integer small) {
      tokens.writeNumber(small.intValue());
    } else if (json instanceof Long whole) {
      tokens.writeNumber(whole.longValue());
    } else if (json instanceof Double fraction) {
      tokens.writeNumber(fraction.doubleValue());
    } else if (json instanceof JsonObject object) {
      tokens.writeStartObject();
      for (Map.Entry<String, Object> field : object.getMap().entrySet()) {
        tokens.writeFieldName(field.getKey());
        write(
            tokens,
            isUnwrapped(field.getValue()) ? field.getValue() : object.getValue(field.getKey()));
      }
      tokens.writeEndObject();
    } else if (json instanceof JsonArray array) {
      tokens.writeStartArray();
      for (int index = 0; index < array.size(); index++) {
        write(tokens, get(array, index));
      }
      tokens.writeEndArray();
    } else if (json instanceof Boolean flag) {
      tokens.writeBoolean(flag);
    } else if (json instanceof Buffer bytes) {
      tokens.writeBinary(bytes.getBytes());
    } else {
      tokens.writeObject(json);
    }
  }

  /** As {@link JsonObject#getValue}, which is slow to find that a value needs no wrapper. */
  static Object get(JsonObject object, String field) {
    Object raw = object.getMap().get(field);
    return isUnwrapped(raw) ? raw : object.getValue(field);
  }

  static Object get(JsonArray array, int index) {
    Object raw = array.getList().get(index);
    return isUnwrapped(raw) ? raw : array.getValue(index);
  }

  private static boolean isUnwrapped(Object raw) {
    return raw instanceof String
        || raw instanceof Number
        || raw instanceof Boolean
        || raw instanceof JsonObject
        || raw instanceof JsonArray;
  }

  /** Whether a value consists only of the JDK's own values, within so many levels. */
  static boolean isPlain(Object value, int levels) {
    Object content =
        value instanceof Map<?, ?> map
            ? map.values()
            : value instanceof Optional<?> one ? one.stream().toList() : value;
    return content instanceof Collection<?> items
        ? levels > 0 && items.stream().allMatch(item -> isPlain(item, levels - 1))
        : value == null
            || (value instanceof Comparable<?> && ValueClasses.isOfJdk(value.getClass()));
  }

  static String toBase64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  static byte[] fromBase64(String text) {
    return Base64.getUrlDecoder().decode(text);
  }
}
