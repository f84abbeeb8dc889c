package dev.vertxmesh.host;

import static dev.vertxmesh.host.HostFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.protocol.HostMessages.Drill.Fault;
import dev.vertxmesh.protocol.HostMessages.HostState;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ProcDiagnosticsTest {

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

  private HostState.Proc startProc(Object... settings) {
    host.start(settings);
    host.up(Ranks.of(0));
    return host.describe().procs().get(0);
  }

  private Future<Drill.Started> drill(String proc, Fault fault, Duration duration) {
    return host.ask(Action.DRILL, new Drill(proc, fault, duration), Drill.Started.class);
  }

  private static void assertRefused(ErrorCode refusal, String sentence, Future<?> asked) {
    assertThatExceptionOfType(RequestRejectedException.class)
        .isThrownBy(() -> get(asked))
        .matches(why -> why.refusal() == refusal)
        .withMessageContaining(sentence);
  }

  private static boolean isFrozen(long pid) throws IOException {
    String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
    return stat.startsWith("T", stat.lastIndexOf(')') + 2);
  }

  @Test
  @DisplayName("A host refuses drills unless its setting allows them")
  void refusal() {
    HostState.Proc proc = startProc();
    assertRefused(
        ErrorCode.FORBIDDEN, "set mesh.host.drills = true", drill(proc.id(), Fault.KILL, null));
    assertThat(host.told(0).orElseThrow().status()).isEqualTo(Status.RUNNING);
  }

  @Test
  @DisplayName("A killed proc is reported as any other that dies from signal 9")
  void kill() {
    HostState.Proc proc = startProc("mesh.host.drills", "true");
    assertRefused(ErrorCode.NOT_FOUND, "no proc 'nobody'", drill("nobody", Fault.KILL, null));

    Drill.Started started = get(drill(proc.id(), Fault.KILL, null));

    assertThat(started.proc()).isEqualTo(proc.id());
    assertThat(proc.pid()).contains(started.pid());
    assertThat(host.awaitStatus(0, Status.FAILED).event().orElseThrow().cause().message())
        .contains("killed by signal 9 (KILL)");
    assertRefused(ErrorCode.NOT_FOUND, "runs no proc", drill(proc.id(), Fault.KILL, null));
  }

  @Test
  @DisplayName("A frozen proc resumes when the time is over; a later freeze replaces an earlier")
  void freezeAndThaw() {
    HostState.Proc proc = startProc("mesh.host.drills", "true", "mesh.hang-timeout", "0");
    long pid = get(drill(proc.id(), Fault.FREEZE, Duration.ofHours(1))).pid();
    await().atMost(HostFixture.LIMIT).until(() -> isFrozen(pid));

    get(drill(proc.id(), Fault.FREEZE, Duration.ofMillis(1)));

    await().atMost(HostFixture.LIMIT).until(() -> !isFrozen(pid));
  }

  @Test
  @DisplayName("A host that stops thaws its procs first, so that they shut down gracefully")
  void stopWhileFrozen() {
    host.behaving("obedient");
    HostState.Proc proc = startProc("mesh.host.drills", "true", "mesh.hang-timeout", "0");
    long pid = get(drill(proc.id(), Fault.FREEZE, Duration.ofHours(1))).pid();
    await().atMost(HostFixture.LIMIT).until(() -> isFrozen(pid));

    host.undeploy();

    assertThat(host.told(0).orElseThrow().event().orElseThrow().cause().message())
        .contains("its host is stopping")
        .doesNotContain("KILL");
  }
}
