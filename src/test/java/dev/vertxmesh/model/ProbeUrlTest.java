package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProbeUrlTest {

  @ParameterizedTest
  @CsvSource({
    "/up?full=1, , , /up?full=1",
    "//shop.example/up, , , //shop.example/up",
    "http://shop.example/up, shop.example, , /up",
    "https://[::1]:65535/, [::1]:65535, 65535, /"
  })
  void readsAPathOrAUrl(String text, String authority, Integer port, String path) {
    assertThat(ProbeUrl.parse(text))
        .contains(new ProbeUrl(Optional.ofNullable(authority), Optional.ofNullable(port), path));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "up",
        "/a b",
        "/up\r\nA:b",
        "http://a",
        "http://a:0/",
        "http://a:65536/",
        "http://u:p@a/",
        "ftp://a/"
      })
  void refusesAnInvalidPathOrUrl(String text) {
    assertThat(ProbeUrl.parse(text)).isEmpty();
  }
}
