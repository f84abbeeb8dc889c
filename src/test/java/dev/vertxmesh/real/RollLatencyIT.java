package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Repeats the rolling updates while no other test runs, and limits how long an ask may wait. */
@Tag("timed")
class RollLatencyIT extends RollIT {

  @AfterEach
  void noAskWaitsLongerThanARestart() {
    assertThat(slowest)
        .as("an ask waits for a stop and a start of actors, which takes this machine %s", slow)
        .isLessThan(slow.plusSeconds(1));
  }
}
