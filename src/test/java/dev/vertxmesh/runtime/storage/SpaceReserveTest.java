package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpaceReserveTest {

  @TempDir private Path directory;
  private SpaceReserve reserve;
  private int written;

  @BeforeEach
  void reserveSpace() throws IOException {
    reserve = new SpaceReserve(directory.resolve("reserve"));
    reserve.runWithFallback(() -> {});
  }

  private void writeToFullDisk() throws IOException {
    if (Files.exists(reserve.file())) {
      throw new IOException("No space left on device");
    }
    written++;
  }

  @Test
  void reservedSpaceAllowsRepeatedWritesToAFullDisk() throws IOException {
    reserve.runWithFallback(this::writeToFullDisk);
    reserve.runWithFallback(this::writeToFullDisk);

    assertThat(written).isEqualTo(2);
    assertThat(reserve.file()).hasSize(SpaceReserve.BYTES);
  }

  @Test
  void writeThatFailsAgainIsReportedAndKeepsTheReserve() {
    SpaceReserve.Write broken =
        () -> {
          throw new IOException("Input/output error");
        };

    assertThatThrownBy(() -> reserve.runWithFallback(broken)).hasMessage("Input/output error");
    assertThat(reserve.file()).hasSize(SpaceReserve.BYTES);
  }
}
