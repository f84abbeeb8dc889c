package dev.vertxmesh.cli;

import dev.vertxmesh.model.LogText;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Prints the results of commands to stdout, and everything else to stderr. Thread-safe.
 *
 * @param program the name by which the user invoked this command, so that hints can be pasted
 */
record Console(PrintWriter stdout, PrintWriter stderr, boolean hasColours, String program) {

  enum Colour {
    RED(31),
    GREEN(32),
    YELLOW(33),
    BOLD(1),
    DIM(2);

    private final int code;

    Colour(int code) {
      this.code = code;
    }
  }

  /** Matches cursor controls and bidirectional overrides, but not this command's own colours. */
  private static final Pattern CONTROLS =
      Pattern.compile(
          "(?!\u001b\\[(?:0|1|2|31|32|33)m)" + "[\\p{Cc}\\u202a-\\u202e\\u2066-\\u2069&&[^\n\t]]");

  private static final Pattern COLOURS = Pattern.compile("\u001b\\[[0-9;]*m");

  /** Whether output is formatted as JSON log lines. */
  private static volatile boolean jsonLogging;

  private static final Path STDOUT = Path.of("/proc/self/fd/1");
  private static final String ERROR = "mesh: ";
  private static final String CURSOR_HOME = "\u001b[H";
  private static final String CLEAR_REST_OF_LINE = "\u001b[K";
  private static final String CLEAR_REST_OF_SCREEN = "\u001b[J";

  /**
   * Returns the console for stdout and stderr. It uses colours on a terminal, unless NO_COLOR is
   * set.
   */
  static Console ofProcess() {
    Charset charset = Charset.defaultCharset();
    return new Console(
        new PrintWriter(System.out, true, charset),
        new PrintWriter(System.err, true, charset),
        isTerminal() && variable("NO_COLOR").isEmpty(),
        System.getProperty("launcher.command", "mesh"));
  }

  /** Returns an environment variable; an empty one counts as unset. */
  static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isBlank());
  }

  /** Whether stdout is a terminal, as the launcher script reports it. */
  static boolean isTerminal() {
    return Boolean.getBoolean("launcher.terminal");
  }

  /** Switches this JVM's output between text and one JSON object per line, to match its logs. */
  static void writeObjects(boolean enabled) {
    jsonLogging = enabled;
  }

  /** Whether the output has no reader, because the pipe or the terminal is closed. */
  boolean isClosed() {
    return stdout.checkError() || (isTerminal() && isHungUp());
  }

  /** Detects a closed terminal even without SIGHUP, because it cannot be reopened. */
  private static boolean isHungUp() {
    try {
      FileChannel.open(STDOUT, StandardOpenOption.WRITE).close();
      return false;
    } catch (NoSuchFileException | AccessDeniedException unknown) {
      return false;
    } catch (IOException gone) {
      return true;
    }
  }

  void line(String text) {
    print(stdout, text);
  }

  void screen(List<String> lines) {
    List<String> clean = lines.stream().map(Console::escaped).toList();
    printRaw(
        stdout, CURSOR_HOME + String.join(CLEAR_REST_OF_LINE + "\n", clean) + CLEAR_REST_OF_SCREEN);
  }

  void trace(Throwable failure) {
    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    print(stderr, trace.toString());
  }

  void json(Object value) {
    line(Json.encode(value, true));
  }

  void remark(String text) {
    print(stderr, paint(Colour.DIM, plain(withProgram(text))));
  }

  /** Prints one line of detail about an error. */
  void evidence(String text) {
    print(stderr, text);
  }

  void property(String name, String value) {
    line(paint(Colour.BOLD, "%-13s ".formatted(name)) + LogText.escape(value));
  }

  void heading(String title) {
    line("\n" + paint(Colour.BOLD, title + ":"));
  }

  /**
   * Prints a table under a heading, or nothing without rows. {@code columns} is space-separated.
   */
  void section(String title, List<JsonObject> rows, String columns) {
    if (!rows.isEmpty()) {
      heading(title);
      table("", rows, columns.split(" "));
    }
  }

  void error(String text) {
    print(stderr, paint(Colour.RED, ERROR) + plain(withProgram(text)));
  }

  /**
   * Prints a table with a header line. Without rows, prints only {@code emptyMessage}, unless that
   * is empty.
   */
  void table(String emptyMessage, List<JsonObject> rows, String... columns) {
    List<String> lines = align(rows, columns);
    if (!rows.isEmpty() || !emptyMessage.isEmpty()) {
      line(rows.isEmpty() ? emptyMessage : paint(Colour.BOLD, lines.get(0)));
    }
    lines.subList(1, lines.size()).forEach(this::line);
  }

  /** Formats a table as aligned lines, header first, without trailing spaces. */
  static List<String> align(List<JsonObject> rows, String... columns) {
    List<StringBuilder> lines = new ArrayList<>(List.of(new StringBuilder()));
    rows.forEach(row -> lines.add(new StringBuilder()));
    for (String column : columns) {
      lines.get(0).append(column.toUpperCase(Locale.ROOT));
      for (int row = 0; row < rows.size(); row++) {
        // Escape line breaks, which would make one cell look like several rows.
        lines.get(row + 1).append(LogText.escape(String.valueOf(rows.get(row).getValue(column))));
      }
      int width = lines.stream().mapToInt(StringBuilder::length).max().orElse(0) + 2;
      lines.forEach(line -> line.append(" ".repeat(width - line.length())));
    }
    return lines.stream().map(line -> line.toString().stripTrailing()).toList();
  }

  /** Returns the text in the given colour, or unchanged if colours are off. */
  String paint(Colour colour, String text) {
    return hasColours && !jsonLogging ? "\u001b[" + colour.code + "m" + text + "\u001b[0m" : text;
  }

  /** Strips the colours from untrusted text; printing escapes the other control characters. */
  static String plain(String text) {
    return COLOURS.matcher(text).replaceAll("").replace("\u001b", "\\u001b");
  }

  /** Inserts the program name, so that commands in backticks can be pasted. */
  private String withProgram(String text) {
    return text.replace("`mesh ", "`" + program + " ");
  }

  /** Escapes control characters, because exception messages, logs and names are untrusted. */
  private static void print(PrintWriter writer, String text) {
    if (!jsonLogging) {
      printRaw(writer, escaped(text));
    } else if (!text.isBlank()) {
      JsonObject line = new JsonObject().put("timestamp", System.currentTimeMillis());
      line.put("level", text.startsWith(ERROR) ? "ERROR" : "INFO");
      line.put("loggerName", Console.class.getPackageName()).put("formattedMessage", text.strip());
      printRaw(writer, Json.encode(line, false));
    }
  }

  private static String escaped(String text) {
    return CONTROLS
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(LogText.escape(found.group())));
  }

  private static void printRaw(PrintWriter writer, String text) {
    synchronized (writer) {
      writer.println(text);
      writer.flush();
    }
  }
}
