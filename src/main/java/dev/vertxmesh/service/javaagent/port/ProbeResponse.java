package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.service.javaagent.port.Http1Parser.Event;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server's response to a {@link Prober}. The parts that were not read are empty. */
public record ProbeResponse(int status, String contentType) {

  private static final String STATUS_LINE = "HTTP/1.1 200";
  private static final Pattern CONTENT_TYPE = Pattern.compile("(?im)^content-type: *(.*)");
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final int PIECE_BYTES = 16 * 1024;
  private static final int CLOSE_TIMEOUT_MS = 1000;

  /** Reads only the status. */
  public static ProbeResponse readStatus(Socket socket) throws IOException {
    byte[] start = socket.getInputStream().readNBytes(STATUS_LINE.length());
    String line = new String(start, StandardCharsets.ISO_8859_1);
    if (!line.matches("HTTP/1\\.[01] [1-5]\\d\\d")) {
      throw new ProtocolException("no HTTP response");
    }
    skipRest(socket);
    return new ProbeResponse(Integer.parseInt(line.substring(line.indexOf(' ') + 1)), "");
  }

  /** Reads a whole response within the socket's timeout, and holds only a piece of it at a time. */
  public static ProbeResponse read(Socket socket, int maxBytes, OutputStream body)
      throws IOException {
    long deadline = System.nanoTime() + Duration.ofMillis(socket.getSoTimeout()).toNanos();
    InputStream input = new BufferedInputStream(socket.getInputStream());
    Http1Parser parser = new Http1Parser(false);
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    byte[] piece = new byte[PIECE_BYTES];
    long bodyBytes = 0;
    boolean endsWithConnection = false;
    for (Event event = Event.NONE; event != Event.END; ) {
      int inBody = (int) Math.min(parser.skippable(), piece.length);
      int read = inBody > 0 ? input.read(piece, 0, inBody) : input.read();
      if (read < 0) {
        event = endsWithConnection ? Event.END : Event.NOT_HTTP;
      } else if (inBody > 0) {
        body.write(piece, 0, read);
        bodyBytes += read;
        event = parser.skip(read);
      } else {
        if (!parser.isInBody() && head.size() < BUFFER_BYTES) {
          head.write(read);
        }
        event = parser.next((byte) read);
      }
      if (event == Event.HEAD) {
        event = parser.beginBody(true) ? Event.NONE : Event.END;
        endsWithConnection = parser.skippable() == Long.MAX_VALUE;
      } else if (event == Event.NOT_HTTP) {
        throw new ProtocolException("no complete HTTP response");
      } else if (bodyBytes > maxBytes) {
        throw new ProtocolException("the response has more than " + maxBytes + " bytes");
      } else if (System.nanoTime() - deadline > 0) {
        throw new SocketTimeoutException();
      }
    }
    skipRest(socket);
    Matcher type = CONTENT_TYPE.matcher(head.toString(StandardCharsets.ISO_8859_1));
    return new ProbeResponse(parser.status, type.find() ? type.group(1) : "");
  }

  /**
   * Discards the rest of the response. Closing with unread bytes would reset the connection, which
   * servers log as an error.
   */
  private static void skipRest(Socket socket) {
    try {
      socket.setSoTimeout(CLOSE_TIMEOUT_MS);
      socket.getInputStream().readNBytes(BUFFER_BYTES);
    } catch (IOException unfinished) {
      // The needed part of the response has already been read.
    }
  }
}
