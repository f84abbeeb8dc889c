package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import ledger.Entry;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** JVMs without Hazelcast, whose clocks differ, with PostgreSQL as their arbiter. */
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class StandbyIT {

  @Test
  void standbysTakeOverWithHigherTokensWhateverTheirClocks() throws IOException {
    try (Fleet fleet = new Fleet("standby", 2, 2)) {
      fleet.withArbiter().withoutHazelcast().withQuorumTimeout(Duration.ofSeconds(8));
      fleet.withClockOffset(Duration.ofHours(1)).start("ahead");
      Node ahead = fleet.awaitSettled();
      Entry first = lastStart(fleet);
      assertThat(Instant.parse(first.time())).isAfter(Instant.now());
      assertThat(fleet.database().write(first.token())).isTrue();

      Node standby = fleet.withClockOffset(Duration.ZERO).launch("exact");
      fleet.load(standby);
      fleet.awaitStandby(standby);

      fleet.freeze(ahead);
      assertThat(fleet.awaitSettled()).isEqualTo(standby);
      assertThat(fleet.database().write(lastStart(fleet).token())).isTrue();
      assertThat(fleet.database().write(first.token())).isFalse();

      // This JVM still has its old controller, which knows nothing of the other one's tokens.
      fleet.thaw(ahead);
      fleet.awaitStandby(ahead);
      fleet.terminate(List.of(standby));
      assertThat(fleet.awaitSettled()).isEqualTo(ahead);

      fleet.assertNeverTwo();
    }
  }

  private static Entry lastStart(Fleet fleet) {
    List<Entry> starts = fleet.audit.since(0, "billing", Kind.STARTED);
    return starts.get(starts.size() - 1);
  }
}
