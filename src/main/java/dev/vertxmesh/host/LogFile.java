package dev.vertxmesh.host;

import dev.vertxmesh.process.LogRotation;
import dev.vertxmesh.protocol.HostMessages.LogPart;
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
 * since the proc's start, so that they stay valid when the log is rotated; reading on from a
 * position misses nothing that is kept. Every call blocks.
 */
final class LogFile {

  private static final int MOST_MARKS = 1000;

  private final Path file;
  private final Path copy;

  /** The position of the first byte of the file. */
  private long begin;

  /** Where the log ended at some times; older ones are further apart. */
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

  /** Notes how much was written by {@code now}: lines have no times that a host could read. */
  synchronized void mark(Duration now) {
    long end = begin + size(file);
    if (marks.isEmpty() || marks.get(marks.size() - 1).end() != end) {
      marks.add(new Mark(now, end));
    }
    if (marks.size() > MOST_MARKS) {
      marks.remove(leastNeeded(now));
    }
  }

  /** The mark whose neighbours are closest to each other, for its age. */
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

  /** Where to read what was written after {@code time}; -1 if that is over {@code most} bytes. */
  synchronized long after(Duration time, int most) {
    long position =
        marks.stream()
            .filter(mark -> mark.time().compareTo(time) <= 0)
            .mapToLong(Mark::end)
            .max()
            .orElse(0);
    return begin + size(file) - position > most ? -1 : position;
  }

  /** Rotates the log if it exceeds {@code limit}, and returns whether it did. */
  synchronized boolean cut(long limit) throws IOException {
    return LogRotation.rotate(file, limit, length -> begin += length);
  }

  /**
   * A part of what is kept.
   *
   * @param previous whether of the copy only
   * @param from the position to begin at; -1 for the end, as much of it as may be read
   * @param most how many bytes at most
   * @param live whether the proc may still write
   */
  synchronized LogPart read(boolean previous, long from, int most, boolean live)
      throws IOException {
    long kept = begin - size(copy);
    long end = previous ? begin : begin + size(file);
    long start = from < 0 ? Math.max(kept, end - most) : Math.min(Math.max(from, kept), end);
    byte[] bytes = bytes(start, (int) Math.min(most, end - start));
    int first = start > 0 && start != from ? afterFirstBreak(bytes) : 0;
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
  private static int afterFirstBreak(byte[] bytes) {
    for (int i = 0; i < bytes.length - 1; i++) {
      if (bytes[i] == '\n') {
        return i + 1;
      }
    }
    return 0;
  }

  /** 0 if there is none. */
  private static long size(Path path) {
    return path.toFile().length();
  }

  /** How many of the bytes are whole characters, as the last one may be cut; all if none is. */
  private static int wholeCharacters(byte[] bytes) {
    ByteBuffer read = ByteBuffer.wrap(bytes);
    StandardCharsets.UTF_8
        .newDecoder()
        .onMalformedInput(CodingErrorAction.REPLACE)
        .decode(read, CharBuffer.allocate(bytes.length), false);
    return read.position() == 0 ? bytes.length : read.position();
  }
}
