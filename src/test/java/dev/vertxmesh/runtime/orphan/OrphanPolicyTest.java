package dev.vertxmesh.runtime.orphan;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.orphan.OrphanPolicy.Agents;
import dev.vertxmesh.runtime.orphan.OrphanPolicy.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OrphanPolicyTest {

  private static final Duration LEASE = ofSeconds(60);

  private final OrphanPolicy policy = new OrphanPolicy(Duration.ZERO);

  private Verdict probe(boolean isMember, Agents ranks, Duration now) {
    policy.onUnansweredProbe(LEASE, now);
    return policy.judge(LEASE, isMember, ranks);
  }

  @ParameterizedTest
  @CsvSource({
    "true, STOPPED, 20, ORPHAN",
    "true, RUNNING, 75, NO_ORPHAN",
    "false, STOPPED, 20, ORPHAN"
  })
  void meshIsNotJudgedUntilItsControllerTimesOut(
      boolean isMember, Agents ranks, int seconds, Verdict verdict) {
    for (int now = 0; now < seconds; now++) {
      assertThat(probe(isMember, ranks, ofSeconds(now))).isEqualTo(Verdict.UNDECIDED);
    }
    assertThat(probe(isMember, ranks, ofSeconds(seconds))).isEqualTo(verdict);
  }

  @ParameterizedTest
  @CsvSource({"true, UNREACHABLE", "false, UNREACHABLE", "false, RUNNING"})
  void orphanStaysWhileItsRanksMayRun(boolean isMember, Agents ranks) {
    for (int now = 0; now < 600; now++) {
      assertThat(probe(isMember, ranks, ofSeconds(now))).isEqualTo(Verdict.UNDECIDED);
    }
  }

  @Test
  void observerStallDoesNotCountAsUnreachableTime() {
    assertThat(probe(false, Agents.STOPPED, Duration.ofMinutes(10))).isEqualTo(Verdict.UNDECIDED);
  }
}
