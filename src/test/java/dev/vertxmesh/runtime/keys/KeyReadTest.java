package dev.vertxmesh.runtime.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.management.ManagementFactory;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Large values of keys. */
class KeyReadTest {

  private static final int LIMIT = 4_000_000;

  /** A bean, which a value holds as its JSON. */
  public record Note(String text) {}

  private static KeyRead read(JsonObject value) {
    return KeyRead.NONE.next(1, Map.of("pump", value));
  }

  private static long bytesAllocatedBy(Runnable task) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    task.run();
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  @Test
  void valueIsSearchedForSecretsOnlyOnce() {
    JsonObject value = JsonObject.of("password", "hunter-2000");
    IntStream.range(0, 10_000).forEach(n -> value.put("field" + n, "the setting number " + n));
    KeyEntry entry = read(value).entries().get("pump");
    String text = "refused: hunter-2000, and a long explanation. ".repeat(4);
    Runnable refusal =
        () -> assertThat(entry.secrets().mask(text)).contains("masked").doesNotContain("hunter");
    refusal.run();

    assertThat(bytesAllocatedBy(refusal)).isLessThan(100_000);
  }

  @Test
  void changedValueHasItsOwnSecrets() {
    KeyRead first = read(JsonObject.of("password", "hunter-2000"));
    first.entries().get("pump").secrets();

    KeyRead second = first.next(2, Map.of("pump", JsonObject.of("password", "hunter-3000")));

    assertThat(second.entries().get("pump").secrets().mask("hunter-3000")).doesNotContain("hunter");
  }

  @Test
  void valueBelowTheLimitArrivesWhole() {
    JsonObject value = JsonObject.of("text", "x".repeat(LIMIT - 100));

    assertThat(read(value).entries().get("pump").config()).isEqualTo(value);
  }

  @Test
  void valueAboveTheLimitIsRefusedWhateverItHolds() {
    String half = "x".repeat(LIMIT / 2);
    List<?> billions = Collections.nCopies(100_000, Collections.nCopies(100_000, null));
    KeyRead small = read(JsonObject.of("text", "x"));
    for (Object part :
        List.of(
            half + half,
            JsonArray.of(half, Map.of(half, 1)),
            new byte[LIMIT],
            Buffer.buffer(new byte[LIMIT]),
            new Note(half + half),
            billions)) {
      JsonObject value = JsonObject.of("text", part);
      for (KeyRead before : List.of(KeyRead.NONE, small)) {
        assertThatThrownBy(() -> before.next(2, Map.of("pump", value)))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContainingAll("key 'pump'", "4 MB", "start()");
      }
    }
  }

  @Test
  void valueThatContainsItselfIsRefused() {
    JsonObject value = new JsonObject();
    value.put("self", value);

    assertThatThrownBy(() -> read(value)).hasMessageContaining("100 levels");
  }
}
