package dev.vertxmesh.host.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence.Memory;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.Samples;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExitClassifierTest {

  @ParameterizedTest(name = "exit {0}, asked {1}: {2}")
  @CsvSource({
    "0,   false, STOPPED, the process exited cleanly",
    "1,   false, FAILED,  the process exited with non-zero code 1",
    "137, false, FAILED,  the process was killed by signal 9 (KILL)",
    "0,   true,  STOPPED, the process was asked to stop and exited cleanly",
    "1,   true,  STOPPED, the process was asked to stop and exited with non-zero code 1",
    "143, true,  STOPPED, the process was asked to stop and was killed by signal 15 (TERM)"
  })
  @DisplayName("an exit is a failure unless it is clean or was requested")
  void ended(int code, boolean asked, Status status, String message) {
    ExitClassifier verdict = ExitClassifier.of(new Exit(code), Samples.FOUND, asked);
    assertThat(verdict.status()).isEqualTo(status);
    assertThat(verdict.message().replace(" (pid 4711 on host-2)", "")).isEqualTo(message);
  }

  @ParameterizedTest(name = "code {0}, signalled {1}, counter risen {2}: {3}")
  @CsvSource({
    "137, false, true,  PROBABLY_KILLED",
    "137, true,  true,  NO_SIGN",
    "137, false, false, NO_SIGN",
    "143, false, true,  NO_SIGN",
    "9,   false, true,  NO_SIGN",
    "0,   false, true,  NO_SIGN",
    "3,   false, false, NO_SIGN"
  })
  @DisplayName(
      "a SIGKILL is attributed to the OOM killer only if the host did not send it and the counter"
          + " has risen")
  void memory(int code, boolean signalled, boolean risen, Memory memory) {
    assertThat(ExitClassifier.memory(new Exit(code), List.of(), signalled, risen))
        .isEqualTo(memory);
  }

  @Test
  @DisplayName(
      "an out-of-memory exit is recognized by the JVM's output, not by the exit code alone")
  void ranOut() {
    List<String> output =
        List.of("takes actors", "Terminating due to java.lang.OutOfMemoryError: Java heap space");
    assertThat(ExitClassifier.memory(new Exit(3), output, false, false)).isEqualTo(Memory.RAN_OUT);
    assertThat(ExitClassifier.memory(new Exit(1), output, false, false)).isEqualTo(Memory.NO_SIGN);
  }
}
