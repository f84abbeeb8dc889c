package dev.vertxmesh.host.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.Samples;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@DisplayName("The state of a proc")
class LaunchedProcTest {

  private static final Cause SILENT = Cause.of(DetectedBy.PING, "it did not answer for 10 s");
  private static final Cause NEVER_RAN = Cause.of(DetectedBy.REQUEST, "never ran");
  private static final LaunchedProc.State STARTING = LaunchedProc.State.starting("procs-2", 2, 4);

  private static Optional<LaunchedProc.State> move(LaunchedProc.State from, Status to) {
    return switch (to) {
      case RUNNING, STOPPING -> from.live(to);
      case STOPPED -> exited(from, 0);
      case FAILED -> exited(from, 137);
      default -> from.givenUp(to, SILENT, Samples.NOON);
    };
  }

  private static Optional<LaunchedProc.State> exited(LaunchedProc.State from, int code) {
    return from.exited(new Exit(code), List.of("last line"), Samples.FOUND, Samples.NOON);
  }

  private static LaunchedProc.State asked() {
    return STARTING.live(Status.STOPPING).orElseThrow();
  }

  @ParameterizedTest(name = "{0} to {1}: {2}")
  @CsvSource({
    "INITIALIZING, RUNNING,  RUNNING",
    "INITIALIZING, STOPPING, STOPPING",
    "INITIALIZING, FAILED,   FAILED",
    "INITIALIZING, TIMEOUT,  TIMEOUT",
    "RUNNING,      RUNNING,  ",
    "RUNNING,      STOPPING, STOPPING",
    "RUNNING,      STOPPED,  STOPPED",
    "RUNNING,      FAILED,   FAILED",
    "RUNNING,      TIMEOUT,  TIMEOUT",
    "STOPPING,     RUNNING,  ",
    "STOPPING,     STOPPING, ",
    "STOPPING,     FAILED,   STOPPED",
    "STOPPED,      STOPPING, ",
    "STOPPED,      FAILED,   ",
    "FAILED,       RUNNING,  ",
    "FAILED,       TIMEOUT,  ",
    "TIMEOUT,      STOPPED,  "
  })
  @DisplayName("the status only moves forward, and each change increases the generation")
  void moves(Status from, Status to, Status reached) {
    LaunchedProc.State before = move(STARTING, from).orElse(STARTING);
    Optional<LaunchedProc.State> after = move(before, to);
    assertThat(after.map(next -> next.state().status())).isEqualTo(Optional.ofNullable(reached));
    after.ifPresent(
        next -> {
          assertThat(next.state().generation()).isEqualTo(before.state().generation() + 1);
          assertThat(next.state().incarnation()).isEqualTo(4);
        });
  }

  @Test
  @DisplayName("begins as initializing, in its incarnation")
  void first() {
    assertThat(STARTING.report().ranks()).isEqualTo(Ranks.of(2));
    assertThat(STARTING.state().status()).isEqualTo(Status.INITIALIZING);
    assertThat(STARTING.state().incarnation()).isEqualTo(4);
  }

  @Test
  @DisplayName("an unrequested exit carries its code, output and classification")
  void unaskedExit() {
    MeshEvent event = exited(STARTING, 1).orElseThrow().state().event().orElseThrow();
    assertThat(event)
        .hasToString(
            "proc procs-2 failed: the process (pid 4711 on host-2) exited with non-zero code 1");
    assertThat(event.cause().exit()).contains(new Exit(1));
    assertThat(event.cause().output()).containsExactly("last line");
  }

  @ParameterizedTest
  @EnumSource(
      value = Status.class,
      names = {"STOPPED", "FAILED", "TIMEOUT"})
  @DisplayName("any requested exit is a stop, with the exit status in its detail")
  void askedEnds(Status end) {
    LaunchedProc.State ended = move(asked(), end).orElseThrow();
    assertThat(ended.state().status()).isEqualTo(Status.STOPPED);
    assertThat(ended.state().event().orElseThrow().cause().message())
        .startsWith("the process ")
        .contains("was asked to stop and ");
  }

  @Test
  @DisplayName("a process that does not answer has timed out, unless it was asked to stop")
  void timedOut() {
    assertThat(timedOut(STARTING).state().status()).isEqualTo(Status.TIMEOUT);
    assertThat(timedOut(asked()).state().status()).isEqualTo(Status.STOPPED);
    assertThat(exited(timedOut(STARTING), 137)).as("it has ended already").isEmpty();
  }

  private static LaunchedProc.State timedOut(LaunchedProc.State from) {
    return from.givenUp(Status.TIMEOUT, SILENT, Samples.NOON).orElseThrow();
  }

  @Test
  @DisplayName(
      "after a stop request, a proc counts as stopped with any exit code or signal, or without a"
          + " process")
  void stopped() {
    Cause killed = Cause.of(DetectedBy.REQUEST, "ended by KILL").exited(new Exit(137));
    LaunchedProc.State ended = asked().stopped(killed, Samples.NOON).orElseThrow();
    assertThat(ended.state().status()).isEqualTo(Status.STOPPED);
    assertThat(ended.state().event().orElseThrow().cause()).isEqualTo(killed);

    LaunchedProc.State withdrawn = asked().stopped(NEVER_RAN, Samples.NOON).orElseThrow();
    assertThat(withdrawn.state().event().orElseThrow().cause()).isEqualTo(NEVER_RAN);

    assertThat(STARTING.stopped(NEVER_RAN, Samples.NOON)).as("not asked").isEmpty();
    assertThat(ended.stopped(NEVER_RAN, Samples.NOON)).as("gone already").isEmpty();
  }
}
