package dev.vertxmesh.host.notification;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpsProxyTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          https://chat.example | http://proxy:3128/   | ''            | proxy:3128
          https://chat.example | proxy                | hat.example   | proxy:80
          https://chat.example | proxy:3128           | one, .EXAMPLE | direct
          https://chat.example | proxy:3128           | chat.example  | direct
          https://chat.example | proxy:3128           | *             | direct
          https://127.0.0.1    | proxy:3128           | ''            | direct
          http://chat.example  | proxy:3128           | ''            | direct
          https://chat.example | ''                   | ''            | direct
          https://chat.example | http://me:pw@proxy:1 | chat.example  | direct
          """)
  void choosesAProxyOrADirectConnectionFromTheEnvironment(
      URI url, String proxy, String exempt, String route) {
    assertThat(
            HttpsProxy.of(url, Map.of("HTTPS_PROXY", proxy, "no_proxy", exempt))
                .map(address -> address.getHostString() + ":" + address.getPort())
                .orElse("direct"))
        .isEqualTo(route);
  }

  @ParameterizedTest
  @ValueSource(strings = {"proxy:99999", "http://me:pw@proxy:1"})
  void proxyThatCannotBeUsedIsRefused(String proxy) {
    assertThatThrownBy(
            () -> HttpsProxy.of(URI.create("https://chat.example"), Map.of("HTTPS_PROXY", proxy)))
        .hasMessageContainingAll("HTTPS_PROXY", "NO_PROXY")
        .hasMessageNotContaining(proxy);
  }
}
