package dev.vertxmesh.application.client.typed;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.JsonText;
import java.io.IOException;
import java.io.StringWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/** The top-level fields of a JSON object, each as its text, so that no number changes. */
final class JsonFields {

  private static final JsonFactory GENERATORS = new JsonFactory();

  private JsonFields() {}

  static boolean isObject(String json) {
    return json.stripLeading().startsWith("{");
  }

  static Map<String, String> of(String object) {
    Map<String, String> fields = new LinkedHashMap<>();
    try (JsonParser parser = parserOf(object)) {
      parser.nextToken();
      for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        fields.put(name, copyNextValue(parser));
      }
    } catch (IOException malformed) {
      throw malformed();
    }
    return fields;
  }

  private static String copyNextValue(JsonParser parser) throws IOException {
    StringWriter text = new StringWriter();
    try (JsonGenerator copy = GENERATORS.createGenerator(text)) {
      do {
        if (parser.nextToken().isNumeric()) {
          copy.writeNumber(parser.getText());
        } else {
          copy.copyCurrentEvent(parser);
        }
      } while (!copy.getOutputContext().inRoot());
    }
    return text.toString();
  }

  static String join(Map<String, String> fields) {
    StringJoiner object = new StringJoiner(",", "{", "}");
    fields.forEach(
        (name, json) ->
            object.add(
                '"'
                    + new String(JsonStringEncoder.getInstance().quoteAsString(name))
                    + "\":"
                    + json));
    return object.toString();
  }

  /** Whether no name and no string in it has a NUL or half a surrogate pair. */
  static boolean isPlainText(String json) {
    try (JsonParser parser = parserOf(json)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (!EntityMessages.isStorable(parser.getText())) {
          return false;
        }
      }
      return true;
    } catch (IOException malformed) {
      throw malformed();
    }
  }

  private static JsonParser parserOf(String json) throws IOException {
    return new JsonText(json.getBytes(UTF_8)).parser();
  }

  /** The exception of the parser quotes the text. */
  private static IllegalArgumentException malformed() {
    return new IllegalArgumentException("its state is no valid JSON");
  }
}
