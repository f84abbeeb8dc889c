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
  @Tag("full")
  void invariantsHoldForApplicationsFromARandomSeed() {
    Batch batch = Batch.range(-ThreadLocalRandom.current().nextLong(2_000, 1_000_000_000), 2_000);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }

  @Test
  @Tag("endurance")
  void invariantsHoldForManySeeds() {
    Batch batch = Batch.range(-20_000, 120_001);

    assertThat(batch.hasFailures()).withFailMessage(batch::report).isFalse();
  }
}
