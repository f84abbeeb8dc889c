package dev.vertxmesh.controller.event;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;

/**
 * For how long ranks were down. The plan counts from when it learned of their termination, by the
 * clock of the mesh, which stands still while no controller runs.
 */
final class DowntimeLog {

  /** Since when ranks are expected back, if an earlier controller has announced that. */
  private RankMap<Instant> inherited = RankMap.empty();

  /** The ranks whose termination nobody has seen, so that its time is unknown. */
  private Ranks unseen = Ranks.none();

  /** Takes an event that an earlier controller has saved, oldest first. */
  void inherit(MeshEvent event) {
    if (event.isComingBack()) {
      inherited = inherited.with(event.ranks(), event.time());
    }
    onEvent(event);
  }

  void onEvent(MeshEvent event) {
    DetectedBy learned = event.cause().learned();
    if (event.isBack()
        || event.kind() == Kind.GAVE_UP
        || event.next().filter(MeshEvent.Next.FINAL::equals).isPresent()) {
      forget(event.ranks());
    } else if (event.isEnd() && (learned == DetectedBy.MEMBER_LEFT || learned == DetectedBy.POLL)) {
      unseen = unseen.union(event.ranks());
    }
  }

  void forget(Ranks ranks) {
    inherited = inherited.without(ranks);
    unseen = unseen.minus(ranks);
  }

  /** Adds the time without a controller to what the plan has {@code counted}. */
  Duration of(Ranks ranks, Duration counted, Instant now) {
    return inherited.groups(ranks).keySet().stream()
        .min(Comparator.naturalOrder())
        .map(since -> Duration.ofMillis(now.toEpochMilli() - since.toEpochMilli()))
        .filter(elapsed -> elapsed.compareTo(counted) > 0)
        .orElse(counted);
  }

  /** Whether the ranks may have been down for longer than is known. */
  boolean isLowerBound(Ranks ranks) {
    return unseen.intersects(ranks);
  }
}
