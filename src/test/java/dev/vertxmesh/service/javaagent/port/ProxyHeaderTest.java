package dev.vertxmesh.service.javaagent.port;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProxyHeaderTest {

  private static final String IPV6 = "00000000000000000000000000000001";

  private final ProxyHeader header = new ProxyHeader();

  @ParameterizedTest
  @CsvSource({
    "PROXY TCP4 127.0.0.2 127.0.0.1 40000 80, /127.0.0.2:40000",
    "PROXY TCP6 ::1 ::1 7 80, /[0:0:0:0:0:0:0:1]:7",
    "PROXY UNKNOWN, none",
    "PROXY TCP4 127.0.0.256 127.0.0.1 7 80, none",
    "PROXY TCP4 127.0.0.2 127.0.0.1 99999 80, none"
  })
  void readsVersion1(String line, String client) {
    assertThat(clientOf((line + "\r\n").getBytes(ISO_8859_1))).isEqualTo(client);
  }

  @ParameterizedTest
  @CsvSource({
    "2111, 7f0000027f0000019c400050, 0, /127.0.0.2:40000",
    "2121, " + IPV6 + IPV6 + "00070050, 300, /[0:0:0:0:0:0:0:1]:7",
    "2011, 7f0000027f0000019c400050, 0, none",
    "2000, '', 0, none",
    "2111, 7f, 0, none"
  })
  void readsVersion2(String commandAndFamily, String addresses, int extensions, String client) {
    String rest = addresses + "0a".repeat(extensions);
    String all =
        "0d0a0d0a000d0a515549540a%s%04x%s".formatted(commandAndFamily, rest.length() / 2, rest);
    assertThat(clientOf(HexFormat.of().parseHex(all))).isEqualTo(client);
  }

  @ParameterizedTest
  @CsvSource({"GET /, 0", "PUT /, 1", "PROPFIND /, 3", "PROXY x, 107"})
  void returnsBytesThatAreNotAProxyHeader(String start, int taken) {
    String text = start + "x".repeat(200);
    int at = 0;
    while (header.take((byte) text.charAt(at))) {
      at++;
    }
    assertThat(header.taken()).asString(ISO_8859_1).isEqualTo(text.substring(0, taken));
  }

  private String clientOf(byte[] bytes) {
    for (byte next : bytes) {
      assertThat(header.isComplete()).isFalse();
      assertThat(header.take(next)).isTrue();
    }
    assertThat(header.isComplete()).isTrue();
    return header.client().map(Object::toString).orElse("none");
  }
}
