package dev.vertxmesh.subscription;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.RankHistory;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.Receipt;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Puts the notices of one mesh in order: drops repeats, and detects missing ones. */
final class EventSequencer {

  /** The kinds of event that a replay repeats. */
  private static final Set<Kind> REPLAYED_KINDS =
      EnumSet.of(Kind.FAILED, Kind.STOPPED, Kind.RESTARTING, Kind.MOVING, Kind.GAVE_UP, Kind.ENDED);

  private final String mesh;
  private final boolean routesOnly;

  /** The notices that await their predecessors, by sequence number. */
  private final TreeMap<Long, Notice> early = new TreeMap<>();

  /** The events that were delivered. {@link #present} holds those of the current epoch. */
  private final RankHistory delivered = new RankHistory();

  private final RankHistory present = new RankHistory();

  /** The ranks that have terminated, and for which no restart is announced. */
  private Ranks down = Ranks.none();

  private long epoch;
  private long last;
  private long highest;
  private boolean unknownEpoch;
  private boolean ended;

  /** With {@code routesOnly}, it drops the events that no sender needs. */
  EventSequencer(String mesh, boolean routesOnly) {
    this.mesh = mesh;
    this.routesOnly = routesOnly;
  }

  boolean hasOnlyRoutes() {
    return routesOnly;
  }

  /** Takes a notice, and returns the events that handlers are to receive now, in order. */
  List<MeshEvent> take(Notice notice) {
    if (notice.epoch() < epoch) {
      return List.of();
    }
    if (notice.epoch() > epoch) {
      begin(notice.epoch());
    }
    highest = Math.max(highest, notice.sequence());
    List<MeshEvent> events = new ArrayList<>();
    // A replay that later notices have overtaken lacks their failures, which are no restarts.
    if (notice.replay() && notice.sequence() >= last) {
      unknownEpoch = false;
      last = notice.sequence();
      missedRestart(notice).ifPresent(events::add);
      addNew(notice, events);
    } else if (!notice.isHeartbeat() && notice.sequence() > last) {
      early.put(notice.sequence(), notice);
    }
    if (!unknownEpoch) {
      early.headMap(last, true).clear();
      while (!early.isEmpty() && early.firstKey() == last + 1) {
        last++;
        addNew(early.pollFirstEntry().getValue(), events);
      }
    }
    return events;
  }

  /** Whether notices are missing: ask the controller for those after {@link #last()}. */
  boolean isBehind() {
    return !unknownEpoch && highest > last;
  }

  /** Whether the notices come from a new controller, with which this node has to subscribe. */
  boolean isUnknownEpoch() {
    return unknownEpoch;
  }

  long epoch() {
    return epoch;
  }

  /** The number of the last notice that was returned in order. */
  long last() {
    return last;
  }

  /** All terminations in the current epoch. */
  List<MeshEvent> present() {
    return present.events();
  }

  /** Whether the mesh has terminated: nothing will follow. */
  boolean hasEnded() {
    return ended;
  }

  /**
   * Starts a new epoch: the mesh has a new controller, or a new mesh has the name of an old one.
   */
  private void begin(long next) {
    epoch = next;
    last = 0;
    highest = 0;
    unknownEpoch = true;
    ended = false;
    early.clear();
    present.clear();
    down = Ranks.none();
  }

  private void addNew(Notice notice, List<MeshEvent> events) {
    for (MeshEvent event : notice.failures()) {
      if (routesOnly && !Receipt.concernsRoutes(event)) {
        continue;
      }
      if (event.isBack()) {
        forget(event.ranks());
      }
      if (event.isEnd() && !notice.replay() && down.intersects(event.ranks())) {
        // A new key or a scaling has reused these ranks, which no event announces.
        forget(down.intersect(event.ranks()));
      }
      if (event.isEnd()) {
        down = down.union(event.ranks());
      } else if (event.isComingBack()) {
        down = down.minus(event.ranks());
      }
      ended |= event.kind() == Kind.ENDED;
      if (REPLAYED_KINDS.contains(event.kind())) {
        present.add(event);
        delivered.add(event).ifPresent(events::add);
      } else {
        events.add(event);
      }
    }
  }

  /** Drops the terminations of ranks that are running again. */
  private void forget(Ranks restarted) {
    down = down.minus(restarted);
    present.forget(restarted);
    delivered.forget(restarted);
  }

  /**
   * Infers a restart that this node has missed, if a replay lacks the termination of some ranks.
   */
  private Optional<MeshEvent> missedRestart(Notice replay) {
    Ranks runningAgain = present.ranks();
    for (MeshEvent event : replay.failures()) {
      runningAgain = runningAgain.minus(event.ranks());
    }
    if (runningAgain.isEmpty()) {
      return Optional.empty();
    }
    Instant time =
        present.events().stream().map(MeshEvent::time).max(Instant::compareTo).orElseThrow();
    forget(runningAgain);
    Subject subject = new Subject(Subject.Kind.CONTROLLER, "controller of " + mesh);
    Cause cause = Cause.of(DetectedBy.POLL, "this node was unreachable meanwhile");
    return Optional.of(
        new MeshEvent(mesh, runningAgain, Kind.RESTARTED, subject, Status.RUNNING, cause, time));
  }
}
