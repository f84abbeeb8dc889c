package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.ser.std.NumberSerializer;
import dev.vertxmesh.protocol.JsonText;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** Converts between the tokens of Jackson and the values of Vert.x's JSON. */
final class JsonTokens {

  private JsonTokens() {}

  /** Turns what Jackson has read as an {@code Object} into a value of Vert.x's JSON. */
  static Object wrap(Object plain) {
    // JSON has no number for infinity and NaN.
    return plain instanceof Number number && !Double.isFinite(number.doubleValue())
        ? number.toString()
        : new JsonArray(Collections.singletonList(plain)).getValue(0);
  }

  /** Writes a value of Vert.x's JSON. What is not plain JSON is left to the codec of Vert.x. */
  static void write(JsonGenerator tokens, Object json) throws IOException {
    if (json instanceof String text) {
      tokens.writeString(text);
    } else if (json instanceof Number number) {
      NumberSerializer.instance.serialize(number, tokens, null);
    } else if (json instanceof Boolean flag) {
      tokens.writeBoolean(flag);
    } else if (json == null) {
      tokens.writeNull();
    } else if (json instanceof JsonObject object) {
      write(tokens, object.getMap());
    } else if (json instanceof JsonArray array) {
      write(tokens, array.getList());
    } else if (json instanceof Map<?, ?> map && hasTextKeys(map)) {
      tokens.writeStartObject();
      for (Map.Entry<?, ?> field : map.entrySet()) {
        tokens.writeFieldName((String) field.getKey());
        write(tokens, field.getValue());
      }
      tokens.writeEndObject();
    } else if (json instanceof List<?> list) {
      tokens.writeStartArray();
      for (Object item : list) {
        write(tokens, item);
      }
      tokens.writeEndArray();
    } else {
      try (JsonParser other = new JsonText(Json.encodeToBuffer(json).getBytes()).parser()) {
        while (other.nextToken() != null) {
          tokens.copyCurrentEventExact(other);
        }
      }
    }
  }

  private static boolean hasTextKeys(Map<?, ?> map) {
    for (Object key : map.keySet()) {
      if (!(key instanceof String)) {
        return false;
      }
    }
    return true;
  }

  /** Refuses a fraction that has more digits than the double as which it would be read. */
  static final class ExactNumbers extends JsonGeneratorDelegate {

    ExactNumbers(JsonGenerator tokens) {
      super(tokens, false);
    }

    @Override
    public void writeNumber(String number) throws IOException {
      writeNumber(new BigDecimal(number));
    }

    @Override
    public void writeNumber(BigDecimal number) throws IOException {
      if (number != null
          && number.scale() != 0
          && (Double.isInfinite(number.doubleValue())
              || BigDecimal.valueOf(number.doubleValue()).compareTo(number) != 0)) {
        throw new IllegalArgumentException(
            "a number would lose digits as a double: declare a BigDecimal, send its toString(), or round it");
      }
      super.writeNumber(number);
    }
  }
}
