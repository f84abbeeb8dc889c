package dev.vertxmesh.protocol;

import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One message between a host and a JVM that it launched: one UTF-8 line with a verb, a space and
 * the text. Line breaks and backslashes are escaped.
 */
public record ControlMessage(Verb verb, String text) {
  /** The maximum line length in UTF-8 bytes, without the line break. Both sides enforce it. */
  public static final int MAXIMUM_LINE_BYTES = 64 * 1024;

  /** The suffix of truncated text. */
  public static final String TRUNCATION_MARK = "... [TRUNCATED]";

  public enum Verb {
    /** proc → host, first on each connection; text: the token that the host gave the proc. */
    HELLO,
    /** proc → host, once, when it is ready; text: the address of its agent. */
    READY,
    /** proc → host, at a fixed period from a plain thread; text: the heartbeat count. */
    BEAT,
    /** proc → host, just before it exits; text: the reason. */
    LAST_WORDS,
    /** host → proc: shut down gracefully; text: the reason. */
    STOP,
    /** proc → host: an event loop is blocked; text: a {@link HangReport}. */
    HANG,
    /** both directions: cluster manager traffic of the attached proc; text: JSON. */
    CLUSTER,
    /** both directions: any other message; text: free-form. */
    NOTE
  }

  /** Checks that it fits one line. */
  public ControlMessage {
    Objects.requireNonNull(verb, "verb");
    Objects.requireNonNull(text, "text");
    requireWithinLimit(lineBytes(verb, text), "The text of this " + verb + " message makes");
  }

  /**
   * A message whose text is truncated, and marked with {@link #TRUNCATION_MARK}, if it would not
   * fit one line.
   */
  public static ControlMessage truncated(Verb verb, String text) {
    if (lineBytes(verb, text) <= MAXIMUM_LINE_BYTES) {
      return new ControlMessage(verb, text);
    }
    int low = 0;
    int high = text.length();
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (lineBytes(verb, text.substring(0, middle) + TRUNCATION_MARK) <= MAXIMUM_LINE_BYTES) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return new ControlMessage(verb, text.substring(0, low) + TRUNCATION_MARK);
  }

  public String encode() {
    return line(verb, text);
  }

  /**
   * Reads one line.
   *
   * @param line as {@link #encode()} wrote it, without a line break
   */
  public static ControlMessage decode(String line) {
    requireWithinLimit(
        line.getBytes(StandardCharsets.UTF_8).length, "A message on the control socket is");
    int space = line.indexOf(' ');
    String name = space < 0 ? line : line.substring(0, space);
    Verb verb =
        Arrays.stream(Verb.values())
            .filter(candidate -> candidate.name().equals(name))
            .findFirst()
            .orElseThrow(() -> unknownVerb(name));
    return new ControlMessage(verb, space < 0 ? "" : line.substring(space + 1).translateEscapes());
  }

  private static String line(Verb verb, String text) {
    return text.isEmpty() ? verb.name() : verb.name() + ' ' + escape(text);
  }

  private static int lineBytes(Verb verb, String text) {
    return line(verb, text).getBytes(StandardCharsets.UTF_8).length;
  }

  private static String escape(String text) {
    return text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
  }

  private static IllegalArgumentException unknownVerb(String name) {
    String shown = name.length() > 40 ? name.substring(0, 40) + TRUNCATION_MARK : name;
    return new IllegalArgumentException(
        "A message on the control socket must begin with one of "
            + Arrays.toString(Verb.values())
            + ", not with '"
            + shown
            + "'");
  }

  private static void requireWithinLimit(int bytes, String errorPrefix) {
    if (bytes > MAXIMUM_LINE_BYTES) {
      throw new IllegalArgumentException(
          errorPrefix
              + " a line of "
              + bytes
              + " bytes: at most "
              + MAXIMUM_LINE_BYTES
              + " are allowed");
    }
  }

  /**
   * A request for a thread dump on the control socket, or a part of the answer; sent as a note.
   *
   * @param question the number of the request
   * @param left how many parts are still to come; -1 for the request itself
   */
  public record ThreadDumpPart(long question, int left, String text) {
    private static final Pattern NOTE = Pattern.compile("threads (\\d{1,18}) (-1|\\d{1,6})\n");
    private static final int MAX_CHARACTERS = 16_000;
    private static final int REQUEST_MARKER = -1;

    public static ControlMessage ask(long question) {
      return new ThreadDumpPart(question, REQUEST_MARKER, "").message();
    }

    public static List<ControlMessage> answer(long question, String text) {
      int parts = Math.max(1, (text.length() + MAX_CHARACTERS - 1) / MAX_CHARACTERS);
      List<ControlMessage> messages = new ArrayList<>();
      for (int part = 0; part < parts; part++) {
        int end = Math.min(text.length(), (part + 1) * MAX_CHARACTERS);
        String piece = text.substring(part * MAX_CHARACTERS, end);
        messages.add(new ThreadDumpPart(question, parts - 1 - part, piece).message());
      }
      return messages;
    }

    /** The request or answer in a message; empty if it is another message. */
    public static Optional<ThreadDumpPart> of(ControlMessage message) {
      Matcher matcher = NOTE.matcher(message.text());
      if (message.verb() != Verb.NOTE || !matcher.lookingAt()) {
        return Optional.empty();
      }
      return Optional.of(
          new ThreadDumpPart(
              Long.parseLong(matcher.group(1)),
              Integer.parseInt(matcher.group(2)),
              message.text().substring(matcher.end())));
    }

    public boolean isRequest() {
      return left == REQUEST_MARKER;
    }

    private ControlMessage message() {
      return ControlMessage.truncated(Verb.NOTE, "threads " + question + " " + left + "\n" + text);
    }
  }
}
