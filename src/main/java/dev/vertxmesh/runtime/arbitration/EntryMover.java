package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.Timing.NEVER;
import static dev.vertxmesh.runtime.arbitration.Timing.hasPassed;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * An application has hundreds of scheduled jobs, most of which run once a day. Each has an entry in
 * the arbiter's record, and each renewal writes that whole record. The arbiter would thus receive
 * the same entries every second.
 *
 * <p>This class moves the entries that are at rest to the {@link SecondRecord}, so that renewals do
 * not carry them, and back. The first record then holds a {@link Split}, which says up to which
 * version the entries are in that copy. No renewal waits for a move. These are the rules:
 *
 * <ol>
 *   <li>The earliest member copies the entries, and then leaves them out of the record. All other
 *       JVMs must have said in their pings that they use the second record.
 *   <li>A JVM edits no entry until it has read a copy that serves the record's {@link Split}.
 *   <li>The entries return to the record for a JVM that does not use the second one.
 *   <li>A standby sends no pings. One that is refused the second record asks for the entries by
 *       writing the first one unchanged.
 *   <li>A JVM that has all entries replaces a lost copy. An active member that lacks them begins a
 *       new edition without a split, to which all JVMs add what they know. It notes the {@linkplain
 *       DurableEntries#OUTDATED loss}.
 * </ol>
 */
final class EntryMover {

  /** After this many failures in a row, the second record counts as refused. */
  private static final int ATTEMPTS = 3;

  /** The pause after failures grows to 64 rounds. A failure may restart the wait for a member. */
  private static final int MAX_DOUBLINGS = 6;

  private final String node;
  private final Scheduler scheduler;
  private final Optional<Arbiter.Session> session;
  private final Timing timing;
  private final RecordHistory history;
  private final Candidate candidate;
  private final Peers peers;
  private final StandingLogger logger;
  private final MoveBudget budget;
  private final Runnable onProgress;
  private Occasion occasion = new Occasion("", 0, false, false);
  private Optional<Move> move = Optional.empty();
  private Optional<Throwable> failure = Optional.empty();
  private Duration calledAt = NEVER;
  private Duration pausedAt = NEVER;
  private int failures;
  private boolean calling;
  private boolean isNewOccasion;
  private boolean isLost;
  private boolean hasRefusedStandby;

  /** Whenever this changes, a JVM reads the second record, because it may soon depend on it. */
  private record Occasion(String roster, long upTo, boolean active, boolean missesMember) {}

  /** A copy that is stored, and the version up to which the record is to rely on it. */
  private record Move(SecondRecord copy, long upTo) {}

  EntryMover(
      String node,
      Participant.Ports ports,
      Timing timing,
      RecordHistory history,
      Candidate candidate,
      Peers peers,
      StandingLogger logger,
      Runnable onProgress) {
    this.node = node;
    this.scheduler = ports.scheduler();
    this.session = ports.second();
    this.timing = timing;
    this.history = history;
    this.candidate = candidate;
    this.peers = peers;
    this.logger = logger;
    this.budget = new MoveBudget(timing);
    this.onProgress = onProgress;
  }

  // Queries

  boolean usesSecondRecord() {
    return session.isPresent()
        && failures < ATTEMPTS
        && failure.filter(ArbiterConfigurationException.class::isInstance).isEmpty();
  }

  /** Whether this JVM lacks entries, and is about to get them. */
  boolean isFetching() {
    return !history.entries.areWhole() && failure.isEmpty();
  }

  /** Whether this JVM is about to return the entries for another one, which must not join first. */
  boolean isReturning(Duration now) {
    return history.record().split().exists()
        && (hasRefusedStandby
            || !usesSecondRecord()
            || peers.received(now).anyMatch(ping -> !ping.usesSecondRecord()))
        && mayReturn();
  }

  /** Release 0.7 or 0.8 may have stored more beside a split than there is room for. */
  private boolean mayReturn() {
    return history.entries.areWhole() && Draft.hasRoomFor(history.entries.all());
  }

  private boolean isActive() {
    return candidate.holds()
        && !history.isDoubted()
        && history.isComplete()
        && history.own().filter(Member::isActive).isPresent();
  }

  private boolean isEarliest() {
    return isActive() && history.record().seniority(node) == 0;
  }

  private boolean mayMove(Duration now) {
    ArbiterRecord record = history.record();
    if (!isEarliest() || candidate.isLeaving() || record.needsVotes()) {
      return false;
    }
    List<Ping> others = peers.received(now).toList();
    return history.entries.areWhole()
        && hasPassed(timing.movePause(), pausedAt, now)
        && others.size() == record.members().size() - 1
        && others.stream()
            .allMatch(
                ping ->
                    ping.usesSecondRecord()
                        && record.member(ping.node()).filter(Member::isActive).isPresent());
  }

  // The first record

  /**
   * Reacts to the record that was just read.
   *
   * @param isRewritten whether somebody has written it again without any change
   */
  void review(boolean isRewritten, Duration now) {
    if (session.isEmpty() || history.needsRepair()) {
      return;
    }
    ArbiterRecord record = history.record();
    Split split = record.split();

    hasRefusedStandby = split.exists() && (hasRefusedStandby || isRewritten);
    if (isRewritten
        || (occasion.upTo > 0 && !split.exists() && occasion.active && candidate.holds())) {
      pausedAt = now;
    }
    Occasion next =
        new Occasion(record.roster(), split.upTo(), isActive(), history.missesMember(now));
    if (!next.equals(occasion)) {
      occasion = next;
      isNewOccasion = true;
      isLost = false;
      move = Optional.empty();
    }
    boolean isMoveDue = budget.review(record, history.entries.all(), now) && mayMove(now);
    if (!calling && move.isEmpty() && !isLost && (isCallDue(now) || (isMoveDue && failures == 0))) {
      call(isMoveDue, now);
    }
  }

  private boolean isCallDue(Duration now) {
    if (occasion.upTo > 0 && (isNewOccasion || isFetching())) {
      return true;
    }
    if (failures > 0) {
      long rounds = 1L << Math.min(failures - 1, MAX_DOUBLINGS);
      return hasPassed(timing.round(1).multipliedBy(rounds), calledAt, now);
    }
    return occasion.upTo > 0 && isEarliest() && hasPassed(timing.timeout(), calledAt, now);
  }

  /** Begins, advances or ends the split in the next record. */
  void edit(Draft draft, Duration now) {
    if (!history.entries.areWhole()) {
      String why = failure.map(ReplyFailures::describe).orElse("it has not been read");
      draft.refuseEdits("the arbiter's second record is unavailable: " + why);
    }
    if (move.isPresent() && !mayMove(now)) {
      move = Optional.empty();
    }
    if (isLost && isActive() && !history.entries.areWhole()) {
      draft.abandonSplit();
    } else if (isReturning(now) || (history.needsRepair() && mayReturn())) {
      draft.endSplit();
    } else if (move.isPresent() && !draft.split(move.get().copy, move.get().upTo)) {
      move = Optional.empty();
    }
  }

  // The second record

  private void call(boolean moves, Duration now) {
    Occasion begunAt = occasion;
    calling = true;
    calledAt = now;
    isNewOccasion = false;
    RecordWriter.call(scheduler, session.orElseThrow()::read)
        .compose(stored -> onRead(stored, begunAt, moves))
        .onComplete(this::finish);
  }

  /** Completes with whether anything has happened for which the first record is waiting. */
  private Future<Boolean> onRead(Optional<Versioned> stored, Occasion begunAt, boolean moves) {
    SecondRecord found =
        stored.map(Versioned::text).map(SecondRecord::parse).orElse(SecondRecord.ABSENT);
    ArbiterRecord record = history.record();
    if (begunAt.upTo != record.split().upTo() || history.needsRepair()) {
      return Future.succeededFuture(true);
    }
    boolean wasWhole = history.entries.areWhole();
    // The copy may stem from a record that was lost. Later versions must exceed its own.
    history.raiseCeiling(found.ceiling());
    if (!found.serves(record.split())) {
      return wasWhole ? replace(stored) : confirmLoss(stored, found, begunAt);
    }
    if (!wasWhole) {
      history.entries.observe(found, record);
    }
    if (!moves || found.ceiling() > record.ceiling()) {
      return Future.succeededFuture(!wasWhole);
    }
    Move next = new Move(copy(), budget.restingUpTo());
    budget.spend(next.copy.copies());
    return write(stored, next.copy)
        .onSuccess(written -> move = written ? Optional.of(next) : Optional.empty());
  }

  private Future<Boolean> replace(Optional<Versioned> stored) {
    return write(stored, copy())
        .onSuccess(
            written -> {
              if (written) {
                logger.onSecondRecordReplaced();
              }
            })
        .map(false);
  }

  /** The read may have come from a replica, whereas only the primary accepts a write. */
  private Future<Boolean> confirmLoss(
      Optional<Versioned> stored, SecondRecord found, Occasion begunAt) {
    if (!begunAt.active) {
      return Future.failedFuture("it was deleted or restored");
    }
    return write(stored, found)
        .onSuccess(
            written -> {
              if (written && occasion.equals(begunAt)) {
                isLost = true;
                history.entries.observe(found, history.record());
                logger.onSecondRecordLost();
              }
            });
  }

  private SecondRecord copy() {
    return SecondRecord.of(history.record().ceiling(), history.entries.all());
  }

  private Future<Boolean> write(Optional<Versioned> old, SecondRecord next) {
    String json = Json.toText(next);
    return RecordWriter.call(
            scheduler, () -> session.orElseThrow().compareAndSet(old.map(Versioned::version), json))
        .map(Optional::isPresent);
  }

  private void finish(AsyncResult<Boolean> call) {
    boolean wasFetching = isFetching();
    calling = false;
    failure = Optional.ofNullable(call.cause());
    failures = call.failed() ? failures + 1 : 0;
    if (!usesSecondRecord()) {
      logger.onSecondRecordRefused(call.cause());
      if (!history.entries.areWhole()) {
        // A standby has no other way to ask for the entries.
        history.requestWrite();
      }
    }
    if (call.succeeded() ? call.result() : wasFetching) {
      onProgress.run();
    }
  }
}
