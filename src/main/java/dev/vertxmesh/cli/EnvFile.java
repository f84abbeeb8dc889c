package dev.vertxmesh.cli;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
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

  /**
   * What a shell, Compose or CI would replace, as far as it is unlikely to be part of a password, a
   * hash or a pattern.
   */
  private static final Pattern REFERENCE =
      Pattern.compile(
          "(?<!\\\\)\\$\\{(\\{|[A-Z_][A-Z\\d_]*[-:?+}])"
              + "|(?<![\\w$\\\\])\\$[A-Z_][A-Z\\d_]+\\b"
              + "|^\\$([A-Z]|\\{\\w+})$");

  /** A doubled dollar sign before a brace, or before what would be a reference. */
  private static final Pattern DOUBLED =
      Pattern.compile(
          "\\$\\$(?=\\{)|(?<![\\w$\\\\])\\$\\$(?=[A-Z_][A-Z\\d_]+\\b)|^\\$\\$(?=[A-Z]$)");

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

  /** Returns a value in which {@code $$} escapes references; empty if one is not escaped. */
  static Optional<String> unescapeReferences(String value) {
    return hasReference(DOUBLED.matcher(value).replaceAll(" "))
        ? Optional.empty()
        : Optional.of(DOUBLED.matcher(value).replaceAll("\\$"));
  }

  /** Whether a value looks as if its author expects a variable in it to be expanded. */
  private static boolean hasReference(String value) {
    return REFERENCE.matcher(value).find();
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
      requireNoReference();
      return ESCAPE
          .matcher(matcher.group(1))
          .replaceAll(
              found ->
                  Matcher.quoteReplacement(ESCAPED.getOrDefault(found.group(1), found.group(1))));
    }
    if (!accept(SINGLE_QUOTED)) {
      expect(UNQUOTED, "enclose the value in a pair of straight quotes, \" or '");
      requireNoReference();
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
      throw problem(position, problem);
    }
  }

  private void requireNoReference() {
    if (hasReference(matcher.group(1))) {
      throw problem(
          matcher.start(),
          "the value refers to a variable with $, which is not expanded: write the value itself, or enclose it in single quotes to pass this text");
    }
  }

  private IllegalArgumentException problem(int at, String problem) {
    long line = 1 + text.chars().limit(at).filter(letter -> letter == '\n').count();
    return new IllegalArgumentException("line " + line + ": " + problem);
  }
}
