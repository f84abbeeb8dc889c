package dev.vertxmesh.host;

import static dev.vertxmesh.host.HostFixture.HOST;
import static dev.vertxmesh.host.HostFixture.LIMIT;
import static dev.vertxmesh.host.HostFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A host reads the logs of its procs for whoever asks")
@Tag("slow")
class HostLogsTest {

  private static final Ranks FIRST = Ranks.of(0);
  private static final String PROC = "procs.0.e1";

  @TempDir Path home;
  private HostFixture host;

  @BeforeEach
  void open() {
    host = new HostFixture(home);
  }

  @AfterEach
  void nothingIsLeftBehind() {
    host.close();
  }

  private Future<LogPart> tryRead(Map<String, Object> request) {
    return host.ask(Action.READ_LOG, request, LogPart.class);
  }

  private LogPart read(LogStream stream, long from) {
    ReadLog request = new ReadLog(PROC, stream, false, from, ReadLog.MOST_BYTES);
    return get(host.ask(Action.READ_LOG, request, LogPart.class));
  }

  private Path log(String name) {
    return home.resolve("logs").resolve(HOST).resolve(name);
  }

  @Test
  @DisplayName("A log is read while the proc lives, and after its death")
  void readsTheLivingAndTheDead() throws Exception {
    host.start().up(FIRST);

    LogPart living = read(LogStream.ERR, ReadLog.TAIL);
    assertThat(living.text()).contains("proc " + PROC + " is here\n");
    assertThat(living.live()).isTrue();
    assertThat(get(tryRead(Map.of("proc", PROC)))).isEqualTo(new LogPart("", 0, 0, true));

    host.signal(0, "KILL");
    host.awaitStatus(0, Status.FAILED);
    await().atMost(LIMIT).until(() -> !read(LogStream.ERR, ReadLog.TAIL).live());
    LogPart dead = read(LogStream.ERR, ReadLog.TAIL);
    assertThat(dead.text()).isEqualTo(living.text());
    assertThat(read(LogStream.ERR, dead.next()))
        .isEqualTo(new LogPart("", dead.next(), dead.next(), false));
  }

  @Test
  @DisplayName("A log stays readable after the host has forgotten the proc or has restarted")
  void outlivesItsProc() {
    host.running("/bin/sh", "-c", "echo last wish >&2; exit 3")
        .start("mesh.ended.retention", "1ms");
    host.spawn(FIRST);
    host.awaitStatus(0, Status.FAILED);
    await().atMost(LIMIT).until(() -> host.describe().procs().isEmpty());
    assertThat(read(LogStream.ERR, ReadLog.TAIL))
        .isEqualTo(new LogPart("last wish\n", 10, 10, false));

    host.undeploy();
    host.start();
    assertThat(read(LogStream.ERR, 5).text()).isEqualTo("wish\n");
  }

  @Test
  @DisplayName("Reading the log of an unknown proc fails with NOT_FOUND")
  void unknownProc() {
    host.start();
    assertThatThrownBy(() -> get(tryRead(Map.of("proc", "nobody"))))
        .isInstanceOf(RequestRejectedException.class)
        .hasMessageContaining("host alpha has no log of a proc 'nobody'")
        .extracting(failure -> ((RequestRejectedException) failure).refusal())
        .isEqualTo(ErrorCode.NOT_FOUND);
  }

  @ParameterizedTest
  @ValueSource(strings = {"../secret", "..", "/etc/passwd", "a/../../secret", "", "a\u0000b"})
  @DisplayName("An invalid proc id is a BAD_REQUEST, which prevents path traversal")
  void noPaths(String proc) throws IOException {
    Files.createDirectories(log("x").getParent());
    Files.writeString(home.resolve("logs").resolve("secret.out"), "secret");
    host.start();
    assertThatThrownBy(() -> get(tryRead(Map.of("proc", proc))))
        .isInstanceOf(RequestRejectedException.class)
        .extracting(failure -> ((RequestRejectedException) failure).refusal())
        .isEqualTo(ErrorCode.BAD_REQUEST);
  }

  @Test
  @DisplayName("An oversized read or an invalid position is a BAD_REQUEST")
  void bounds() {
    host.start();
    assertThatThrownBy(() -> get(tryRead(Map.of("proc", "w", "most-bytes", 262_145))))
        .hasMessageContaining("the maximum is 262144");
    assertThatThrownBy(() -> get(tryRead(Map.of("proc", "w", "from", -2))))
        .hasMessageContaining("'from' is -2");
    assertThatThrownBy(() -> get(tryRead(Map.of("proc", "w", "stream", "middle"))))
        .hasMessageContaining("out, err");
  }

  @Test
  @DisplayName("a growing log is rotated, and reading continues across the rotation")
  void rotatesLogsOfRunningProcs() {
    host.running("/bin/sh", "-c", "i=0; while :; do i=$((i+1)); echo line $i; sleep 0.001; done")
        .start("mesh.host.log-limit", "1kB", "mesh.host.spawn-ready-timeout", "0");
    host.spawn(FIRST);
    await().atMost(LIMIT).until(() -> Files.exists(log(PROC + ".out.1")));

    long end = read(LogStream.OUT, ReadLog.TAIL).end();
    await().atMost(LIMIT).until(() -> read(LogStream.OUT, end).end() > end + 10_000);
    assertThat(log(PROC + ".out").toFile().length()).isLessThan(end + 10_000);
    ReadLog previous = new ReadLog(PROC, LogStream.OUT, true, ReadLog.TAIL, ReadLog.MOST_BYTES);
    assertThat(get(host.ask(Action.READ_LOG, previous, LogPart.class)).text())
        .matches("(?s)(line \\d+\n)+");
  }

  @Test
  @DisplayName("keeps the logs and pid file of a running proc fresh for tmp cleaners")
  void touchesFilesOfRunningProcs() throws IOException {
    host.start().up(FIRST);
    try (Stream<Path> records = Files.list(home.resolve("jvms"))) {
      List<Path> files =
          Stream.concat(
                  Stream.of(log(PROC + ".out"), log(PROC + ".err")),
                  records.filter(file -> file.toString().endsWith(".json")))
              .toList();
      assertThat(files).hasSize(3);
      for (Path file : files) {
        Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
      }
      await()
          .atMost(LIMIT)
          .until(() -> files.stream().noneMatch(file -> file.toFile().lastModified() == 0));
    }
  }

  @Test
  @DisplayName(
      "deletes the logs of exited procs beyond the retention, and keeps those of running procs")
  void deletesOldLogs() throws IOException {
    Files.createDirectories(log("x").getParent());
    Files.writeString(log("old.0.e1.out"), "old");
    Files.writeString(log("old.1.e1.out"), "old");
    host.start("mesh.host.log-retention", "0").up(FIRST);

    await()
        .atMost(LIMIT)
        .until(() -> !Files.exists(log("old.0.e1.out")) && !Files.exists(log("old.1.e1.out")));
    assertThat(read(LogStream.ERR, ReadLog.TAIL).text()).contains("is here");
  }
}
