package dev.vertxmesh.model;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes untrusted text safe to print on one log line. */
public final class LogText {

  private static final String SHORT_ESCAPE_CHARACTERS = "\n\r\t";
  private static final String SHORT_ESCAPE_LETTERS = "nrt";
  private static final String UNICODE_ESCAPE = "\\u%04x";

  private static final int LISTED_NAMES = 3;

  private LogText() {}

  /** Escapes each character that may break a line or move a cursor. */
  public static String escape(String text) {
    if (text.chars().noneMatch(LogText::isControl)) {
      return text;
    }
    StringBuilder line = new StringBuilder(text.length() + SHORT_ESCAPE_CHARACTERS.length());
    text.chars()
        .forEach(
            character -> {
              if (!isControl(character)) {
                line.append((char) character);
              } else if (SHORT_ESCAPE_CHARACTERS.indexOf(character) >= 0) {
                line.append('\\')
                    .append(
                        SHORT_ESCAPE_LETTERS.charAt(SHORT_ESCAPE_CHARACTERS.indexOf(character)));
              } else {
                line.append(UNICODE_ESCAPE.formatted(character));
              }
            });
    return line.toString();
  }

  /** Truncates {@code text}, and appends the number of omitted characters. */
  public static String truncate(String text, int maxLength) {
    return text.length() <= maxLength
        ? text
        : text.substring(0, maxLength)
            + " ... and "
            + (text.length() - maxLength)
            + " characters more";
  }

  /** Whether a terminal or a log viewer may treat {@code character} as a control character. */
  public static boolean isControl(int character) {
    int type = Character.getType(character);
    return Character.isISOControl(character)
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR
        || type == Character.FORMAT;
  }

  /** Lists the first of {@code count} names on one line: "a, b, c and 7 more". */
  public static String firstOf(Stream<String> names, int count) {
    return names.limit(LISTED_NAMES).map(LogText::escape).collect(Collectors.joining(", "))
        + (count > LISTED_NAMES ? " and " + (count - LISTED_NAMES) + " more" : "");
  }
}
