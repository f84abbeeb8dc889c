package dev.vertxmesh.service.javaagent.port;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.service.javaagent.port.Http1Parser.Event;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class Http1ParserTest {

  /** What the parser finds in a text that has a bar for each line break. */
  private static List<String> parse(boolean requests, String text) {
    Http1Parser parser = new Http1Parser(requests);
    List<String> found = new ArrayList<>();
    for (byte next : text.replace("|", "\r\n").getBytes(StandardCharsets.UTF_8)) {
      Event event = parser.skippable() > 0 ? parser.skip(1) : parser.next(next);
      if (event == Event.HEAD) {
        found.add(requests ? parser.method + " " + parser.target : "" + parser.status);
        parser.beginBody(true);
      } else if (event == Event.NOT_HTTP) {
        return List.of(event.name());
      } else if (event == Event.END) {
        found.add(event.name());
      }
    }
    return found;
  }

  @Test
  void doesNotMistakeABodyForARequest() {
    assertThat(
            parse(
                true,
                "POST /a HTTP/1.1|CONTENT-LENGTH:\t19||GET /x HTTP/1.1||"
                    + "PUT /b HTTP/1.1|Transfer-Encoding: gzip, Chunked ||13;a=b|GET /y HTTP/1.1|||0|A: b||"
                    + "|GET /c HTTP/1.0||"))
        .containsExactly("POST /a", "END", "PUT /b", "END", "GET /c");
  }

  @Test
  void keepsTheBeginningOfLongLines() {
    for (int length = 230; length < 270; length++) {
      String filler = "x".repeat(length);
      assertThat(parse(true, "GET /a?" + filler + " HTTP/1.1|Cookie: " + filler + "||"))
          .singleElement()
          .asString()
          .startsWith("GET /a?x");
    }
  }

  @Test
  void aResponseWithoutALengthLastsUntilTheClose() {
    assertThat(parse(false, "HTTP/1.1 503|content-length: 0||HTTP/1.0 200 OK||HTTP/1.1 500 -||"))
        .containsExactly("503", "200");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PRI * HTTP/2.0|",
        "\026\003",
        "GET key|",
        "POST / HTTP/1.1|Content-Length: -1|",
        "POST / HTTP/1.1|Transfer-Encoding: chunked||ffffffffffffffff|"
      })
  void givesUpOnOtherProtocols(String text) {
    assertThat(parse(true, text)).containsExactly("NOT_HTTP");
  }

  @Test
  void aFoldedLineIsNeitherAHeaderNorTheEndOfTheHead() {
    assertThat(parse(true, "GET /a HTTP/1.1|A: b|\tContent-Length: 5|\t|C: d||GET /b HTTP/1.1||"))
        .containsExactly("GET /a", "GET /b");
  }

  @Test
  void stopsParsingAtATruncatedContentLength() {
    assertThat(parse(false, "HTTP/1.1 200|Content-Length:" + " ".repeat(48) + "12||"))
        .containsExactly("NOT_HTTP");
  }

  @Test
  void wordScanStopsAtTheFirstControlCharacter() {
    Http1Parser parser = new Http1Parser(true);
    for (int at = 0; at < Long.BYTES; at++) {
      for (int value = 0; value < 256; value++) {
        ByteBuffer word = StandardCharsets.ISO_8859_1.encode("a é ~ ÿ ").put(at, (byte) value);
        assertThat(parser.takeWord(word.order(ByteOrder.LITTLE_ENDIAN).getLong()))
            .isEqualTo(value < ' ' ? at : Long.BYTES);
      }
    }
  }
}
