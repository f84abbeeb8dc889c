package dev.vertxmesh.controller.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("whether a node that left the cluster is really gone")
class NodeMonitorTest {

  private final NodeMonitor.Departures departures =
      new NodeMonitor.Departures(Set.of("me", "a", "b", "c", "d"));

  @Test
  @DisplayName("a node that leaves is normally reported as gone at once, and only once")
  void believed() {
    assertThat(departures.update(Set.of("me", "b", "c", "d"), true)).containsExactly("a");
    assertThat(departures.update(Set.of("me", "b", "c", "d"), true)).isEmpty();
    assertThat(departures.update(Set.of("me", "b", "c"), true)).containsExactly("d");
    assertThat(departures.toAsk(true)).isEmpty();
  }

  @Test
  @DisplayName("in a cluster of two, the other node is reported as gone when it leaves")
  void theOnlyOther() {
    assertThat(new NodeMonitor.Departures(Set.of("me", "a")).update(Set.of("me"), true))
        .containsExactly("a");
  }

  @Test
  @DisplayName(
      "after a freeze, departed nodes are probed once the observer is healthy, unless they have"
          + " returned")
  void frozen() {
    assertThat(departures.update(Set.of("me", "c", "d"), false)).isEmpty();
    assertThat(departures.toAsk(false)).isEmpty();
    assertThat(departures.unanswered("a", false)).isFalse();

    assertThat(departures.update(Set.of("me", "a", "c", "d"), true)).isEmpty();

    assertThat(departures.toAsk(true)).containsExactly("b");
    assertThat(departures.unanswered("a", true)).as("it is back").isFalse();
    assertThat(departures.unanswered("b", true)).isTrue();
    assertThat(departures.unanswered("b", true)).as("said once").isFalse();
  }

  @Test
  @DisplayName("if more than half of the other nodes leave at once, they are probed first")
  void mostAtOnce() {
    assertThat(departures.update(Set.of("me", "d"), true)).isEmpty();
    assertThat(departures.toAsk(true)).containsOnly("a", "b", "c").hasSize(3);
    assertThat(departures.unanswered("a", true)).isTrue();
  }

  @Test
  @DisplayName("a node that returns and leaves again is evaluated again")
  void leavesAgain() {
    departures.update(Set.of("me", "b", "c", "d"), false);
    departures.update(Set.of("me", "a", "b", "c", "d"), false);
    assertThat(departures.update(Set.of("me", "b", "c", "d"), true)).containsExactly("a");
  }
}
