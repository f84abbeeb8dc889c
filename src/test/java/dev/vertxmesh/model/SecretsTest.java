package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause.DetectedBy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretsTest {

  private static Secrets of(String name, String value) {
    return new Secrets.Builder("order-service-procs").value(name, value).build();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DB_URL      | jdbc:x://db?password=abc12345       | no driver for jdbc:x://db?password=abc12345 | no driver for #
          DB_URL      | jdbc:x://db?user=ann&password=tiger | ann/tiger is refused    | ann/# is refused
          DB_URL      | postgres://ann:p%40ss@db/shop       | wrong: p@ss, p%40ss     | wrong: #, #
          DB_URL      | jdbc:oracle:thin:ann/tiger@db       | tiger has expired       | # has expired
          DB          | Server=db;Pwd=tiger;Timeout=30      | tiger after 30 s        | # after 30 s
          ACCOUNT     | {"user": "ann", "apiKey": "a b c"}  | ann: a b c              | ann: #
          HOOK        | https://chat/T0ps3cr3tT0ken         | POST /T0ps3cr3tT0ken    | POST /#
          OPTIONS     | -Xss1m -Ddb.password=tiger          | got tiger               | got #
          DB_PASSWORD | postgres                            | org.postgresql postgres | org.postgresql #
          DB_PASSWORD | order                               | order-service-procs: order | order-service-procs: #
          PIN         | 4711                                | 4711 of 147110          | # of 147110
          API_TOKEN   | abc12345                            | Bearerabc12345          | Bearer#
          LOGIN       | hunter2                             | not hunter2             | not #
          """)
  void masksValuesAndTheirCredentials(String name, String value, String text, String masked) {
    assertThat(of(name, value).mask(text)).isEqualTo(masked.replace("#", "(masked:" + name + ")"));
  }

  @ParameterizedTest
  @CsvSource({
    "WORKERS, 1",
    "DEBUG, true",
    "PROFILE, prod",
    "PROFILE, production",
    "PORT, 8080",
    "DB_HOST, localhost",
    "BIND, 127.0.0.1",
    "APPLICATION, order-service",
    "USE_TOKEN, true",
    "TOKEN_TTL, 3600",
    "DB_PASSWORD, 1",
    "DB_PASSWORD, ''"
  })
  void leavesOrdinaryTextAlone(String name, String value) {
    String text = "exit code 1 of order-service: " + value + " is no product";
    assertThat(of(name, value).mask(text)).isEqualTo(text);
  }

  @Test
  void masksEachLineOfAValue() {
    assertThat(of("PEM", "first line\nsecond line").mask("at second line"))
        .isEqualTo("at (masked:PEM)");
  }

  @Test
  void masksTheRemainderOfATruncatedSecret() {
    String start = "x".repeat(190) + " ";
    assertThat(of("TOKEN", "abcdefgh12345678").mask(start + "abcdefgh1"))
        .isEqualTo(start + "(masked:TOKEN)");
  }

  @Test
  void aRouteKeepsAConfiguredBasePathButNoCredential() {
    Secrets secrets =
        new Secrets.Builder("").value("BASE", "/api/shop").value("BOT_TOKEN", "abc12345").build();
    assertThat(secrets.maskCredentials("POST /api/shop/abc12345"))
        .isEqualTo("POST /api/shop/(masked:BOT_TOKEN)");
  }

  @Test
  void masksTheMessagesAndTheOutputOfACause() {
    Exception thrown = new IllegalStateException("abc12345", new Exception("abc12345"));
    Cause cause = Cause.thrown(DetectedBy.START, thrown).printed(List.of("abc12345"));
    assertThat(cause.masked(of("TOKEN", "abc12345")).toString())
        .contains("(masked:TOKEN)")
        .doesNotContain("abc12345");
  }
}
