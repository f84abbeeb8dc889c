package dev.vertxmesh.javaagent.port;

import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Adds {@code Connection: close} to the final HTTP/1 response of a connection, by performing its
 * first write in place of the server. The server's buffers are not changed, and the result counts
 * only the server's own bytes. After a partial write, the socket is reported as full, so the server
 * repeats its write.
 */
final class LastResponse {

  /** The value that the JDK returns for a write when the send buffer is full. */
  private static final int UNAVAILABLE = -2;

  private static final int COPIED_BYTES = 2048;

  private static final Pattern FINAL_STATUS = Pattern.compile("HTTP/1\\.[01] [2-5][^\\r\\n]*\r\n");
  private static final Pattern KEEP_ALIVE =
      Pattern.compile("(?i)\r\n(connection|keep-alive):[^\\r\\n]*");

  private final ByteBuffer replacement;

  /** How many of the server's bytes are replaced, and not yet reported to it as written. */
  private long replaced;

  private LastResponse(int replaced, String text) {
    this.replaced = replaced;
    this.replacement =
        ByteBuffer.allocateDirect(text.length())
            .put(text.getBytes(StandardCharsets.ISO_8859_1))
            .flip();
  }

  /** Returns null unless the write begins with the status line of a final response. */
  static LastResponse of(Memory write) {
    String text = write.text(COPIED_BYTES);
    return FINAL_STATUS.matcher(text).lookingAt()
        ? new LastResponse(text.length(), closing(text))
        : null;
  }

  /**
   * Replaces the keep-alive headers with {@code Connection: close}. Only header lines that are
   * complete in {@code beginning} are changed.
   */
  static String closing(String beginning) {
    int head = beginning.indexOf("\r\n\r\n");
    int end = head < 0 ? beginning.lastIndexOf("\r\n") : head;
    return KEEP_ALIVE.matcher(beginning.substring(0, end)).replaceAll("")
        + "\r\nConnection: close"
        + beginning.substring(end);
  }

  /** Whether the response is partly written, so the server's next write must be intercepted too. */
  boolean isUnfinished() {
    return replacement.position() > 0 && replaced > 0;
  }

  /**
   * Returns how many bytes of {@code original} count as written, or {@link #UNAVAILABLE}.
   *
   * @throws IOException only if the socket fails, as it would in the server's own write
   */
  long write(FileDescriptor socket, Memory original) throws IOException {
    if (!sendReplacement(socket)) {
      return UNAVAILABLE;
    }
    // A server on a blocking channel may rely on one call to write everything.
    long written = replaced;
    long end = 0;
    for (int buffer = 0; buffer < original.buffers() && written >= end; buffer++) {
      long from = original.start(buffer) + written - end;
      end += original.size(buffer);
      if (written < end) {
        written += Math.max(0, Natives.write(socket, from, (int) (end - written)));
      }
    }
    replaced = Math.max(0, replaced - end);
    return Math.min(written, end);
  }

  private boolean sendReplacement(FileDescriptor socket) throws IOException {
    try {
      while (replacement.hasRemaining()) {
        int at = replacement.position();
        int sent =
            Natives.write(socket, Natives.address(replacement) + at, replacement.remaining());
        if (sent <= 0) {
          return false;
        }
        replacement.position(at + sent);
      }
      return true;
    } finally {
      Reference.reachabilityFence(replacement);
    }
  }
}
