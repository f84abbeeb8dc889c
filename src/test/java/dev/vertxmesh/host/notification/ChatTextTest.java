package dev.vertxmesh.host.notification;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChatTextTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<!channel> <@U024BE7LH> <users/all> &lt;",
        "@everyone @here",
        "`*bold*` _italic_ ~~gone~~ ||hidden||",
        "[text](https://example.invalid) <https://example.invalid|text>",
        "first\r\n# heading\u2028> quote\u202e",
        "ends with \\",
        ""
      })
  void nothingBecomesAMentionOrMarkup(String text) {
    assertThat(ChatText.quote(text))
        .matches("`[^`@<>&*_~|\\[\\]\\\\\\p{Cc}\\p{Cf}\\p{Zl}]+`")
        .doesNotContain("://");
  }

  @Test
  void ordinaryTextStaysAsItIs() {
    String text = "GET /items/:id: no order_id at Cart.total(Cart.java:88), 100 % ä $1";
    assertThat(ChatText.quote(text)).isEqualTo("`" + text + "`");
  }

  @Test
  void longTextIsCutBetweenCharacters() {
    assertThat(ChatText.quote("a" + "😀".repeat(1000))).isEqualTo("`a" + "😀".repeat(299) + "…`");
    assertThat(ChatText.details("line\n\n".repeat(1000))).isEqualTo("\n`line`".repeat(10));
  }
}
