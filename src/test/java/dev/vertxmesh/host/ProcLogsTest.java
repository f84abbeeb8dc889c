package dev.vertxmesh.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcLogsTest {

  @TempDir Path folder;

  private void write(String name, int second) throws IOException {
    Path file = Files.writeString(folder.resolve(name), name + "\n");
    Files.setLastModifiedTime(file, FileTime.fromMillis(second * 1000L));
  }

  private List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  @DisplayName("A folder that is not there holds no logs")
  void missing() throws IOException {
    assertThat(new ProcLogs.Folder(folder.resolve("none"), 10, 1).procs()).isEmpty();
  }

  @Test
  @DisplayName("Procs are found by any of their log files, and unrelated files are ignored")
  void procs() throws IOException {
    write("w.0.e1.out", 1);
    write("w.0.e1.2.err", 1);
    write("w.1.e1.out.1", 1);
    write("w.2.e1.hs_err.log", 1);
    write("notes.txt", 1);
    assertThat(new ProcLogs.Folder(folder, 10, 1).procs())
        .containsExactly("w.0.e1", "w.0.e1.2", "w.1.e1", "w.2.e1");
  }

  @Test
  @DisplayName("only the most recently exited procs keep their files")
  void retention() throws IOException {
    write("w.0.e1.out", 1);
    write("w.0.e1.out.1", 1);
    write("w.0.e1.err", 1);
    write("w.0.e1.hs_err.log", 1);
    write("w.0.e1.2.out", 9);
    write("w.1.e1.out", 2);
    write("w.1.e1.err", 8);
    write("w.2.e1.out", 3);
    write("live.out", 0);
    ProcLogs.Folder logs = new ProcLogs.Folder(folder, 10, 2);

    logs.forget(Set.of("w.0.e1", "w.0.e1.2", "w.1.e1", "w.2.e1"));

    assertThat(names()).containsExactly("live.out", "w.0.e1.2.out", "w.1.e1.err", "w.1.e1.out");
    assertThat(logs.read(tail("w.0.e1"), false)).isEmpty();
  }

  @Test
  @DisplayName("each log is rotated independently")
  void rotates() throws IOException {
    write("w.0.e1.out", 1);
    Files.writeString(folder.resolve("w.0.e1.err"), "short\n");
    ProcLogs.Folder logs = new ProcLogs.Folder(folder, 8, 2);
    logs.rotateLogs(logs.procs());
    assertThat(names()).containsExactly("w.0.e1.err", "w.0.e1.out", "w.0.e1.out.1");
    assertThat(folder.resolve("w.0.e1.out.1")).hasSize(8);
  }

  private static ReadLog tail(String proc) {
    return new ReadLog(proc, LogStream.OUT, false, ReadLog.TAIL, ReadLog.MOST_BYTES);
  }
}
