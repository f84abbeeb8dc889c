package dev.vertxmesh.host.notification;

import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Keeps text from becoming a mention, a link or markup. Chat tools share no escape syntax, and some
 * expand mentions even in code, so special characters are also replaced by their full-width forms.
 */
final class ChatText {

  private static final int MAX_LINE_LENGTH = 300;
  private static final int MAX_LINES = 10;
  private static final int TO_FULL_WIDTH = 0xFEE0;

  private static final Pattern BLANKS = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}]+");

  /** An underscore within a word does not mark emphasis, and is common in names. */
  private static final Pattern SPECIAL =
      Pattern.compile("[@<>&*~|\\[\\]\\\\]|(?<!\\p{Alnum})_|_(?!\\p{Alnum})|:(?=//)");

  private ChatText() {}

  /** The text as one span of code, on one line of bounded length. */
  static String quote(String text) {
    String line = BLANKS.matcher(text).replaceAll(" ").replace('`', '\'').strip();
    if (line.codePointCount(0, line.length()) > MAX_LINE_LENGTH) {
      line = line.substring(0, line.offsetByCodePoints(0, MAX_LINE_LENGTH)) + "…";
    }
    String inert =
        SPECIAL
            .matcher(line)
            .replaceAll(special -> Character.toString(special.group().charAt(0) + TO_FULL_WIDTH));
    return "`" + (inert.isEmpty() ? " " : inert) + "`";
  }

  /** The first lines of the text, each quoted and preceded by a line break. */
  static String details(String text) {
    return text.lines()
        .filter(line -> !line.isBlank())
        .limit(MAX_LINES)
        .map(line -> "\n" + quote(line))
        .collect(Collectors.joining());
  }
}
