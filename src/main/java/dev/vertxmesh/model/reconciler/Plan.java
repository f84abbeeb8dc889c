package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of one reconciliation.
 *
 * @param durable whether it must be stored before its steps are sent
 * @param ends the instances that have terminated; they precede the announcements
 * @param failures the requests that were abandoned
 * @param blocked the ranks that wait for something other than their back-off
 * @param needsHosts whether a decision waits for a fresh list of hosts, or for its {@link
 *     Observed.Hosts#turn}
 * @param wakeUp when to reconcile again if nothing is observed; {@link #NEVER} if no timer is
 *     needed
 */
public record Plan(
    Desired desired,
    Assignments assignments,
    boolean durable,
    List<End> ends,
    List<Announcement> announcements,
    List<Failure> failures,
    List<Waiting> blocked,
    Ranks backingOff,
    boolean needsHosts,
    long wakeUp) {

  public static final long NEVER = Long.MAX_VALUE;

  /** A termination. Subscribers are not notified if it is only a part of a planned change. */
  public record End(MeshEvent event, Instance instance, boolean published) {}

  /** An event of the controller; {@code away} is the downtime of ranks that are back, or -1. */
  public record Announcement(
      MeshEvent.Kind kind, Ranks ranks, String message, long away, boolean abandoned) {}

  /** A scaling or a restart that did not succeed for some ranks. */
  public record Failure(Change.Reason reason, Ranks ranks, String cause, List<MeshEvent> events) {}

  /** Ranks that cannot reach the desired state now. */
  public record Waiting(Ranks ranks, String reason, Obstacle obstacle) {}

  public enum Obstacle {
    /** The obstacle clears by itself. */
    TEMPORARY,
    /** There is no other host. */
    NO_HOST,
    /** There are hosts, and none can run the ranks. */
    UNSUITABLE
  }

  public boolean isWaiting() {
    return !blocked.isEmpty() || !backingOff.isEmpty();
  }

  /** Why ranks wait. It looks at each back-off, so this is not for the path of events. */
  public List<Waiting> waiting() {
    Map<String, Ranks> byMessage = new LinkedHashMap<>();
    for (Assignment one : assignments.slots().of(backingOff)) {
      one.slot()
          .change()
          .ifPresent(change -> byMessage.merge(change.message(), one.ranks(), Ranks::union));
    }
    List<Waiting> all = new ArrayList<>(blocked);
    byMessage.forEach(
        (message, ranks) ->
            all.add(new Waiting(ranks, "back-off: " + message, Obstacle.TEMPORARY)));
    return all;
  }
}
