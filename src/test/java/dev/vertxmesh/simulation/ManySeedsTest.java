package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The long searches for a failing seed. {@link RandomRunsTest} replays what they find. */
@Tag("computing")
class ManySeedsTest {

  @Test
  @Tag("full")
  void invariantsHoldFromARandomSeed() {
    Batch batch = Batch.range(ThreadLocalRandom.current().nextLong(1, 1_000_000_000), 5_000);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  @Tag("endurance")
  void invariantsHoldForManySeeds() {
    Batch batch = Batch.range(1, 100_000);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }
}
