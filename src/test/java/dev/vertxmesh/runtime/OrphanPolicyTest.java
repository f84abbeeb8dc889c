package dev.vertxmesh.runtime;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.runtime.OrphanPolicy.Agents;
import dev.vertxmesh.runtime.OrphanPolicy.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OrphanPolicyTest {

  private static final Duration LEASE = ofSeconds(60);

  private final OrphanPolicy policy = new OrphanPolicy(Duration.ZERO);

  @ParameterizedTest
  @CsvSource({
    "true, STOPPED, 20, ORPHAN",
    "true, UNREACHABLE, 75, ORPHAN",
    "true, RUNNING, 75, NO_ORPHAN",
    "true, NOT_ASKED, 75, NO_ORPHAN",
    "false, STOPPED, 20, ORPHAN",
    "false, UNREACHABLE, 75, ORPHAN",
    "false, RUNNING, 75, ORPHAN",
    "false, NOT_ASKED, 75, ORPHAN"
  })
  void meshIsNotDeclaredOrphanedUntilItsControllerTimesOut(
      boolean isMember, Agents agents, int seconds, Verdict verdict) {
    for (int now = 0; now < seconds; now++) {
      assertThat(policy.onUnansweredProbe(LEASE, isMember, agents, ofSeconds(now)))
          .isEqualTo(Verdict.UNDECIDED);
    }
    assertThat(policy.onUnansweredProbe(LEASE, isMember, agents, ofSeconds(seconds)))
        .isEqualTo(verdict);
  }

  @Test
  void observerStallDoesNotCountAsUnreachableTime() {
    assertThat(policy.onUnansweredProbe(LEASE, false, Agents.STOPPED, Duration.ofMinutes(10)))
        .isEqualTo(Verdict.UNDECIDED);
  }
}
