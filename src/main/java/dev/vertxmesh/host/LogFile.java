package dev.vertxmesh.host;

import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.runtime.process.LogRotation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One log of a proc: the file that the proc appends to, and one older copy. Positions are bytes
 * since the proc's start, so that they stay valid when the log is rotated; a reader that resumes at
 * a position misses no retained output. Every call blocks.
 */
final class LogFile {

  private static final int MAX_MARKS = 1000;

  private final Path file;
  private final Path copy;

  /** The position of the first byte of the file. */
  private long begin;

  /** Samples of the log's length over time. Older samples are sparser. */
  private final List<Mark> marks = new ArrayList<>();

  private record Mark(Duration time, long end) {}

  /** The log in {@code file}; its older copy is in the file of that name and {@code .1}. */
  LogFile(Path file) {
    this.file = file;
    this.copy = LogRotation.copyOf(file);
    this.begin = size(copy);
  }

  boolean exists() {
    return Files.exists(file) || Files.exists(copy);
  }

  /**
   * Records the log's length at {@code now}, because the host cannot parse timestamps from its
   * lines.
   */
  synchronized void mark(Duration now) {
    long end = begin + size(file);
    if (marks.isEmpty() || marks.get(marks.size() - 1).end() != end) {
      marks.add(new Mark(now, end));
    }
    if (marks.size() > MAX_MARKS) {
      marks.remove(leastNeeded(now));
    }
  }

  /** The mark whose neighbours are closest to each other, relative to its age. */
  private Mark leastNeeded(Duration now) {
    return IntStream.range(1, marks.size() - 1)
        .boxed()
        .min(
            Comparator.comparingDouble(
                at ->
                    marks.get(at + 1).time().minus(marks.get(at - 1).time()).toMillis()
                        / (1.0 + now.minus(marks.get(at).time()).toMillis())))
        .map(marks::get)
        .orElseThrow();
  }

  /**
   * The position of the output since {@code time}, or -1 if that output exceeds {@code maxBytes}
   * bytes.
   */
  synchronized long after(Duration time, int maxBytes) {
    long position =
        marks.stream()
            .filter(mark -> mark.time().compareTo(time) <= 0)
            .mapToLong(Mark::end)
            .max()
            .orElse(0);
    return begin + size(file) - position > maxBytes ? -1 : position;
  }

  /** Rotates the log if it exceeds {@code limit}, and returns whether it did. */
  synchronized boolean rotate(long limit) throws IOException {
    return LogRotation.rotate(file, limit, length -> begin += length);
  }

  /**
   * Reads part of the retained log.
   *
   * @param previous whether to read only the rotated copy
   * @param from the start position, or -1 for the tail
   * @param maxBytes the maximum number of bytes
   * @param live whether the proc may still write
   */
  synchronized LogPart read(boolean previous, long from, int maxBytes, boolean live)
      throws IOException {
    long retainedStart = begin - size(copy);
    long end = previous ? begin : begin + size(file);
    long start =
        from < 0
            ? Math.max(retainedStart, end - maxBytes)
            : Math.min(Math.max(from, retainedStart), end);
    byte[] bytes = bytes(start, (int) Math.min(maxBytes, end - start));
    int first = start > 0 && start != from ? firstLineStart(bytes) : 0;
    int last = wholeCharacters(bytes);
    String text = new String(bytes, first, Math.max(0, last - first), StandardCharsets.UTF_8);
    return new LogPart(text, start + last, end, live && !previous);
  }

  private byte[] bytes(long start, int length) throws IOException {
    int older = (int) Math.min(length, Math.max(0, begin - start));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(length);
    bytes.write(bytes(copy, start - (begin - size(copy)), older));
    bytes.write(bytes(file, Math.max(0, start - begin), length - older));
    return bytes.toByteArray();
  }

  private static byte[] bytes(Path path, long from, int length) throws IOException {
    if (length == 0) {
      return new byte[0];
    }
    try (FileChannel channel = FileChannel.open(path)) {
      return Channels.newInputStream(channel.position(from)).readNBytes(length);
    }
  }

  /** Where the first whole line begins; 0 if none does. */
  private static int firstLineStart(byte[] bytes) {
    for (int i = 0; i < bytes.length - 1; i++) {
      if (bytes[i] == '\n') {
        return i + 1;
      }
    }
    return 0;
  }

  /** The size of a file, or 0 if it is missing. */
  private static long size(Path path) {
    return path.toFile().length();
  }

  /**
   * The length without a trailing partial character, or the full length if no character is
   * complete.
   */
  private static int wholeCharacters(byte[] bytes) {
    ByteBuffer read = ByteBuffer.wrap(bytes);
    StandardCharsets.UTF_8
        .newDecoder()
        .onMalformedInput(CodingErrorAction.REPLACE)
        .decode(read, CharBuffer.allocate(bytes.length), false);
    return read.position() == 0 ? bytes.length : read.position();
  }
}
