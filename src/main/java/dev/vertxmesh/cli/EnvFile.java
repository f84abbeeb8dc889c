package dev.vertxmesh.cli;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a {@code .env} file. Errors name the line but never quote it: it may hold a secret. */
final class EnvFile {

  private static final Pattern LINE_END = Pattern.compile("\\h*(#[^\n]*)?\n");
  private static final Pattern NAME =
      Pattern.compile("\\h*(?:export\\h+)?([A-Za-z_][\\w.-]*)\\h*(?:=|:(?=\\h))");
  private static final Pattern SINGLE_QUOTED = Pattern.compile("\\h*'([^']*)'");
  private static final Pattern DOUBLE_QUOTED =
      Pattern.compile("(?s)\\h*\"((?:[^\"\\\\]++|\\\\.)*+)\"");
  private static final Pattern UNQUOTED =
      Pattern.compile("(?!\\h*[\"'“„‘])\\h*?((?:[^\\h\n][^\n]*?)??)(?=\\h+#|\\h*\n)");
  private static final Pattern ESCAPE = Pattern.compile("\\\\([nrt\"\\\\$])");
  private static final Map<String, String> ESCAPED = Map.of("n", "\n", "r", "\r", "t", "\t");

  private final String text;
  private final Matcher matcher;
  private int position;

  private EnvFile(String content) {
    text = content.replaceAll("\r\n?", "\n") + "\n";
    matcher = LINE_END.matcher(text);
  }

  /** Returns the variables; the last assignment of a name wins, and nothing is expanded. */
  static Map<String, String> parse(String content) {
    return new EnvFile(content).variables();
  }

  private Map<String, String> variables() {
    Map<String, String> variables = new HashMap<>();
    while (position < text.length()) {
      if (!accept(LINE_END)) {
        expect(NAME, "expected NAME=value, or a comment that begins with #");
        variables.put(matcher.group(1), value());
        expect(LINE_END, "unexpected text after the closing quote");
      }
    }
    return variables;
  }

  private String value() {
    if (accept(DOUBLE_QUOTED)) {
      return ESCAPE
          .matcher(matcher.group(1))
          .replaceAll(
              found ->
                  Matcher.quoteReplacement(ESCAPED.getOrDefault(found.group(1), found.group(1))));
    }
    if (!accept(SINGLE_QUOTED)) {
      expect(UNQUOTED, "enclose the value in a pair of straight quotes, \" or '");
    }
    return matcher.group(1);
  }

  private boolean accept(Pattern pattern) {
    boolean found = matcher.usePattern(pattern).region(position, text.length()).lookingAt();
    position = found ? matcher.end() : position;
    return found;
  }

  private void expect(Pattern pattern, String problem) {
    if (!accept(pattern)) {
      long line = 1 + text.chars().limit(position).filter(letter -> letter == '\n').count();
      throw new IllegalArgumentException("line " + line + ": " + problem);
    }
  }
}
