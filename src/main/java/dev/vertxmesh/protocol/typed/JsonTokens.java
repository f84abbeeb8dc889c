package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Converts between the tokens of Jackson and the values of Vert.x's JSON. */
final class JsonTokens {

  /** The parsers of Vert.x accept 1,000 levels, of which the array of arguments takes one. */
  private static final int MAX_DEPTH = 999;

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
    } else if (json instanceof Number number) {
      writeNumber(tokens, number);
    } else if (json instanceof JsonObject object) {
      tokens.writeStartObject();
      for (Map.Entry<String, Object> field : object) {
        tokens.writeFieldName(field.getKey());
        write(tokens, asParsed(field.getValue()));
      }
      tokens.writeEndObject();
    } else if (json instanceof JsonArray array) {
      tokens.writeStartArray();
      for (Object item : array) {
        write(tokens, asParsed(item));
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

  private static void writeNumber(TokenBuffer tokens, Number number) throws IOException {
    if (number instanceof Integer small) {
      tokens.writeNumber(small.intValue());
    } else if (number instanceof Long whole) {
      tokens.writeNumber(whole.longValue());
    } else if (number instanceof Double fraction) {
      tokens.writeNumber(fraction.doubleValue());
    } else if (number instanceof BigInteger large) {
      tokens.writeNumber(large);
    } else {
      tokens.writeObject(number);
    }
  }

  /** A copy of {@code json} as its receiver gets it. */
  static Object received(Object json) {
    try (TokenBuffer tokens = new TokenBuffer(null, false)) {
      write(tokens, json);
      return read(tokens.asParserOnFirstToken());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /**
   * What a number becomes if it is written as text and parsed. Returns other values as they are.
   */
  static Object asParsed(Object json) {
    if (json instanceof Float || json instanceof BigDecimal) {
      return json instanceof BigDecimal whole && whole.scale() == 0
          ? asParsed(whole.toBigInteger())
          : Double.valueOf(json.toString());
    } else if (json instanceof BigInteger large) {
      return large.bitLength() < Long.SIZE ? asParsed(large.longValue()) : large;
    } else if (json instanceof Long || json instanceof Short || json instanceof Byte) {
      long whole = ((Number) json).longValue();
      return whole == (int) whole ? Integer.valueOf((int) whole) : json;
    }
    return json;
  }

  /**
   * Returns {@code json} if its content survives as text.
   *
   * @throws IllegalArgumentException if it does not
   */
  static Object requireJson(Object json) {
    requireJson(json, 0);
    return json;
  }

  private static void requireJson(Object json, int depth) {
    if (isScalar(json)) {
      return;
    } else if (depth == MAX_DEPTH) {
      throw new IllegalArgumentException(
          "it is nested more than %s levels deep, or contains itself".formatted(MAX_DEPTH));
    }
    if (json instanceof JsonObject object) {
      requireJson(object.getMap(), depth);
    } else if (json instanceof JsonArray array) {
      requireJson(array.getList(), depth);
    } else if (json instanceof List<?> items) {
      items.forEach(item -> requireJson(item, depth + 1));
    } else if (json instanceof Map<?, ?> fields) {
      fields.forEach(
          (name, value) -> {
            if (!(name instanceof String)) {
              throw new IllegalArgumentException("its JSON has a key that is not a string");
            }
            requireJson(value, depth + 1);
          });
    } else {
      throw new IllegalArgumentException(
          "its JSON contains a %s that would not arrive equal: put it in as text or as a JsonObject"
              .formatted(json.getClass().getTypeName()));
    }
  }

  private static boolean isScalar(Object json) {
    if (json == null || json instanceof String || json instanceof Boolean) {
      return true;
    } else if (json instanceof BigDecimal exact) {
      return !(asParsed(exact) instanceof Double parsed)
          || (Double.isFinite(parsed) && BigDecimal.valueOf(parsed).compareTo(exact) == 0);
    } else if (json instanceof Number number) {
      return number instanceof BigInteger || Double.isFinite(number.doubleValue());
    }
    // The getters of JsonObject and JsonArray return these as text.
    return json instanceof Instant
        || json instanceof byte[]
        || json instanceof Buffer
        || json instanceof Enum<?>;
  }

  static String toBase64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  static byte[] fromBase64(String text) {
    return Base64.getUrlDecoder().decode(text);
  }
}
