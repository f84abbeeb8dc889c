package dev.vertxmesh.controller.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("when the ranks of a lost node may restart elsewhere")
class LostNodesTest {

  @ParameterizedTest(name = "lease of {0} s: after {1} s")
  @CsvSource({"60, 90", "30, 45", "10, 25", "1, 16"})
  void waitAfterANodeIsLostDependsOnTheLease(int lease, int over) {
    assertThat(LostNodes.waitAfter(Duration.ofSeconds(lease))).hasSeconds(over);
  }
}
