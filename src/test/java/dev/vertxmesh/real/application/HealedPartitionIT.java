package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("timed")
class HealedPartitionIT {

  /** Long enough for Hazelcast to remove the member, and for TCP to back off. */
  private static final int PARTITION_SECONDS = 29;

  @Test
  void jvmReachesTheSingletonSoonAfterItHasQuorumAgain() throws IOException {
    try (Fleet fleet = new Fleet("healed", 2, 1)) {
      fleet.start("a");
      fleet.start("b");
      fleet.awaitSettled();
      Node isolated = fleet.nodes().get(1);

      isolated.machine().unplug();
      new CompletableFuture<String>()
          .completeOnTimeout("", PARTITION_SECONDS, TimeUnit.SECONDS)
          .join();
      int healed = fleet.audit.mark();
      isolated.machine().plug();
      fleet.awaitEntry(healed, isolated, "readiness", Kind.HEALTHY);
      long readyAt = System.nanoTime();
      fleet.awaitEntry(healed, isolated, "billing", Kind.ANSWERED);

      assertThat(Duration.ofNanos(System.nanoTime() - readyAt)).isLessThan(Duration.ofSeconds(6));
      fleet.audit.assertNeverTwo();
    }
  }
}
