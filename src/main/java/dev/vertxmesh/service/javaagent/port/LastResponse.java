package dev.vertxmesh.service.javaagent.port;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Gives the last HTTP/1 response of a connection the header {@code Connection: close}, in place of
 * its keep-alive headers. It takes over the server's write that completes the head. The server's
 * buffers are not changed, and the result counts only the server's own bytes.
 *
 * <p>A response is left as it is if its head is malformed or too long, or if an earlier write has
 * sent something that would have to change.
 */
final class LastResponse {

  /** A write that the server is about to make. */
  interface Write {

    long size();

    /** Returns up to {@code limit} leading bytes as ISO-8859-1 text. */
    String text(int limit);

    /** Sends as much of a direct buffer as the socket takes, and advances its position. */
    void send(ByteBuffer other) throws IOException;

    /** Sends the server's bytes from {@code offset} on, and returns how many the socket took. */
    long sendFrom(long offset) throws IOException;
  }

  static final int MAX_HEAD_BYTES = 64 * 1024;

  private static final String REST_OF_LINE = "[^\r\n]*+\r?\n";
  private static final Pattern END_OF_HEAD = Pattern.compile("\n(\r?\n)");
  private static final Pattern FINAL_STATUS =
      Pattern.compile("HTTP/1\\.[01] [2-5]\\d\\d(?=[ \r\n])" + REST_OF_LINE);

  /** A name, and a value with its folded lines. */
  private static final Pattern HEADER =
      Pattern.compile("([^\\s:]++):(" + REST_OF_LINE + "(?:[ \t]" + REST_OF_LINE + ")*+)");

  private static final Pattern OPTION = Pattern.compile("[^\\s,]+");

  /** The beginning of the head, which the server has written itself. */
  private final StringBuilder sent = new StringBuilder();

  private ByteBuffer replacement;

  /** How many of the server's bytes are replaced, and not yet reported to it as written. */
  private long replaced;

  /** Notes a part of the head that the server has written itself. */
  void onSent(String text) {
    sent.append(text, 0, Math.min(text.length(), MAX_HEAD_BYTES - sent.length()));
  }

  /**
   * Returns whether this write completes a head that can be changed. If so, it and the following
   * writes must go through {@link #write} while the head {@link #isUnfinished}.
   */
  boolean takeOver(Write write) {
    String text = write.text(MAX_HEAD_BYTES - sent.length());
    String overlap = sent.substring(Math.max(0, sent.length() - "\n\r".length()));
    Matcher end = END_OF_HEAD.matcher(overlap + text);
    if (!end.find()) {
      return false;
    }
    int length = end.end() - overlap.length();
    String head = closing(sent + text.substring(0, length), end.group(1));
    if (head == null || !head.startsWith(sent.toString())) {
      return false;
    }
    byte[] unsent = head.substring(sent.length()).getBytes(StandardCharsets.ISO_8859_1);
    replacement = ByteBuffer.allocateDirect(unsent.length).put(unsent).flip();
    replaced = length;
    return true;
  }

  /** Returns the changed head; null unless it is the well-formed head of a final response. */
  private static String closing(String head, String lineBreak) {
    Matcher line = FINAL_STATUS.matcher(head);
    if (!line.lookingAt()) {
      return null;
    }
    StringBuilder kept = new StringBuilder(line.group());
    StringBuilder connection = new StringBuilder("Connection: close");
    int end = head.length() - lineBreak.length();
    for (int at = line.end(); at < end; at = line.end()) {
      if (!line.usePattern(HEADER).region(at, end).lookingAt()) {
        return null;
      } else if (line.group(1).equalsIgnoreCase("connection")) {
        appendOtherOptions(line.group(2), connection);
      } else if (!line.group(1).equalsIgnoreCase("keep-alive")) {
        kept.append(line.group());
      }
    }
    return kept.append(connection).append(lineBreak).append(lineBreak).toString();
  }

  /** Other options of a connection name the headers that a proxy must not forward. */
  private static void appendOtherOptions(String value, StringBuilder connection) {
    for (Matcher options = OPTION.matcher(value); options.find(); ) {
      String option = options.group();
      if (!option.equalsIgnoreCase("keep-alive") && !option.equalsIgnoreCase("close")) {
        connection.append(", ").append(option);
      }
    }
  }

  boolean isUnfinished() {
    return replaced > 0;
  }

  /**
   * Returns how many of the server's bytes count as written. That is 0 until the socket has taken
   * the whole head, so the server repeats its write.
   *
   * @throws IOException only if the socket fails, as it would in the server's own write
   */
  long write(Write write) throws IOException {
    write.send(replacement);
    if (replacement.hasRemaining()) {
      return 0;
    }
    long ofHead = Math.min(replaced, write.size());
    replaced -= ofHead;
    // A server on a blocking channel may rely on one call to write everything.
    return ofHead + write.sendFrom(ofHead);
  }
}
