package dev.vertxmesh.model;

/** Makes untrusted text safe to print on one log line. */
public final class LogText {

  private static final String NAMED = "\n\r\t";
  private static final String NAMES = "nrt";
  private static final String ESCAPE = "\\u%04x";

  private LogText() {}

  /** The text with an escape for each character that may break a line or move a cursor. */
  public static String escape(String text) {
    if (text.chars().noneMatch(LogText::breaks)) {
      return text;
    }
    StringBuilder line = new StringBuilder(text.length() + NAMED.length());
    text.chars()
        .forEach(
            character -> {
              if (!breaks(character)) {
                line.append((char) character);
              } else if (NAMED.indexOf(character) >= 0) {
                line.append('\\').append(NAMES.charAt(NAMED.indexOf(character)));
              } else {
                line.append(ESCAPE.formatted(character));
              }
            });
    return line.toString();
  }

  /** Truncates {@code text}, and appends the number of omitted characters. */
  public static String cut(String text, int maxLength) {
    return text.length() <= maxLength
        ? text
        : text.substring(0, maxLength)
            + " ... and "
            + (text.length() - maxLength)
            + " characters more";
  }

  /** Whether a terminal or a log viewer may treat {@code character} as a control character. */
  public static boolean breaks(int character) {
    int type = Character.getType(character);
    return Character.isISOControl(character)
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR
        || type == Character.FORMAT;
  }
}
