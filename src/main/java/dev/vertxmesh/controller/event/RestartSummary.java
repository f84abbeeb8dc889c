package dev.vertxmesh.controller.event;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Replaces the events of frequent restarts after bad input by one warning a second. The first
 * failure of each rank is published, and so is the return of a rank that is known to be down.
 */
final class RestartSummary {

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_REPEATS = 10;

  private final Scheduler scheduler;
  private final EventLog log;
  private final Consumer<MeshEvent> publisher;

  /** The ranks whose next failure is a repeat. */
  private Ranks failed = Ranks.none();

  /** The ranks that are restarting after a failure that was omitted. */
  private Ranks restarting = Ranks.none();

  private int repeats;
  private int omitted;

  /** The latest omitted failure of this interval, with the ranks of all. */
  private Optional<MeshEvent> latest = Optional.empty();

  private long timer = Scheduler.NO_TIMER;

  RestartSummary(Scheduler scheduler, EventLog log, Consumer<MeshEvent> publisher) {
    this.scheduler = scheduler;
    this.log = log;
    this.publisher = publisher;
  }

  /** Takes note of a termination, and returns whether it is left to the summary. */
  boolean omits(MeshEvent end) {
    Ranks ranks = end.ranks();
    restarting = restarting.minus(ranks);
    if (!end.cause().isByInput() || !end.next().equals(Optional.of(Next.RESTARTING))) {
      return false;
    }
    if (failed.isEmpty()) {
      timer = scheduler.after(INTERVAL, this::summarize);
    }
    if (!failed.containsAll(ranks) || repeats < MAX_REPEATS) {
      repeats += failed.containsAll(ranks) ? 1 : 0;
      failed = failed.union(ranks);
      return false;
    }
    omitted += ranks.size();
    restarting = restarting.union(ranks);
    latest = Optional.of(end.withRanks(latest.map(MeshEvent::ranks).orElse(ranks).union(ranks)));
    return true;
  }

  /** Takes note of an announcement, and returns the ranks for which it is published. */
  Ranks published(Kind kind, Ranks ranks) {
    Ranks quiet = ranks.intersect(restarting);
    if (kind == Kind.RESTARTING || quiet.isEmpty()) {
      return ranks.minus(quiet);
    }
    restarting = restarting.minus(quiet);
    return kind == Kind.RESTARTED
        ? log.terminations(quiet).stream()
            .map(MeshEvent::ranks)
            .reduce(ranks.minus(quiet), Ranks::union)
        : ranks;
  }

  private void summarize() {
    failed = latest.map(MeshEvent::ranks).orElse(Ranks.none());
    if (latest.isEmpty()) {
      repeats = 0;
      return;
    }
    MeshEvent end = latest.get();
    Cause cause = end.cause().says("%s (restarts: %s)".formatted(end.cause().message(), omitted));
    MeshEvent threw =
        new MeshEvent(Kind.THREW, end.subject(), Status.RUNNING, cause, Instant.now());
    latest = Optional.empty();
    omitted = 0;
    timer = scheduler.after(INTERVAL, this::summarize);
    publisher.accept(new MeshEvent(end.mesh(), failed, threw));
  }

  void close() {
    scheduler.cancel(timer);
  }
}
