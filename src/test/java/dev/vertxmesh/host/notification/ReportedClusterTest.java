package dev.vertxmesh.host.notification;

import static dev.vertxmesh.host.notification.Change.Event.HOST_LOST;
import static dev.vertxmesh.host.notification.Change.Event.QUORUM_LOST;
import static dev.vertxmesh.host.notification.Change.Event.RECOVERED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.host.notification.Change.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReportedClusterTest {

  private ReportedHosts hosts = ReportedHosts.NONE;
  private ReportedQuorum quorum = ReportedQuorum.INITIAL;
  private int seconds;

  @Test
  void aLostHostIsReportedOnceAndSoIsItsReturn() {
    assertThat(seenBy("a1", "a1")).isEmpty();
    assertThat(seenBy("b1", "a1", "b1")).isEmpty();
    assertThat(seenBy("a1", "a1")).containsExactly(HOST_LOST);
    assertThat(seenBy("a1", "a1")).isEmpty();
    assertThat(seenBy("a1", "a1", "b1")).isEmpty();
    assertThat(seenBy("b1", "a1", "b1")).containsExactly(RECOVERED);
    assertThat(seenBy("b1", "a1", "b1")).isEmpty();
  }

  @Test
  void aHostThatRestartsAfterACrashReportsThatItself() {
    seenBy("b1", "b1");
    assertThat(seenBy("b2", "b2")).containsExactly(HOST_LOST, RECOVERED);
  }

  @Test
  void aGracefulRestartIsNotReported() {
    seenBy("b1", "a1", "b1");
    hosts = hosts.without("b1");
    assertThat(seenBy("a1", "a1")).isEmpty();
    assertThat(seenBy("b2", "a1", "b2")).isEmpty();
  }

  @Test
  void firstHostOfAPartitionReportsTheLossAndReturnOfQuorum() {
    assertThat(during(60, false, true)).as("it waits for its first quorum").isEmpty();
    assertThat(during(1, true, true)).isEmpty();
    assertThat(during(3, false, true)).as("a short gap").isEmpty();
    assertThat(during(1, true, true)).isEmpty();
    assertThat(during(600, false, true)).containsExactly(QUORUM_LOST);
    assertThat(during(60, true, false)).containsExactly(RECOVERED);
  }

  @Test
  @DisplayName(
      "a host does not report a quorum loss if it becomes the partition's first host only later")
  void otherHostsDoNotReportEvenIfTheFirstIsLostLater() {
    during(1, true, false);
    assertThat(during(10, false, false)).isEmpty();
    assertThat(during(600, false, true)).isEmpty();
    assertThat(during(60, true, true)).isEmpty();
  }

  /** The name of a host is the first letter of its node. */
  private List<Event> seenBy(String node, String... members) {
    Step<ReportedHosts> step = hosts.compare(node.substring(0, 1), node, List.of(members));
    hosts = step.reported();
    return step.changes().stream().map(Change::event).toList();
  }

  private List<Event> during(int turns, boolean holds, boolean isFirst) {
    List<Event> events = new ArrayList<>();
    ReportedQuorum.View view = new ReportedQuorum.View("a", holds, isFirst, "b is unreachable");
    for (int turn = 0; turn < turns; turn++) {
      Step<ReportedQuorum> step = quorum.compare(view, Duration.ofSeconds(++seconds));
      quorum = step.reported();
      step.changes().forEach(change -> events.add(change.event()));
    }
    return events;
  }
}
