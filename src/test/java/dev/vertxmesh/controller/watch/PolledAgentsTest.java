package dev.vertxmesh.controller.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PolledAgentsTest {

  private final PolledAgents agents =
      new PolledAgents(Duration.ofSeconds(1), Duration.ofSeconds(60));

  private static Duration at(long seconds) {
    return Duration.ofSeconds(seconds);
  }

  @Test
  @DisplayName("an agent has one outstanding poll at most, and can be polled again once it answers")
  void onePollAtATime() {
    assertThat(agents.ask("a", at(0))).isTrue();
    assertThat(agents.ask("a", at(5))).isFalse();
    assertThat(agents.ask("b", at(5))).isTrue();
    assertThat(agents.answered("a")).isFalse();
    assertThat(agents.ask("a", at(5))).isTrue();
  }

  /** It is asked, and does not answer. */
  private boolean misses(boolean gone, long seconds) {
    assertThat(agents.ask("a", at(seconds))).isTrue();
    return agents.missed("a", at(seconds), gone, at(seconds));
  }

  @Test
  @DisplayName("becoming unreachable and becoming reachable are each reported once")
  void reportedOnce() {
    assertThat(misses(false, 0)).isTrue();
    assertThat(misses(false, 1)).isFalse();
    assertThat(agents.answered("a")).isTrue();
    assertThat(agents.answered("a")).isFalse();
    assertThat(misses(false, 2)).isTrue();
  }

  @Test
  @DisplayName("the poll back-off grows to at most a third of the lease")
  void backOffIsBounded() {
    List<Long> waits = new ArrayList<>();
    long asked = 0;
    agents.ask("a", at(0));
    for (int round = 0; round < 40; round++) {
      agents.missed("a", at(asked), false, at(asked));
      long next = asked;
      while (!agents.ask("a", at(next))) {
        next++;
      }
      waits.add(next - asked);
      asked = next;
    }
    assertThat(waits).startsWith(1L, 2L, 4L, 8L, 16L, 20L, 20L).endsWith(20L);
  }

  @Test
  @DisplayName("the back-off limit is at least the poll interval")
  void smallBound() {
    PolledAgents tight = new PolledAgents(Duration.ofSeconds(3), Duration.ofSeconds(3));
    tight.ask("a", at(0));
    tight.missed("a", at(0), false, at(0));
    assertThat(tight.ask("a", at(2))).isFalse();
    assertThat(tight.ask("a", at(3))).isTrue();
  }

  @Test
  @DisplayName("polling works with negative clock values")
  void clockBelowZero() {
    assertThat(agents.ask("a", at(-100))).isTrue();
    agents.missed("a", at(-100), false, at(-100));
    assertThat(agents.ask("a", at(-99))).isTrue();
    agents.answered("a");
    assertThat(agents.ask("a", at(-99))).isTrue();
  }

  @Test
  @DisplayName("after a membership change, unresponsive agents are polled at once")
  void retryAll() {
    misses(false, 0);
    misses(false, 1);
    assertThat(agents.ask("a", at(2))).isFalse();
    agents.retryAll();
    assertThat(agents.ask("a", at(2))).isTrue();
    agents.retryAll();
    assertThat(agents.ask("a", at(3))).as("while a question is under way").isTrue();
    assertThat(agents.missed("a", at(2), false, at(4))).as("which says nothing now").isFalse();
    assertThat(agents.ask("a", at(4))).as("while the next one is").isFalse();
  }

  @Test
  @DisplayName("a host keeps its lease although it stalls for half of it and leaves the cluster")
  void pause() {
    PolledAgents usual = new PolledAgents(at(10), at(60));
    long asked = -1;
    for (long now = 0; now < 200; now++) {
      boolean away = now > 0 && now <= 41;
      if (asked >= 0 && now == asked + 20) {
        usual.missed("a", at(asked), false, at(now));
        asked = -1;
      }
      if (now == 42) {
        usual.retryAll();
      }
      if (now % 10 == 0 && usual.ask("a", at(now))) {
        if (away) {
          asked = now;
        } else {
          usual.answered("a");
          usual.renewed("a", at(now));
        }
      }
      assertThat(usual.leaseLeft("a", at(now))).as("after %d s", now).isPositive();
    }
  }

  @Test
  @DisplayName("the spawn request carries the first lease")
  void first() {
    agents.begin(Set.of(), at(100));
    assertThat(agents.leaseLeft("w0", at(110))).isEqualTo(at(50));
  }

  @Test
  @DisplayName("an agent's lease restarts whenever the agent gets ranks after having none")
  void startedLater() {
    agents.begin(Set.of(), at(100));
    agents.ask("w0", at(101));
    agents.begin(Set.of("w0"), at(120));
    assertThat(agents.leaseLeft("w0", at(130))).isEqualTo(at(30));
    assertThat(agents.leaseLeft("w1", at(130))).isEqualTo(at(50));
    agents.begin(Set.of("w1"), at(140));
    assertThat(agents.leaseLeft("w0", at(150))).isEqualTo(at(50));
  }

  @Test
  @DisplayName("a renewal runs from its send time, and extends only that agent's lease")
  void renewed() {
    agents.begin(Set.of(), at(100));
    agents.renewed("w0", at(130));
    assertThat(agents.leaseLeft("w0", at(135))).isEqualTo(at(55));
    assertThat(agents.leaseLeft("w1", at(135))).isEqualTo(at(25));
  }

  @Test
  @DisplayName("a late answer does not shorten the lease")
  void late() {
    agents.renewed("w0", at(30));
    agents.renewed("w0", at(20));
    assertThat(agents.leaseLeft("w0", at(30))).isEqualTo(at(60));
  }

  @Test
  @DisplayName("the remaining time of an expired lease is zero, never negative")
  void lapsed() {
    agents.renewed("w0", at(30));
    assertThat(agents.leaseLeft("w0", at(91))).isZero();
  }

  @Test
  @DisplayName(
      "a missing handler is reported on the second miss, so that the host can report the cause"
          + " first")
  void gone() {
    assertThat(misses(true, 0)).isFalse();
    assertThat(misses(true, 1)).isTrue();
    assertThat(misses(true, 3)).as("told already").isFalse();
    agents.answered("a");
    assertThat(misses(true, 4)).isFalse();
  }
}
