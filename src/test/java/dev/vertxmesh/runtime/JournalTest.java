package dev.vertxmesh.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JournalTest {

  @Test
  void namesWithoutARouterAreLimitedAndForgotten() {
    Journal journal = new Journal();
    IntStream.range(0, 10_000).forEach(number -> journal.onRouterNotFound("web-" + number));
    journal.forget("web-9000");

    assertThat(journal.history("").withoutRouter().orElseThrow())
        .hasSize(1_999)
        .contains("web-8000", "web-9999")
        .doesNotContain("web-7999", "web-9000");
  }
}
