package dev.vertxmesh.registry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.registry.Majority.Verdict;
import dev.vertxmesh.registry.Majority.Voter;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("which side of a partition has quorum")
class MajorityTest {

  private static final Voter OLDEST = voter("alpha", 1);
  private static final Voter SECOND = voter("beta", 2);
  private static final Voter THIRD = voter("gamma", 3);
  private static final Voter LAST = voter("delta", 4);

  private static Voter voter(String name, int started) {
    return new Voter(name, "node-" + name, "10.0.0." + started + ":5701", at(started));
  }

  private static Instant at(int second) {
    return Instant.parse("2026-01-02T03:04:05Z").plusSeconds(second);
  }

  private static Verdict judge(List<Voter> voters, Voter... present) {
    Set<String> nodes = Set.copyOf(List.of(present).stream().map(Voter::node).toList());
    return Majority.judge(voters, nodes::contains);
  }

  @Test
  @DisplayName("if fewer than half of the hosts are unreachable, only the others have quorum")
  void majority() {
    List<Voter> three = List.of(OLDEST, SECOND, THIRD);
    assertThat(judge(three, OLDEST, SECOND, THIRD).holds()).isTrue();
    assertThat(judge(three, SECOND, THIRD).holds()).isTrue();
    assertThat(judge(three, OLDEST).holds()).isFalse();
    assertThat(judge(three, OLDEST).reason())
        .isEqualTo("2 of 3 hosts are unreachable (beta, gamma)");
  }

  @Test
  @DisplayName("in an even split, the half with the oldest host has quorum")
  void tie() {
    assertThat(judge(List.of(OLDEST, SECOND), OLDEST).holds()).isTrue();
    assertThat(judge(List.of(OLDEST, SECOND), SECOND).holds()).isFalse();
    List<Voter> four = List.of(LAST, THIRD, SECOND, OLDEST);
    assertThat(judge(four, OLDEST, LAST).holds()).isTrue();
    assertThat(judge(four, SECOND, THIRD).holds()).isFalse();
  }

  @Test
  @DisplayName("a cluster without voting hosts always has quorum")
  void noVoters() {
    assertThat(judge(List.of()).holds()).isTrue();
    assertThat(judge(List.of()).reason()).isEmpty();
  }
}
