package dev.vertxmesh.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The arguments or the result of a typed call, as JSON in UTF-8. It is immutable, so it needs no
 * copy within a JVM. Between JVMs it has the codec of a {@code JsonArray}, which reads any JSON.
 */
public final class JsonText {

  /** A copy has no limit on the length of a text or on the keys of a map, so a parser has none. */
  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  /** An escaped backslash, or an escaped surrogate with its digits as the group. */
  private static final Pattern ESCAPE = Pattern.compile("(?i)\\\\(?:\\\\|u(d[89a-f][0-9a-f]{2}))");

  private final byte[] bytes;

  /** Takes over {@code bytes}, which nobody may change afterwards. */
  public JsonText(byte[] bytes) {
    this.bytes = bytes;
  }

  byte[] bytes() {
    return bytes;
  }

  /** The array of these values. */
  public static JsonText arrayOf(JsonText... values) {
    int length = Math.max(2, values.length + 1);
    for (JsonText value : values) {
      length = Math.addExact(length, value.bytes.length);
    }
    byte[] array = new byte[length];
    int end = 0;
    for (JsonText value : values) {
      array[end++] = ',';
      System.arraycopy(value.bytes, 0, array, end, value.bytes.length);
      end += value.bytes.length;
    }
    array[0] = '[';
    array[length - 1] = ']';
    return new JsonText(array);
  }

  /** In a name, Jackson refuses the escape that it has written for half of a surrogate pair. */
  public JsonParser parser() throws IOException {
    return hasHalfPair()
        ? PARSERS.createParser(ESCAPE.matcher(toString()).replaceAll(JsonText::unescaped))
        : PARSERS.createParser(bytes);
  }

  private static String unescaped(MatchResult escape) {
    return escape.group(1) == null
        ? "$0"
        : Character.toString(Integer.parseInt(escape.group(1), 16));
  }

  private boolean hasHalfPair() {
    for (int at = 0; at < bytes.length; at++) {
      if (bytes[at] == '\\') {
        char first = escapedAt(at);
        if (Character.isSurrogate(first) && !Character.isSurrogatePair(first, escapedAt(at + 6))) {
          return true;
        }
        at += Character.isSurrogate(first) ? 11 : 1;
      }
    }
    return false;
  }

  /** The character of the escape with four digits at an index; otherwise no surrogate. */
  private char escapedAt(int at) {
    boolean isEscape = at + 6 <= bytes.length && bytes[at] == '\\' && bytes[at + 1] == 'u';
    int code = 0;
    for (int digit = at + 2; isEscape && digit < at + 6; digit++) {
      code = code << 4 | Character.digit(bytes[digit], 16);
    }
    return (char) code;
  }

  /**
   * Builds its value in the JSON of Vert.x.
   *
   * @throws IllegalArgumentException if it exceeds a limit of the parser, or has a raw part that is
   *     no JSON
   */
  public Object parse() {
    try {
      return JacksonCodec.fromParser(parser(), Object.class);
    } catch (IOException | DecodeException malformed) {
      throw new IllegalArgumentException(malformed.getMessage(), malformed);
    }
  }

  @Override
  public String toString() {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
