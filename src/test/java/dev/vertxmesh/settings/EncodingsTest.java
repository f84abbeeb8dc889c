package dev.vertxmesh.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EncodingsTest {

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void textIsReadWithAndWithoutAByteOrderMark(String name) {
    Charset charset = Charset.forName(name);
    for (String text : List.of("1", "a\n", "# Z\u00fcrich \u5317 \ud83d\ude00 \ufffd\r\n")) {
      assertThat(UserText.decode(text.getBytes(charset))).isEqualTo(text);
      assertThat(UserText.decode(("\ufeff" + text).getBytes(charset))).isEqualTo(text);
    }
    assertThat(UserText.decode(new byte[0])).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"5afc72696368", "fffe610062", "0000fffe", "61c3"})
  void otherBytesAreRefused(String hex) {
    assertThatThrownBy(() -> UserText.decode(HexFormat.of().parseHex(hex)))
        .hasMessage("it is not UTF-8 text; save it as UTF-8");
  }
}
