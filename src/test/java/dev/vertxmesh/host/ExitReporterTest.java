package dev.vertxmesh.host;

import static dev.vertxmesh.host.HostFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Exit.ExitEvidence.Memory;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.process.ProcessGroup;
import io.vertx.core.Future;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ExitReporterTest {

  private static final Ranks FIRST = Ranks.of(0);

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

  @Test
  @DisplayName("A failing launch command fails the rank, with its exit code and last output")
  void commandFails() {
    host.running("sh", "-c", "echo no such thing >&2; exit 3").start();

    host.spawn(Ranks.of(2));
    Future<StateReport> waiting =
        host.ask(
            Action.WAIT_STATUS,
            new WaitStatus(HostFixture.MESH, Status.RUNNING, HostFixture.LIMIT),
            StateReport.class);

    Cause cause = cause(host.awaitStatus(2, Status.FAILED));
    assertThat(cause.learned()).isEqualTo(Cause.DetectedBy.START);
    assertThat(cause.message()).contains("rank 2 of procs", "code 3", "no such thing");
    assertThat(cause.exit()).contains(new Exit(3));
    assertThat(cause.output()).containsExactly("no such thing");
    assertThat(get(waiting).states()).as("answers the waiters").hasSize(1);
  }

  @Test
  @DisplayName("A process that exits before it is ready has failed, even with exit code 0")
  void exitsBeforeReady() {
    host.running("false").start();
    host.spawn(FIRST);
    assertThat(cause(host.awaitStatus(0, Status.FAILED)).exit()).contains(new Exit(1));

    host.running("true");
    host.spawn(Ranks.of(1));
    assertThat(cause(host.awaitStatus(1, Status.FAILED)).message())
        .contains("rank 1", "before it was ready: exited cleanly", "it wrote nothing");
  }

  @Test
  @DisplayName("A missing executable fails the rank, and the cause names the rank")
  void noSuchProgram() {
    host.running("/no/such/program").start();

    host.spawn(FIRST);

    assertThat(cause(host.awaitStatus(0, Status.FAILED)).message()).contains("rank 0 of procs");
  }

  @Test
  @DisplayName("A proc that is not ready in time is reported as failed and killed")
  void notReadyInTime() {
    host.behaving("silent").start("mesh.host.spawn-ready-timeout", "1s");

    host.spawn(FIRST);
    await().atMost(HostFixture.LIMIT).until(() -> host.describe().procs().get(0).pid().isPresent());
    long pid = host.pid(0);

    Cause cause = cause(host.awaitStatus(0, Status.FAILED));
    assertThat(cause.message()).contains("rank 0 of procs", "not ready within");
    await().atMost(HostFixture.LIMIT).until(() -> !ProcessGroup.isAlive(pid));
    assertThat(host.toldStatuses(0))
        .startsWith(Status.INITIALIZING)
        .containsOnlyOnce(Status.FAILED);
  }

  @Test
  @DisplayName("A proc that cannot be registered fails with just the registry's error")
  void notEntered() {
    host.directory.entering = Future.failedFuture("the registry does not answer");
    host.start();

    host.spawn(FIRST);

    assertThat(cause(host.awaitStatus(0, Status.FAILED)).message())
        .isEqualTo("rank 0 of procs: the registry does not answer");
  }

  @Test
  @DisplayName("SIGKILL of a proc: Failed, signal 9, with its last output, reported once")
  void killedByHand() throws Exception {
    host.start();
    host.up(FIRST);
    long pid = host.pid(0);

    host.signal(0, "KILL");

    Cause cause = cause(host.awaitStatus(0, Status.FAILED));
    assertThat(cause.learned()).isEqualTo(Cause.DetectedBy.PROCESS_EXIT);
    assertThat(cause.message())
        .isEqualTo("the process (pid " + pid + " on alpha) was killed by signal 9 (KILL)");
    assertThat(cause.output()).containsExactly("proc procs.0.e1 is here");
    assertThat(host.toldStatuses(0))
        .containsExactly(Status.INITIALIZING, Status.RUNNING, Status.FAILED);
  }

  @Test
  @DisplayName("SIGKILL with a risen OOM counter is reported as probably out of memory")
  void killedForLackOfMemory() throws Exception {
    Path groups = Files.createDirectories(host.machine().resolve("proc/self")).resolve("cgroup");
    Files.writeString(groups, "0::/box\n");
    Path box = Files.createDirectories(host.machine().resolve("sys/fs/cgroup/box"));
    Path events = Files.writeString(box.resolve("memory.events"), "oom 0\noom_kill 4\n");
    host.start();
    host.up(Ranks.range(0, 2));
    host.signal(0, "KILL");
    Cause byHand = cause(host.awaitStatus(0, Status.FAILED));

    Files.writeString(events, "oom 1\noom_kill 5\n");
    host.signal(1, "KILL");

    MeshEvent event = host.awaitStatus(1, Status.FAILED).event().orElseThrow();
    assertThat(event.toString())
        .startsWith("proc procs.1.e1 failed: the process (pid ")
        .endsWith(
            " on alpha) was killed by signal 9 (KILL), probably by the kernel for lack of memory");
    assertThat(event.cause().postMortem().orElseThrow().memory()).isEqualTo(Memory.PROBABLY_KILLED);
    assertThat(byHand.postMortem().orElseThrow().memory()).isEqualTo(Memory.NO_SIGN);
  }

  @Test
  @DisplayName(
      "The report of a killed proc has its identity, and its start, last heartbeat and exit times")
  void postMortem() throws Exception {
    Instant before = Instant.now();
    host.start();
    host.up(FIRST);
    long pid = host.pid(0);

    host.signal(0, "KILL");

    MeshEvent event = host.awaitStatus(0, Status.FAILED).event().orElseThrow();
    ExitEvidence found = event.cause().postMortem().orElseThrow();
    assertThat(found.pid()).isEqualTo(pid);
    assertThat(found.host()).isEqualTo(HostFixture.HOST);
    assertThat(found.crashReport()).isEmpty();
    assertThat(found.startedAt()).isAfter(before.minusSeconds(1));
    assertThat(found.lastSeenAt().orElseThrow()).isAfter(found.startedAt());
    assertThat(found.endedAt().orElseThrow()).isAfter(found.lastSeenAt().orElseThrow());
    assertThat(event.time()).isAfterOrEqualTo(found.endedAt().orElseThrow());
  }

  @Test
  @DisplayName("A JVM that crashes: Failed by signal 6, with the path of its report")
  void crashed() throws Exception {
    host.start();
    host.up(FIRST);

    host.signal(0, "SEGV");

    Cause cause = cause(host.awaitStatus(0, Status.FAILED));
    assertThat(cause.message()).endsWith("was killed by signal 6 (ABRT), a crash of the JVM");
    assertThat(Path.of(cause.postMortem().orElseThrow().crashReport().orElseThrow()))
        .isEqualTo(home.resolve("logs/alpha/procs.0.e1.hs_err.log"))
        .content()
        .contains("SIGSEGV");
  }

  @Test
  @DisplayName(
      "An out-of-memory JVM is reported as such, unlike a program that merely exits with code 3")
  void outOfMemory() {
    host.behaving("greedy").start();
    host.spawn(FIRST);
    Cause greedy = cause(host.awaitStatus(0, Status.FAILED));
    assertThat(greedy.message()).contains("exited with non-zero code 3, out of memory");
    assertThat(greedy.postMortem().orElseThrow().memory()).isEqualTo(Memory.RAN_OUT);

    host.behaving("ready");
    host.up(Ranks.of(1));
    host.exit("procs.1.e1", 3);
    Cause other = cause(host.awaitStatus(1, Status.FAILED));
    assertThat(other.message()).endsWith("exited with non-zero code 3: told to exit");
    assertThat(other.postMortem().orElseThrow().memory()).isEqualTo(Memory.NO_SIGN);
  }

  @Test
  @DisplayName("Exit code 1 is a failure and 0 is a stop, and the proc's final message is reported")
  void exitCodes() {
    host.start();
    host.up(Ranks.range(0, 2));

    host.exit("procs.0.e1", 1);
    host.exit("procs.1.e1", 0);

    Cause failed = cause(host.awaitStatus(0, Status.FAILED));
    assertThat(failed.message())
        .startsWith("the process (pid ")
        .endsWith(" on alpha) exited with non-zero code 1: told to exit");
    assertThat(failed.postMortem().orElseThrow().lastWords()).contains("told to exit");
    assertThat(cause(host.awaitStatus(1, Status.STOPPED)).message())
        .endsWith(" exited cleanly: told to exit");
  }

  @Test
  @DisplayName(
      "A proc frozen by SIGSTOP times out and is killed, and the report explains the missing dump")
  void hangs() throws Exception {
    host.start("mesh.hang-timeout", "1s");
    host.up(FIRST);
    long pid = host.pid(0);

    host.signal(0, "STOP");
    Cause cause = cause(host.awaitStatus(0, Status.TIMEOUT));

    assertThat(cause.learned()).isEqualTo(Cause.DetectedBy.PING);
    assertThat(cause.message()).contains("not answered for", "1000 ms", "no thread dump");
    await().atMost(HostFixture.LIMIT).until(() -> !ProcessGroup.isAlive(pid));
    assertThat(host.states(HostFixture.MESH).states().get(0).state().status())
        .isEqualTo(Status.TIMEOUT);
  }

  @Test
  @DisplayName("A hang report is forwarded to its receivers, and the proc keeps running")
  void forwardsHangReports() {
    host.start();
    host.up(FIRST);

    host.hang("procs.0.e1", "{\"message\": 7}");
    host.hang("procs.0.e1", Json.toBuffer(hang(false)).toString());

    await().atMost(HostFixture.LIMIT).until(() -> host.reports.contains(hang(false).report()));
    assertThat(host.states(HostFixture.MESH).states().get(0).state().status())
        .isEqualTo(Status.RUNNING);
  }

  @Test
  @DisplayName("A proc that asks to be terminated is killed after its hang report is forwarded")
  void endsAsTheWatchdogAsks() {
    host.start();
    host.up(FIRST);
    long pid = host.pid(0);

    host.hang("procs.0.e1", Json.toBuffer(hang(true)).toString());

    Cause cause = cause(host.awaitStatus(0, Status.TIMEOUT));
    assertThat(cause.learned()).isEqualTo(Cause.DetectedBy.PING);
    assertThat(cause.message())
        .isEqualTo(
            "loop-1 is blocked; the process is terminated, because mesh.hang-action = end-proc");
    assertThat(host.reports).contains(hang(true).report());
    await().atMost(HostFixture.LIMIT).until(() -> !ProcessGroup.isAlive(pid));
  }

  private static HangReport hang(boolean end) {
    ResourceState state = ResourceState.of(Status.RUNNING, 1, 0);
    StateReport report =
        new StateReport("scores", "procs.0.e1", true, List.of(new RankReport(Ranks.of(5), state)));
    return new HangReport("loop-1 is blocked", end, report);
  }

  @Test
  @DisplayName(
      "if all procs miss heartbeats, the host reports itself as degraded and then times them out")
  void allSilent() throws Exception {
    host.start("mesh.hang-timeout", "1s", "mesh.observer.hold", "1s");
    host.up(Ranks.range(0, 2));

    host.signalBoth(0, 1, "STOP");

    assertThat(cause(host.awaitStatus(0, Status.TIMEOUT)).learned()).isEqualTo(DetectedBy.PING);
    host.awaitStatus(1, Status.TIMEOUT);
    assertThat(host.warned(Kind.OBSERVER_DEGRADED)).contains(Ranks.range(0, 2));
  }

  @Test
  @DisplayName("A stop asks the proc's agent first, and the Stopped event includes the exit code")
  void stopsByItself() {
    host.start("mesh.process.exit-timeout", "1h");
    host.up(FIRST);
    host.awaitListening("procs.0.e1");
    get(
        ActionConsumer.at(host.vertx, Addresses.proc("procs.0.e1"))
            .on(
                Action.STOP_ALL,
                StopAll.class,
                order -> {
                  host.exit("procs.0.e1", 1);
                  return Future.succeededFuture(Ack.YES);
                })
            .open());

    host.stop(FIRST, HostFixture.LIMIT);

    Cause cause = cause(host.awaitStatus(0, Status.STOPPED));
    assertThat(cause.message()).isEqualTo("it was stopped (enough): exit code 1");
    assertThat(cause.exit()).contains(new Exit(1));
    assertThat(host.toldStatuses(0))
        .containsExactly(Status.INITIALIZING, Status.RUNNING, Status.STOPPING, Status.STOPPED);
  }

  @Test
  @DisplayName("A proc whose agent is unknown to the cluster is stopped over the control socket")
  void stopsOverControlSocket() {
    host.behaving("obedient").start("mesh.process.exit-timeout", "1h");
    host.up(FIRST);

    host.stop(FIRST, Duration.ofHours(1));

    assertThat(cause(host.awaitStatus(0, Status.STOPPED)).message()).endsWith("exit code 0");
  }

  @Test
  @DisplayName("A proc that ignores the stop request gets SIGTERM after the exit timeout")
  void endsByTerm() {
    host.start();
    host.up(FIRST);

    host.stop(FIRST, Duration.ofHours(1));

    assertThat(cause(host.awaitStatus(0, Status.STOPPED)).message()).endsWith("terminated by TERM");
  }

  @Test
  @DisplayName(
      "A proc that also ignores SIGTERM is killed after both grace periods, and reported as"
          + " Stopped")
  void ignoresTerm() {
    host.behaving("deaf").start("mesh.process.terminate-timeout", "200ms");
    host.up(FIRST);
    get(
        ActionConsumer.at(host.vertx, Addresses.proc("procs.0.e1"))
            .on(Action.STOP_ALL, StopAll.class, order -> Future.succeededFuture())
            .open());

    host.stop(FIRST, Duration.ofMillis(100));

    Cause cause = cause(host.awaitStatus(0, Status.STOPPED));
    assertThat(cause.message()).endsWith("terminated by KILL");
    assertThat(cause.exit().orElseThrow().signal()).hasValue(9);
  }

  @Test
  @DisplayName("A proc that waits for its launch is stopped without ever running")
  void stoppedBeforeItRan() {
    host.behaving("silent").start("mesh.host.launch-concurrency", 1);
    host.spawn(Ranks.range(0, 2));

    host.stop(Ranks.of(1), Duration.ofSeconds(1));

    assertThat(cause(host.awaitStatus(1, Status.STOPPED)).message()).contains("never ran");
    assertThat(host.told(0).orElseThrow().status()).isEqualTo(Status.INITIALIZING);
  }

  @Test
  @DisplayName("Exited procs are removed after the retention, and their mesh with the last one")
  void forgotten() {
    host.running("false").start("mesh.ended.retention", "500ms");
    host.spawn(FIRST);
    host.awaitStatus(0, Status.FAILED);

    await().atMost(HostFixture.LIMIT).until(() -> host.describe().procs().isEmpty());
    assertThat(host.states(HostFixture.MESH).known()).isFalse();
  }

  @Test
  @DisplayName("The number of retained exited procs is limited")
  void fewAreKept() {
    host.running("false").start("mesh.ended.limit", 1);
    host.spawn(Ranks.range(0, 3));

    Ranks.range(0, 3).stream().forEach(rank -> host.awaitStatus(rank, Status.FAILED));
    await().atMost(HostFixture.LIMIT).until(() -> host.describe().procs().size() == 1);
  }

  private static Cause cause(ResourceState state) {
    return state.event().orElseThrow().cause();
  }
}
