package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class UserJsonTest {
  private static final MathContext LONG = new MathContext(17, RoundingMode.HALF_EVEN);

  private static Object decode(String text) {
    return UserJson.decode(text.getBytes(StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0.1",
        "-0.0",
        "1.50",
        "1e3",
        "0.10000000000000001",
        "0.10000000000000000555",
        "4.9E-324",
        "1.7976931348623157e308",
        "123456789012345678901234567890",
        "9999999999999.99",
        "0e999"
      })
  @DisplayName("numbers that programs write are read")
  void numbers(String number) {
    assertThat(decode("{\"price\": [" + number + "]}")).isInstanceOf(JsonObject.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "98765432109876543.21",
        "99999999999999.99",
        "3.14159265358979323846",
        "1e309",
        "-7e1000",
        "1e-400",
        "1e999999999"
      })
  @DisplayName("a number that would lose precision is refused and named")
  void unfitNumbers(String number) {
    assertThatThrownBy(() -> decode("{\"price\": " + number + "}"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(number + " cannot be delivered as it is");
  }

  @Test
  @DisplayName("every double is read as it was written, shortest or with 17 digits")
  void doubles() {
    Random random = new Random(7);
    for (int round = 0; round < 10_000; round++) {
      double number = Double.longBitsToDouble(random.nextLong());
      if (Double.isFinite(number)) {
        assertThat(decode(String.valueOf(number))).isEqualTo(number);
        Object longest = decode(new BigDecimal(number).round(LONG).toString());
        assertThat(((Number) longest).doubleValue()).isEqualTo(number);
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"a": {"b": 1, "b": 1}} | Duplicate field 'b' (line 1, column
          {"a": 1} 2              | trailing
          {oops                   | line 1, column
          {                       | Object (start marker at line: 1, column: 1) (line 1,
          """)
  @DisplayName("malformed JSON and duplicate fields are reported with their location")
  void malformed(String text, String words) {
    assertThatThrownBy(() -> decode(text))
        .isInstanceOf(DecodeException.class)
        .hasMessageContaining(words);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  @DisplayName("a byte order mark is ignored")
  void byteOrderMark(String charset) {
    byte[] text = "\uFEFF{\"name\": \"Zoë\"}".getBytes(Charset.forName(charset));
    assertThat(UserJson.decode(text)).isEqualTo(new JsonObject().put("name", "Zoë"));
  }
}
