package dev.vertxmesh.application.schedule;

import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.registry.JobState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides the next state of a job at one moment. It has no clock and does no I/O, and nothing that
 * it decides counts before its state is stored.
 */
final class JobDraft {

  /** How late a handover or the first start may make a run before its time counts as missed. */
  private static final Duration HANDOVER_TIME = Duration.ofSeconds(10);

  private static final Duration TOLERATED_SKEW = Duration.ofMinutes(1);

  private final Job job;
  private final long token;
  private final Instant now;
  private final List<RunReport> reports = new ArrayList<>();
  private final Optional<Instant> written;
  private Instant settled;
  private Instant next;
  private boolean paused;
  private Optional<RunReport> last;
  private Optional<RunReport> failed;
  private Optional<RunReport> claimed = Optional.empty();

  JobDraft(JobState stored, Job job, long token, Instant now) {
    this.job = job;
    this.token = token;
    this.now = now;
    this.written = stored.written();
    this.settled = stored.settled();
    this.next = stored.next();
    this.paused = stored.paused();
    this.last = stored.last();
    this.failed = stored.failed().filter(this::isRepeated);
    if (!stored.schedule().equals(job.timetable().text())) {
      changeTimetable();
    }
  }

  /** The past times of a new timetable count only from the time that the old one has missed. */
  private void changeTimetable() {
    Instant missed = next;
    boolean late = isDue();
    settle(late ? missed.minusMillis(1) : now);
    if (late && !isDue()) {
      skip(missed, "the schedule has changed to " + job.timetable().text());
    }
  }

  /**
   * Continues from the state of another instance.
   *
   * @param complete false if that instance may have claimed later times
   */
  void takeOver(boolean complete) {
    last.filter(run -> run.outcome() == Outcome.RUNNING && run.fencingToken() != token)
        .map(
            run ->
                run.finished(
                    Outcome.INTERRUPTED, Optional.empty(), "its JVM was lost, or has stopped it"))
        .ifPresent(
            run -> {
              reports.add(run);
              finish(run);
            });
    // The rules of the zone may have changed since the next time was stored.
    settle(settled);
    if (!complete && isDue()) {
      skip(next, "the JVMs that may have run the times up to " + now + " are lost");
      settle(now);
    }
  }

  void finish(RunReport run) {
    last = Optional.of(run);
    if (!run.triggered()) {
      failed = last.filter(this::isRepeated);
    }
  }

  private boolean isRepeated(RunReport run) {
    return run.outcome() != Outcome.SUCCEEDED && run.attempt() <= job.retries();
  }

  void setPaused(boolean pause) {
    if (pause && isDue()) {
      skip(next, "the job was paused before it had run the times up to " + now);
    }
    if (!pause && isHeldByClock()) {
      settled = now;
      settle(now);
    }
    if (paused != pause) {
      settle(now);
    }
    paused = pause;
  }

  /** Claims the run that is to start now, if any. Triggered and planned runs take turns. */
  void claim(boolean triggered, boolean mayRetry, boolean afterHandover) {
    boolean planned = failed.isPresent() ? mayRetry && !paused : isDue();
    if (triggered && !(planned && last.filter(RunReport::triggered).isPresent())) {
      start(now, 1, true);
    } else if (planned && failed.isPresent()) {
      start(failed.get().plannedTime(), failed.get().attempt() + 1, false);
      failed = Optional.empty();
    } else if (planned) {
      boolean onlyDelayed = afterHandover && next.plus(HANDOVER_TIME).isAfter(now);
      Instant time = (job.catchUp() || onlyDelayed) ? next : job.timetable().latest(next, now);
      if (time.isAfter(next)) {
        skip(next, "the run for " + time + " replaces all that were missed before it");
      }
      settle(time);
      start(time, 1, false);
    }
  }

  /** Whether a clock that was ahead has settled times which have neither run nor come. */
  private boolean isHeldByClock() {
    return settled.isAfter(now.plus(TOLERATED_SKEW)) && job.timetable().next(now).isBefore(settled);
  }

  /** The report of the times that do not run because a clock was ahead, if there are any. */
  Optional<RunReport> heldByClock() {
    if (paused || !isHeldByClock()) {
      return Optional.empty();
    }
    String why =
        "the job does not run until %s, because a clock has already shown %s. Correct the clocks of the machines, and resume the job"
            .formatted(next, settled);
    return Optional.of(job.skipped(job.timetable().next(now), token, why));
  }

  private boolean isDue() {
    return !paused && !next.isAfter(now);
  }

  private void settle(Instant time) {
    settled = time.isAfter(settled) ? time : settled;
    next = job.timetable().next(settled);
  }

  private void start(Instant time, int attempt, boolean triggered) {
    claimed =
        Optional.of(
            new RunReport(
                job.name(),
                time,
                attempt,
                triggered,
                token,
                Outcome.RUNNING,
                Optional.of(now),
                Optional.empty(),
                ""));
    last = claimed;
  }

  private void skip(Instant time, String why) {
    reports.add(job.skipped(time, token, why));
  }

  JobState state() {
    return new JobState(
        JobState.FORMAT, job.timetable().text(), settled, next, paused, last, failed, written);
  }

  /** The runs that were found to be interrupted or skipped. */
  List<RunReport> reports() {
    return reports;
  }

  Optional<RunReport> claimed() {
    return claimed;
  }
}
