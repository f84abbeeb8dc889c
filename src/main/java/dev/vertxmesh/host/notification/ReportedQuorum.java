package dev.vertxmesh.host.notification;

import static dev.vertxmesh.host.notification.ChatText.details;
import static dev.vertxmesh.host.notification.ChatText.quote;

import dev.vertxmesh.host.notification.Change.Event;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The notification state of one host's quorum. Hosts without quorum cannot coordinate, so each
 * waits for their views to settle, and then decides once whether it should report the loss.
 *
 * @param since when the phase began, on a monotonic clock
 */
record ReportedQuorum(Phase phase, Duration since) {

  static final ReportedQuorum INITIAL = new ReportedQuorum(Phase.QUIET, Duration.ZERO);

  /**
   * How long the hosts' views may take to settle. Hosts lose their quorum, and see others as
   * unreachable, a few heartbeats apart.
   */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  enum Phase {
    /** This host has not had quorum yet, or another host reports the loss. */
    QUIET,
    HELD,
    LOST,
    REPORTED
  }

  /**
   * The quorum as a host sees it.
   *
   * @param isFirst whether its node sorts first among the voters that it reaches
   */
  record View(String host, boolean holds, boolean isFirst, String reason) {}

  Step<ReportedQuorum> compare(View view, Duration now) {
    Map<String, Object> fields = Map.of("host", view.host);
    String host = "Host " + quote(view.host);
    if (view.holds) {
      return new Step<>(
          new ReportedQuorum(Phase.HELD, now),
          phase == Phase.REPORTED
              ? List.of(new Change(Event.RECOVERED, fields, host + " has quorum again."))
              : List.of());
    }
    if (phase == Phase.HELD) {
      return new Step<>(new ReportedQuorum(Phase.LOST, now), List.of());
    }
    if (phase != Phase.LOST || now.minus(since).compareTo(SETTLING) < 0) {
      return new Step<>(this, List.of());
    }
    String text = host + " has lost quorum." + details(view.reason);
    return view.isFirst
        ? new Step<>(
            new ReportedQuorum(Phase.REPORTED, now),
            List.of(new Change(Event.QUORUM_LOST, fields, text)))
        : new Step<>(new ReportedQuorum(Phase.QUIET, now), List.of());
  }
}
