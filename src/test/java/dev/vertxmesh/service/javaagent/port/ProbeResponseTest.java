package dev.vertxmesh.service.javaagent.port;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProbeResponseTest {

  private static final int LIMIT = 200;

  private final ByteArrayOutputStream body = new ByteArrayOutputStream();

  @ParameterizedTest
  @ValueSource(
      strings = {"Content-Length: 4||é 1", "Transfer-Encoding: chunked||2|é|2| 1|0||", "|é 1"})
  void readsABodyHoweverItIsFramed(String rest) throws IOException {
    assertThat(read(rest)).isEqualTo(new ProbeResponse(200, "text/plain"));
    assertThat(body.toString(StandardCharsets.UTF_8)).isEqualTo("é 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Content-Length: 6||a 12", "Transfer-Encoding: chunked||4|a 12|", "Da"})
  void refusesATruncatedResponse(String rest) {
    assertThatThrownBy(() -> read(rest)).hasMessage("no complete HTTP response");
  }

  @Test
  void refusesABodyBeyondTheLimit() throws IOException {
    read("|" + "x".repeat(LIMIT));
    assertThat(body.toByteArray()).hasSize(LIMIT);
    assertThatThrownBy(() -> read("|" + "x".repeat(LIMIT + 1)))
        .hasMessageContaining("more than 200 bytes");
  }

  /** A bar stands for a line break. */
  private ProbeResponse read(String rest) throws IOException {
    String response = ("HTTP/1.1 200 OK|Content-type: text/plain|" + rest).replace("|", "\r\n");
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort())) {
      try (Socket accepted = server.accept()) {
        accepted.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
      }
      client.setSoTimeout(60_000);
      return ProbeResponse.read(client, LIMIT, body);
    }
  }
}
