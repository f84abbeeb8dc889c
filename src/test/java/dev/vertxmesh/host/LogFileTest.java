package dev.vertxmesh.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.HostMessages.LogPart;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFileTest {

  private static final int ALL = 1_000_000;

  @TempDir Path folder;
  private Path path;
  private LogFile log;

  @BeforeEach
  void open() throws IOException {
    path = folder.resolve("w.out");
    log = new LogFile(path);
  }

  private void write(String text) throws IOException {
    Files.writeString(path, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private LogPart read(long from) throws IOException {
    return log.read(false, from, ALL, true);
  }

  @Test
  @DisplayName("output written after a given time is found, even in a long log")
  void since() throws IOException {
    for (int second = 1; second <= 3000; second++) {
      write(second + "\n");
      log.mark(Duration.ofSeconds(second));
    }
    assertThat(read(log.after(Duration.ofSeconds(2998), ALL)).text()).isEqualTo("2999\n3000\n");
    assertThat(read(log.after(Duration.ofSeconds(1000), ALL)).text())
        .contains("\n1002\n")
        .doesNotContain("\n950\n");
    assertThat(log.after(Duration.ZERO, ALL)).isZero();
    assertThat(log.after(Duration.ZERO, 100)).isEqualTo(-1);
  }

  @Test
  @DisplayName("a log below the limit is not rotated")
  void belowTheLimit() throws IOException {
    write("one\n");
    assertThat(log.rotate(4)).isFalse();
    assertThat(folder.resolve("w.out.1")).doesNotExist();
    assertThat(read(-1)).isEqualTo(new LogPart("one\n", 4, 4, true));
  }

  @Test
  @DisplayName("rotating an oversized log keeps its tail in the rotated copy and empties the file")
  void aboveTheLimit() throws IOException {
    write("one\ntwo\nthree\n");
    assertThat(log.rotate(10)).isTrue();
    assertThat(path).isEmptyFile();
    assertThat(folder.resolve("w.out.1")).hasContent("two\nthree\n");
    write("four\n");
    assertThat(log.read(true, 0, ALL, true).text()).isEqualTo("three\n");
    assertThat(log.read(true, 0, ALL, true).live()).isFalse();
  }

  @Test
  @DisplayName("positions survive rotation, so a reader misses no retained output")
  void readsAcrossRotations() throws IOException {
    StringBuilder seen = new StringBuilder();
    StringBuilder written = new StringBuilder();
    long from = 0;
    for (int line = 0; line < 300; line++) {
      String text = "line " + line + "\n";
      written.append(text);
      write(text);
      log.rotate(40);
      LogPart part = log.read(false, from, 7, true);
      while (part.next() < part.end()) {
        seen.append(part.text());
        part = log.read(false, part.next(), 7, true);
      }
      seen.append(part.text());
      from = part.next();
    }
    assertThat(seen).hasToString(written.toString());
    assertThat(Files.size(path) + Files.size(folder.resolve("w.out.1"))).isLessThan(100);
  }

  @Test
  @DisplayName("the retained output is the most recent, without gaps")
  void nothingIsLostButTheOldest() throws IOException {
    StringBuilder written = new StringBuilder();
    for (int line = 0; line < 1000; line++) {
      String text = "line " + line + "\n";
      written.append(text);
      write(text);
      log.rotate(500);
    }
    String kept = Files.readString(folder.resolve("w.out.1")) + Files.readString(path);
    assertThat(kept).hasSizeGreaterThan(500);
    assertThat(written.toString()).endsWith(kept);
    assertThat(kept).endsWith(read(-1).text());
  }

  @Test
  @DisplayName("a log stays bounded while a process that is unaware of rotation appends to it")
  void writerAppends() throws Exception {
    int limit = 10_000;
    try (BufferedWriter writer =
        Files.newBufferedWriter(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> append(writer, 50_000));
      List<Long> copies = new ArrayList<>();
      while (!writing.isDone()) {
        if (log.rotate(limit)) {
          copies.add(Files.size(folder.resolve("w.out.1")));
        }
      }
      writing.join();
      write("the last line\n");
      log.rotate(limit);
      assertThat(copies).hasSizeGreaterThan(1);
      assertThat(Files.size(path)).isLessThanOrEqualTo(limit);
      assertThat(copies.get(0)).isGreaterThanOrEqualTo(limit);
      String kept = Files.readString(folder.resolve("w.out.1")) + Files.readString(path);
      assertThat(kept).endsWith("the last line\n").doesNotContain("\u0000");
    }
  }

  private static void append(BufferedWriter writer, int lines) {
    try {
      for (int line = 0; line < lines; line++) {
        writer.write("line " + line + "\n");
        writer.flush();
      }
    } catch (IOException failure) {
      throw new java.io.UncheckedIOException(failure);
    }
  }

  @Test
  @DisplayName("The tail starts at a line boundary, and extends into the rotated copy")
  void tail() throws IOException {
    write("one\ntwo\nthree\n");
    assertThat(log.read(false, -1, 8, true).text()).isEqualTo("three\n");
    log.rotate(10);
    write("four\n");
    assertThat(log.read(false, -1, 12, true).text()).isEqualTo("three\nfour\n");
    assertThat(log.read(true, -1, ALL, true).text()).isEqualTo("three\n");
  }

  @Test
  @DisplayName("A read never splits a character, and tolerates invalid UTF-8")
  void characters() throws IOException {
    write("grün €\n");
    long from = 0;
    StringBuilder text = new StringBuilder();
    for (LogPart part = log.read(false, 0, 4, true);
        from < part.end();
        part = log.read(false, from, 4, true)) {
      text.append(part.text());
      from = part.next();
    }
    assertThat(text).hasToString("grün €\n");

    Files.write(path, new byte[] {'a', (byte) 0xE2});
    assertThat(new LogFile(path).read(false, 0, ALL, false).text()).isEqualTo("a");
    assertThat(new LogFile(path).read(false, 1, ALL, false).next()).isEqualTo(2);
  }

  @Test
  @DisplayName(
      "Reading beyond the end returns nothing, and the rotated copy is still used after a restart")
  void beyond() throws IOException {
    write("one\n");
    assertThat(read(99)).isEqualTo(new LogPart("", 4, 4, true));
    write("two\n");
    log.rotate(4);
    LogFile again = new LogFile(path);
    assertThat(again.read(false, 0, ALL, false)).isEqualTo(new LogPart("two\n", 4, 4, false));
  }
}
