package dev.vertxmesh.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.jackson.JacksonCodec;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.regex.Pattern;

/**
 * Parses JSON from users strictly. Rejects duplicate fields, and numbers that would lose precision
 * because the event bus delivers fractions as {@code double}.
 */
public final class UserJson {

  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
          .build();

  /** Matches the notice about the redacted source that Jackson adds to each error location. */
  private static final Pattern REDACTED_SOURCE = Pattern.compile("\\[Source: [^;]*; (line[^]]*)]");

  private UserJson() {}

  /**
   * Parses a JsonObject, JsonArray, string, number, boolean or null.
   *
   * @throws DecodeException with the cause and the location of a syntax error
   * @throws IllegalArgumentException if a number cannot be delivered
   */
  public static Object decode(byte[] text) {
    try {
      return JacksonCodec.fromParser(new ExactNumbers(PARSERS.createParser(text)), Object.class);
    } catch (DecodeException | IOException malformed) {
      if (malformed.getCause() instanceof JsonProcessingException known) {
        String where =
            known.getLocation() == null
                ? ""
                : " (line %s, column %s)"
                    .formatted(known.getLocation().getLineNr(), known.getLocation().getColumnNr());
        String problem = REDACTED_SOURCE.matcher(known.getOriginalMessage()).replaceAll("$1");
        throw new DecodeException(problem + where, malformed);
      }
      throw new DecodeException(malformed.getMessage(), malformed);
    }
  }

  private static final class ExactNumbers extends JsonParserDelegate {

    ExactNumbers(JsonParser parser) {
      super(parser);
    }

    @Override
    public Number getNumberValue() throws IOException {
      Number number = super.getNumberValue();
      if (number instanceof Double parsed && !isExact(parsed, getDecimalValue())) {
        throw new IllegalArgumentException(
            getText() + " cannot be delivered as it is: round it to 15 digits, or send it as text");
      }
      return number;
    }

    /** Whether {@code parsed} equals {@code written} when rounded to the same precision. */
    private static boolean isExact(double parsed, BigDecimal written) {
      MathContext digits =
          new MathContext(written.stripTrailingZeros().precision(), RoundingMode.HALF_EVEN);
      return Double.isFinite(parsed)
          && new BigDecimal(parsed).round(digits).compareTo(written) == 0;
    }
  }
}
