package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class DeferredFieldsTest {

  private record Part(long lastValue, Optional<String> note) {}

  private record Empty(Optional<String> absent) {}

  private record Envelope(JsonObject state) {}

  private final AtomicInteger encodings = new AtomicInteger();
  private final JsonObject plain = JsonObject.of("format", 2, "last-value", 7, "note", "é\"");
  private final JsonObject deferred = Json.deferred(JsonObject.of("format", 2), this::parts);

  private List<?> parts() {
    encodings.incrementAndGet();
    return List.of(
        JsonObject.of("format", 2), new Empty(Optional.empty()), new Part(7, Optional.of("é\"")));
  }

  @Test
  @DisplayName(
      "the object is encoded lazily and once, and reading a known field does not encode it")
  void objectIsEncodedOnlyOnceAndNotToReadAKnownField() {
    assertThat(deferred.getInteger("format")).isEqualTo(2);
    assertThat(encodings).hasValue(0);

    assertThat(Json.toJson(new Envelope(deferred))).isEqualTo(JsonObject.of("state", plain));
    assertThat(Json.readLenient(Part.class, deferred).lastValue()).isEqualTo(7);
    assertThat(deferred).isEqualTo(plain);
    assertThat(encodings).hasValue(1);
  }

  @Test
  void changesAfterTheFirstEncodingAreSerialized() {
    Json.toBuffer(deferred);
    deferred.put("format", 3).remove("note");

    assertThat(deferred.getInteger("format")).isEqualTo(3);
    assertThat(Json.toJson(deferred)).isEqualTo(JsonObject.of("format", 3, "last-value", 7));
  }
}
