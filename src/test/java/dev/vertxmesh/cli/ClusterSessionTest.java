package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.cli.ClusterSession.Server;
import dev.vertxmesh.runtime.security.KeyFile;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("a token is sent only to the named server")
final class ClusterSessionTest {
  private static final String TOKEN = "a-long-random-text";

  @TempDir Path folder;
  private FakeApi api;

  @BeforeEach
  void start() throws IOException {
    api = new FakeApi();
  }

  @AfterEach
  void stop() {
    api.close();
  }

  @ParameterizedTest
  @CsvSource({
    "http://node_alpha:7080,false,node_alpha,7080",
    "http://node_alpha,false,node_alpha,80",
    "HTTPS://ops.example/,true,ops.example,443",
    "https://[::1]:7443,true,[::1],7443",
    "http://-edge-.example:81,false,-edge-.example,81",
  })
  @DisplayName("accepts any server name, even one that is not a strictly valid host name")
  void server(String url, boolean tls, String host, int port) {
    assertThat(Server.parse(url)).isEqualTo(new Server(tls, host, port));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "http://",
        "http://:7080",
        "alpha:7080",
        "http://a b",
        "http://a:b",
        "ftp://a"
      })
  void invalidApiUrlsAreRefused(String url) {
    assertThatThrownBy(() -> Server.parse(url)).hasMessageContaining("is not an API URL");
  }

  @Test
  void tokenIsNotSentToARemoteHostWithoutTls() throws IOException {
    InetAddress other = InetAddress.getByAddress(new byte[] {(byte) 192, 0, 2, 1});
    assertThatThrownBy(() -> ClusterSession.requireLocal(other))
        .hasMessageContaining("not sent to 192.0.2.1 without TLS");
    assertThat(ClusterSession.requireLocal(InetAddress.getLoopbackAddress()).isLoopbackAddress())
        .isTrue();
  }

  @Test
  void tokenPassedAsAFileNameIsNotPrinted() {
    assertThat(api.run("--debug", "hosts", "--token-file", TOKEN)).isEqualTo(2);
    assertThat(api.stderr()).contains("no such file").doesNotContain(TOKEN);
  }

  @Test
  @DisplayName("keys --api neither overwrites existing keys nor prints the token")
  void keysForTheApiAreMadeOnceAndTheTokenIsNotShown() throws IOException {
    assertThat(api.runAlone("keys", "--api=prod.example,10.0.0.1", folder.toString()))
        .as(api::stderr)
        .isZero();
    String token = Files.readString(folder.resolve("api.token"));
    assertThat(api.stdout() + api.stderr())
        .contains("mesh.admin.token-file = ", "api: https://prod.example:7080")
        .doesNotContain(token.strip());
    assertThat(Files.readString(folder.resolve("api.pem")))
        .contains("BEGIN CERTIFICATE")
        .doesNotContain("PRIVATE");
    KeyFile.requirePrivate(folder.resolve("api.token"));
    assertThat(api.runAlone("keys", "--api=prod.example", folder.toString()))
        .isEqualTo(ExitCode.CONFLICT.number());
    assertThat(folder.resolve("api.token")).hasContent(token);
  }

  @Test
  void aPasswordInUrlIsNotShown() {
    assertThatThrownBy(() -> Server.parse("http://ada:secret@alpha:7080"))
        .message()
        .doesNotContain("secret");
  }

  @ParameterizedTest
  @CsvSource({"UTF-8,''", "UTF-8,\ufeff", "UTF-16LE,\ufeff", "UTF-16LE,''", "UTF-16BE,\ufeff"})
  @DisplayName("a file with a token is read however it was saved")
  void tokenFile(String charset, String mark) throws IOException {
    byte[] saved = (mark + TOKEN + "\r\n").getBytes(Charset.forName(charset));
    Path file = Files.write(folder.resolve("token"), saved);
    assertThat(api.run("hosts", "--token-file", file.toString())).isZero();
    assertThat(api.authorizations).containsOnly("Bearer " + TOKEN);
  }

  @ParameterizedTest
  @CsvSource({
    "'# of beta\n%s\n',has 2 lines",
    "'%s\r\n# of beta',has 2 lines",
    "'\n \n',is empty",
    "%sü,it is not UTF-8"
  })
  @DisplayName(
      "a file that does not contain exactly one token is refused, and nothing is sent or shown")
  void noToken(String text, String problem) throws IOException {
    byte[] saved = text.formatted(TOKEN).getBytes(StandardCharsets.ISO_8859_1);
    Path file = Files.write(folder.resolve("token"), saved);
    assertThat(api.run("hosts", "--token-file", file.toString())).isEqualTo(2);
    assertThat(api.stderr()).contains("--token-file", problem).doesNotContain(TOKEN);
    assertThat(api.authorizations).isEmpty();
  }
}
