package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

final class LogTextTest {

  @Test
  @DisplayName("line breaks, cursor controls and bidirectional overrides are escaped")
  void escapes() {
    assertThat(LogText.escape("a\nb\r\tc")).isEqualTo("a\\nb\\r\\tc");
    assertThat(LogText.escape("\u001b[31m")).isEqualTo("\\u001b[31m");
    assertThat(LogText.escape("\u2028\u2029\u0085")).isEqualTo("\\u2028\\u2029\\u0085");
    assertThat(LogText.escape("\u202egnp\u2066\ufeff")).isEqualTo("\\u202egnp\\u2066\\ufeff");
    String plain = "größer → 7 \ud83d\ude00";
    assertThat(LogText.escape(plain)).isSameAs(plain);
  }

  @Test
  @DisplayName("truncated text states how many characters were omitted")
  void cuts() {
    assertThat(LogText.truncate("abcdef", 6)).isEqualTo("abcdef");
    assertThat(LogText.truncate("abcdef", 2)).isEqualTo("ab ... and 4 characters more");
  }
}
