package dev.vertxmesh.service.javaagent.port;

import dev.vertxmesh.service.serving.HealthVerdict;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Finds the heads and the ends of the HTTP/1 messages in one direction of a connection (RFC 9112).
 * It keeps only the beginning of the current line, and never looks at a body.
 */
final class Http1Parser {

  /** The result of consuming input. */
  enum Event {
    NONE,
    /** The head of a message is complete. The caller must then call {@link #beginBody}. */
    HEAD,
    END,
    NOT_HTTP
  }

  private enum Part {
    START_LINE,
    HEADERS,
    BODY,
    CHUNK_SIZE,
    CHUNK,
    TRAILERS
  }

  private static final int REQUEST_LINE_BYTES = 256;
  private static final int RESPONSE_LINE_BYTES = 64;
  private static final int MAX_DIGITS = 15;
  private static final String VERSION = "http/1.";
  private static final int STATUS_AT = "HTTP/1.1 ".length();
  private static final String CONTENT_LENGTH = "content-length:";
  private static final String TRANSFER_ENCODING = "transfer-encoding:";
  private static final String PROBE = "user-agent: " + HealthVerdict.USER_AGENT;
  private static final long SPACES = 0x2020202020202020L;
  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final boolean requests;
  private final int limit;

  /** The beginning of the current line, with room for one 8-byte word beyond {@link #limit}. */
  private final byte[] line;

  private int length;
  private Part part = Part.START_LINE;
  private long contentLength;
  private boolean chunked;
  private long skippable;

  // Fields of the most recently parsed message head
  String method;
  String target;
  int status;
  boolean probe;
  boolean upgradesToHttp2;

  Http1Parser(boolean requests) {
    this.requests = requests;
    this.limit = requests ? REQUEST_LINE_BYTES : RESPONSE_LINE_BYTES;
    this.line = new byte[limit + Long.BYTES];
  }

  boolean isBetweenMessages() {
    return part == Part.START_LINE && length == 0;
  }

  boolean isInHead() {
    return part == Part.HEADERS || (part == Part.START_LINE && length > 0);
  }

  boolean isInBody() {
    return part != Part.START_LINE && part != Part.HEADERS;
  }

  /** The number of body bytes that follow. Pass them to {@link #skip} instead of {@link #next}. */
  long skippable() {
    return skippable;
  }

  Event skip(long bytes) {
    skippable -= bytes;
    if (skippable == 0 && part == Part.CHUNK) {
      part = Part.CHUNK_SIZE;
    }
    return skippable == 0 && part == Part.BODY ? end() : Event.NONE;
  }

  Event next(byte next) {
    if (next == '\n') {
      return onLine();
    } else if (part == Part.START_LINE && next >= 0 && next < ' ' && next != '\r') {
      return Event.NOT_HTTP;
    } else if (length < limit) {
      line[length++] = next == '\t' ? (byte) ' ' : next;
    }
    return Event.NONE;
  }

  /**
   * Consumes the text at a native address as {@link #next} would, but faster. Returns the address
   * of the first unconsumed byte, which is at most {@code last}.
   */
  long takeText(long address, long last) {
    long at = address;
    for (int taken = Long.BYTES; taken == Long.BYTES && last - at >= Long.BYTES; at += taken) {
      taken = takeWord(Memory.wordAt(at));
    }
    return at;
  }

  /**
   * Consumes the bytes of an 8-byte word before the first control character, the lowest first;
   * returns how many.
   */
  int takeWord(long word) {
    // Subtracting a space sets the high bit of a control character.
    int text = Long.numberOfTrailingZeros((word - SPACES) & ~word & HIGH_BITS) / Byte.SIZE;
    WORDS.set(line, length, word);
    length = Math.min(length + text, limit);
    return text;
  }

  private Event onLine() {
    if (length > 0 && line[length - 1] == '\r') {
      length--;
    }
    Event event =
        switch (part) {
          case START_LINE -> length == 0 ? Event.NONE : onStartLine();
          case HEADERS -> length == 0 ? Event.HEAD : onHeader();
          case CHUNK_SIZE -> length == 0 ? Event.NONE : onChunkSize();
          case TRAILERS -> length == 0 ? end() : Event.NONE;
          case BODY, CHUNK -> Event.NOT_HTTP;
        };
    length = 0;
    return event;
  }

  /**
   * Returns whether a body follows the head.
   *
   * @param allowed false if the message has none, whatever its headers say
   */
  boolean beginBody(boolean allowed) {
    if (allowed && chunked) {
      part = Part.CHUNK_SIZE;
    } else if (allowed && (contentLength > 0 || (contentLength < 0 && !requests))) {
      part = Part.BODY;
      skippable = contentLength < 0 ? Long.MAX_VALUE : contentLength;
    } else {
      part = Part.START_LINE;
    }
    return part != Part.START_LINE;
  }

  private Event end() {
    part = Part.START_LINE;
    return Event.END;
  }

  private Event onStartLine() {
    part = Part.HEADERS;
    contentLength = -1;
    chunked = false;
    probe = false;
    upgradesToHttp2 = false;
    if (!requests) {
      status = (int) number(STATUS_AT, 10);
      return matchesAt(0, VERSION) && status >= 100 ? Event.NONE : Event.NOT_HTTP;
    }
    int first = indexOfSpace(0);
    int second = indexOfSpace(first + 1);
    if (!matchesAt(second + 1, VERSION) && !(length == limit && matchesAt(first + 1, "/"))) {
      return Event.NOT_HTTP;
    }
    method = new String(line, 0, first, StandardCharsets.ISO_8859_1);
    target = new String(line, first + 1, second - first - 1, StandardCharsets.ISO_8859_1);
    return Event.NONE;
  }

  private Event onHeader() {
    if (length == limit && (matchesAt(0, CONTENT_LENGTH) || matchesAt(0, TRANSFER_ENCODING))) {
      // The end of the message would be a guess.
      return Event.NOT_HTTP;
    }
    while (length > 0 && line[length - 1] == ' ') {
      length--;
    }
    if (matchesAt(0, CONTENT_LENGTH)) {
      contentLength = number(CONTENT_LENGTH.length(), 10);
      return contentLength < 0 ? Event.NOT_HTTP : Event.NONE;
    }
    chunked |= matchesAt(0, TRANSFER_ENCODING) && matchesAt(length - "chunked".length(), "chunked");
    probe |= matchesAt(0, PROBE);
    upgradesToHttp2 |= matchesAt(0, "upgrade: h2c");
    return Event.NONE;
  }

  private Event onChunkSize() {
    long size = number(0, 16);
    skippable = Math.max(size, 0);
    part = size == 0 ? Part.TRAILERS : Part.CHUNK;
    return size < 0 ? Event.NOT_HTTP : Event.NONE;
  }

  private int indexOfSpace(int from) {
    int at = from;
    while (at < length && line[at] != ' ') {
      at++;
    }
    return at;
  }

  private boolean matchesAt(int from, String lowerCase) {
    boolean equal = from + lowerCase.length() <= length;
    for (int at = 0; equal && at < lowerCase.length(); at++) {
      equal = line[from + at] >= ' ' && (line[from + at] | ' ') == lowerCase.charAt(at);
    }
    return equal;
  }

  /** The number that follows any spaces at {@code from}; -1 if there is none. */
  private long number(int from, int radix) {
    int start = from;
    while (start < length && line[start] == ' ') {
      start++;
    }
    long value = 0;
    int at = start;
    while (at < length && Character.digit(line[at], radix) >= 0) {
      value = value * radix + Character.digit(line[at++], radix);
    }
    return at == start || at - start > MAX_DIGITS ? -1 : value;
  }
}
