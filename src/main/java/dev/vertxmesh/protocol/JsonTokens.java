package dev.vertxmesh.protocol;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.math.BigInteger;
import java.util.Map;

/** Converts between the tokens of Jackson and the values of Vert.x's JSON. */
final class JsonTokens {

  private JsonTokens() {}

  /** Reads the value that begins at the current token. */
  static Object read(JsonParser parser) throws IOException {
    switch (parser.currentToken()) {
      case START_OBJECT -> {
        JsonObject object = new JsonObject();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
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
              ? Base64Variants.MODIFIED_FOR_URL.encode(bytes)
              : parser.getEmbeddedObject();
      default -> parser.getText();
    };
  }

  /** JSON has no number for infinity and NaN. */
  private static Object fraction(Number number) {
    return Double.isFinite(number.doubleValue()) ? number : number.toString();
  }

  static void write(TokenBuffer tokens, Object json) throws IOException {
    if (json instanceof String text) {
      tokens.writeString(text);
    } else if (json instanceof Number number) {
      writeNumber(tokens, number);
    } else if (json instanceof JsonObject object) {
      tokens.writeStartObject();
      for (Map.Entry<String, Object> field : object) {
        tokens.writeFieldName(field.getKey());
        write(tokens, field.getValue());
      }
      tokens.writeEndObject();
    } else if (json instanceof JsonArray array) {
      tokens.writeStartArray();
      for (Object item : array) {
        write(tokens, item);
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
}
