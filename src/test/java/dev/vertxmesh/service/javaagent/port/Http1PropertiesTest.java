package dev.vertxmesh.service.javaagent.port;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.vertxmesh.service.javaagent.port.Http1Parser.Event;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;

/**
 * What holds for {@link Http1Parser} and {@link LastResponse} on any bytes, split anywhere. Bytes
 * are written as ISO-8859-1 text. A fuzzer can call the two {@code check} methods.
 */
@Tag("slow")
class Http1PropertiesTest {

  private static final int SEEDS = 2000;
  private static final IntSupplier WHOLE = always(Integer.MAX_VALUE);
  private static final IntSupplier BYTEWISE = always(1);
  private static final String OK = "HTTP/1.1 200 OK";

  @Test
  void onlyTheConnectionHeaderOfAHeadChanges() {
    forEachSeed(random -> checkResponse(anyBytes(random), sizes(random), sizes(random)));
  }

  @Test
  void alwaysRewritesAWellFormedHeadInASingleWrite() {
    forEachSeed(
        random ->
            assertThat(checkResponse(message(OK, random), WHOLE, sizes(random)))
                .contains("\nConnection: close"));
  }

  @Test
  void parsingDoesNotDependOnHowTheBytesAreSplit() {
    forEachSeed(random -> checkParser(anyBytes(random), sizes(random)));
  }

  @Test
  void theParserFindsTheEndOfEachWellFormedMessage() {
    forEachSeed(
        random -> {
          boolean requests = random.nextBoolean();
          String first = message(requests ? "PUT /a HTTP/1.1" : OK, random);
          String both = first + message(requests ? "POST /b HTTP/1.0" : "HTTP/1.0 503", random);
          assertThat(parse(requests, both, sizes(random)))
              .filteredOn(found -> found.event() != Event.HEAD)
              .extracting(Found::position)
              .containsExactly(first.length(), both.length());
        });
  }

  @Test
  void rewritesASplitHeadUnlessItsKeepAliveHeaderWasSent() throws IOException {
    String response = OK + "\nA: b\nKeep-Alive: 5\nConnection: Keep-Alive,\n a\n\n";

    assertThat(checkResponse(OK + "\nA: b\n\n", BYTEWISE, WHOLE))
        .isEqualTo(OK + "\nA: b\nConnection: close\n\n");
    assertThat(checkResponse(response, WHOLE, WHOLE))
        .isEqualTo(OK + "\nA: b\nConnection: close, a\n\n");
    assertThat(checkResponse(response, BYTEWISE, WHOLE)).isEqualTo(response);
  }

  @Test
  void rewritesAResponseHeadUpToTheSizeLimit() throws IOException {
    String head = OK + "\nA: b" + "\n c".repeat(20_000);
    String longest = head + "c".repeat(LastResponse.MAX_HEAD_BYTES - head.length() - 2);

    assertThat(checkResponse(longest + "\n\n", WHOLE, WHOLE)).endsWith("close\n\n");
    assertThat(checkResponse(longest + "c\n\n", WHOLE, WHOLE)).endsWith("c\n\n");
  }

  // The properties

  /** Writes {@code input} in pieces to a socket with limited room, and returns what arrives. */
  static String checkResponse(String input, IntSupplier pieces, IntSupplier room)
      throws IOException {
    LastResponse last = new LastResponse();
    StringBuilder wire = new StringBuilder();
    boolean changed = false;
    for (int at = 0; at < input.length(); ) {
      String piece = input.substring(at, at + Math.min(pieces.getAsInt(), input.length() - at));
      FakeWrite write = new FakeWrite(piece, wire, room);
      changed = changed || last.takeOver(write);
      int written = (int) (last.isUnfinished() ? last.write(write) : write.sendFrom(0));
      last.onSent(piece.substring(0, written));
      at += written;
    }
    String output = wire.toString();
    if (!changed) {
      assertThat(output).isEqualTo(input);
      return output;
    }
    Message after = Message.of(output);
    assertThat(input).matches("(?s)HTTP/1\\.[01] [2-5].*");
    assertThat(after.rest()).isEqualTo(Message.of(input).rest());
    assertThat(after.connectionHeaders())
        .matches("Connection: close(, (?!(?i)keep-alive[,\\s])[^,\\s]++)*+\r?\n");
    // The connection is closed by the parser's count, so both must see the same head.
    assertThat(parse(false, input, WHOLE).get(0))
        .matches(
            first ->
                first.event() == Event.NOT_HTTP
                    || first.position() == Message.of(input).headLength());
    return output;
  }

  static void checkParser(String input, IntSupplier pieces) {
    assertThat(parse(true, input, pieces)).isEqualTo(parse(true, input, BYTEWISE));
    assertThat(parse(false, input, pieces)).isEqualTo(parse(false, input, BYTEWISE));
  }

  private record FakeWrite(String piece, StringBuilder wire, IntSupplier room)
      implements LastResponse.Write {
    @Override
    public long size() {
      return piece.length();
    }

    @Override
    public String text(int limit) {
      return piece.substring(0, Math.min(limit, piece.length()));
    }

    @Override
    public void send(ByteBuffer other) {
      byte[] taken = new byte[Math.min(other.remaining(), room.getAsInt())];
      other.get(taken);
      wire.append(new String(taken, ISO_8859_1));
    }

    @Override
    public long sendFrom(long offset) {
      int end = (int) Math.min(piece.length(), offset + room.getAsInt());
      wire.append(piece, (int) offset, end);
      return end - offset;
    }
  }

  /** The headers of the first head that concern the connection, and all other bytes. */
  private record Message(String connectionHeaders, String rest, int headLength) {
    static Message of(String text) {
      StringBuilder connection = new StringBuilder();
      StringBuilder rest = new StringBuilder();
      StringBuilder current = rest;
      int at = 0;
      for (String line = ""; !line.equals("\n") && !line.equals("\r\n"); at += line.length()) {
        line = text.substring(at, text.indexOf('\n', at) + 1);
        if (line.charAt(0) != ' ' && line.charAt(0) != '\t') {
          current = line.matches("(?is)(connection|keep-alive):.*") ? connection : rest;
        }
        current.append(line);
      }
      return new Message(connection.toString(), rest + text.substring(at), at);
    }
  }

  private record Found(Event event, int position, String method, String target, int status) {}

  /** Feeds the parser as a {@link Conversation} does: by bodies, words and bytes. */
  private static List<Found> parse(boolean requests, String input, IntSupplier pieces) {
    Http1Parser parser = new Http1Parser(requests);
    ByteBuffer bytes = ISO_8859_1.encode(input).order(ByteOrder.LITTLE_ENDIAN);
    List<Found> found = new ArrayList<>();
    Event event = Event.NONE;
    for (int at = 0; at < input.length() && event != Event.NOT_HTTP; ) {
      int piece = Math.min(Math.max(1, pieces.getAsInt()), input.length() - at);
      int body = (int) Math.min(parser.skippable(), piece);
      at += body == 0 && piece > Long.BYTES ? parser.takeWord(bytes.getLong(at)) : 0;
      event = body > 0 ? parser.skip(body) : parser.next(bytes.get(at));
      at += Math.max(body, 1);
      if (event != Event.NONE) {
        found.add(new Found(event, at, parser.method, parser.target, parser.status));
      }
      if (event == Event.HEAD) {
        parser.beginBody(true);
      }
    }
    return found;
  }

  // The inputs

  private static void forEachSeed(ThrowingConsumer<Random> property) {
    for (long seed : new Random(1).longs(SEEDS).toArray()) {
      assertThatCode(() -> property.accept(new Random(seed)))
          .as("seed %s", seed)
          .doesNotThrowAnyException();
    }
  }

  private static IntSupplier always(int size) {
    return () -> size;
  }

  private static IntSupplier sizes(Random random) {
    int bound = 4 << random.nextInt(13);
    return () -> random.nextInt(bound);
  }

  /** Two messages with up to five places damaged, or plain noise. */
  private static String anyBytes(Random random) {
    String start = oneOf(random, OK, OK, OK, "HTTP/1.1 100 Continue", "GET / HTTP/1.1");
    StringBuilder text = new StringBuilder(message(start, random) + message(start, random));
    for (int damage = random.nextInt(6); damage > 0; damage--) {
      int at = random.nextInt(Math.min(text.length(), 200));
      text.replace(
          at,
          at + random.nextInt(3),
          oneOf(random, "", "\r", "\n", "\t", " ", ":", noise(random, 3)));
    }
    return random.nextInt(10) == 0 ? noise(random, 300) : text.toString();
  }

  private static String message(String startLine, Random random) {
    List<String> lines = new ArrayList<>(List.of(startLine));
    for (int headers = random.nextInt(5); headers > 0; headers--) {
      lines.add(
          oneOf(
              random,
              "Connection: keep-alive",
              "CONNECTION:Upgrade,\r\n\tKeep-Alive",
              "keep-alive: timeout=5",
              "Proxy-Connection: keep-alive",
              "Folded: a\r\n Connection: b",
              "Empty:",
              "Set-Cookie: " + "é\205".repeat(random.nextInt(2000))));
    }
    String body = oneOf(random, "\n\n", OK + "\r\nConnection: a\r\n\r\n") + noise(random, 100);
    boolean chunked = random.nextBoolean();
    lines.add(
        1 + random.nextInt(lines.size()),
        chunked ? "Transfer-Encoding: chunked" : "Content-Length: " + body.length());
    lines.add("");
    StringBuilder head = new StringBuilder();
    lines.forEach(line -> head.append(line).append(oneOf(random, "\r\n", "\r\n", "\n")));
    return head + (chunked ? "%x\r\n%s\r\n0\r\nA: b\r\n\r\n".formatted(body.length(), body) : body);
  }

  private static String noise(Random random, int bound) {
    byte[] bytes = new byte[random.nextInt(bound)];
    random.nextBytes(bytes);
    return new String(bytes, ISO_8859_1);
  }

  private static String oneOf(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
