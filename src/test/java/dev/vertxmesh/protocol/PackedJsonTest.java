package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PackedJsonTest {

  @Test
  @DisplayName("plain values are packed, and arrive with the types that JSON text gives them")
  void plain() {
    Stream.of(
            null,
            true,
            false,
            -1,
            7L,
            Long.MIN_VALUE,
            1.0,
            -0.0,
            1e300,
            "",
            "Zürich\n\"€",
            List.of(),
            Map.of("a", List.of(1)),
            JsonObject.of("", JsonArray.of(1, "b")))
        .forEach(value -> assertThat(roundTrip(value).toString()).doesNotStartWith("{"));
  }

  @Test
  @DisplayName("other values, and deep nesting, travel as JSON text")
  void others() {
    Stream.of(
            0.1f,
            Double.NaN,
            new BigDecimal("1.10"),
            new byte[] {1},
            Instant.EPOCH,
            TimeUnit.DAYS,
            "😀".substring(1),
            Map.of(1, 2),
            new JsonArray("[".repeat(99) + "]".repeat(99)))
        .forEach(value -> assertThat(roundTrip(value).toString()).startsWith("{"));
  }

  private static Buffer roundTrip(Object value) {
    JsonObject sent = JsonObject.of("z", value, "a", JsonArray.of(value, 1));
    Buffer packed = PackedJson.pack(sent);
    assertThat(PackedJson.unpack(packed).getMap())
        .containsExactlyEntriesOf(new JsonObject(sent.toBuffer()).getMap());
    return packed;
  }
}
