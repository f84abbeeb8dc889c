package dev.vertxmesh.model;

import java.util.List;

/**
 * A message from a controller to its subscribers: events in order.
 *
 * @param sequence numbers the notices of this epoch from 1; a heartbeat and a replay carry the
 *     number of the last notice, and do not advance it
 * @param replay whether it summarizes earlier events, for a new subscriber
 * @param failures what happened; empty for a heartbeat
 */
public record Notice(
    String mesh, long epoch, long sequence, boolean replay, List<MeshEvent> failures) {

  public Notice {
    failures = List.copyOf(failures);
  }

  /** Whether this is a heartbeat, which only shows that the controller is alive. */
  public boolean isHeartbeat() {
    return failures.isEmpty() && !replay;
  }

  /** Whether this is the last notice, sent when every rank has terminated. */
  public boolean isFinal() {
    return failures.stream().anyMatch(failure -> failure.kind() == MeshEvent.Kind.ENDED);
  }

  /** Identifies this notice in the whole cluster, so that an owner can detect duplicates. */
  public String id() {
    return mesh + "/" + epoch + "/" + sequence;
  }
}
