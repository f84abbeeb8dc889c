package dev.vertxmesh.runtime.process;

import dev.vertxmesh.protocol.ControlMessage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads the last lines that one run of a process wrote to a log file. Filters out JVM noise: echoed
 * options, deprecation warnings and SLF4J provider notices. Blocks, and reads at most the last
 * {@link #MAXIMUM_BYTES}.
 *
 * @param file an append-only log
 * @param begin the file's size when this run began: lines of earlier runs are not shown. A file
 *     that was truncated since is read from its start
 */
record LogTail(Path file, long begin) {
  static final int MAXIMUM_BYTES = 256 * 1024;

  /** Longer lines are truncated. */
  static final int MAXIMUM_LINE_CHARACTERS = 4 * 1024;

  private static final Pattern JVM_NOISE =
      Pattern.compile(
          String.join(
              "|",
              "(NOTE: )?Picked up (JAVA_TOOL_OPTIONS|_JAVA_OPTIONS|JDK_JAVA_OPTIONS): .*",
              "SLF4J(\\([A-Z]\\))?: .*",
              ".* VM warning: (Ignoring|Options?|Temporarily processing|Sharing is only) .*",
              "\\[[^]]*\\]\\[warning *\\]\\[(cds|aot)\\b.*",
              "WARNING: (A restricted method|Restricted methods|A terminally deprecated method) .*",
              "WARNING: (Please consider reporting this|Use --enable|Using incubator modules).*",
              "WARNING: (A Java agent has been|If a serviceability tool|Dynamic loading of) .*",
              "WARNING: (Final field|Mutating final fields) .*",
              "WARNING: \\S+::\\S+ (has been called by|will be removed in) .*"));

  static LogTail fromNowOn(Path file) throws IOException {
    return new LogTail(file, Files.exists(file) ? Files.size(file) : 0);
  }

  /** Returns up to {@code lines} lines, oldest first, or none if the file is missing. */
  List<String> last(int lines) throws IOException {
    List<String> all =
        textAtEnd()
            .lines()
            .filter(line -> !JVM_NOISE.matcher(line).matches())
            .map(LogTail::truncate)
            .toList();
    return all.subList(Math.max(0, all.size() - lines), all.size());
  }

  private String textAtEnd() throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      long size = channel.size();
      long runStart = begin <= size ? begin : 0;
      long from = Math.max(runStart, size - MAXIMUM_BYTES);
      InputStream end = Channels.newInputStream(channel.position(from));
      String text = new String(end.readNBytes((int) (size - from)), StandardCharsets.UTF_8);
      int firstBreak = text.indexOf('\n');
      boolean beginsInsideLine =
          from > runStart && firstBreak >= 0 && firstBreak < text.length() - 1;
      return beginsInsideLine ? text.substring(firstBreak + 1) : text;
    } catch (NoSuchFileException neverWritten) {
      return "";
    }
  }

  private static String truncate(String line) {
    return line.length() <= MAXIMUM_LINE_CHARACTERS
        ? line
        : line.substring(0, MAXIMUM_LINE_CHARACTERS) + ControlMessage.TRUNCATION_MARK;
  }

  /**
   * Combines the tails of two logs of one process. Each gets half of the lines, or more if the
   * other is short. The more recently written log comes last.
   */
  static List<String> lastOfBoth(int lines, LogTail one, LogTail other) {
    boolean isOtherLater =
        one.file().toFile().lastModified() <= other.file().toFile().lastModified();
    List<String> earlier = (isOtherLater ? one : other).lastOrError(lines);
    List<String> later = (isOtherLater ? other : one).lastOrError(lines);
    int ofEarlier = Math.min(earlier.size(), Math.max(lines / 2, lines - later.size()));
    int ofLater = Math.min(later.size(), lines - ofEarlier);
    List<String> both =
        new ArrayList<>(earlier.subList(earlier.size() - ofEarlier, earlier.size()));
    both.addAll(later.subList(later.size() - ofLater, later.size()));
    return List.copyOf(both);
  }

  private List<String> lastOrError(int lines) {
    try {
      return last(lines);
    } catch (IOException e) {
      return List.of("(cannot read " + file + ": " + e.getMessage() + ")");
    }
  }
}
