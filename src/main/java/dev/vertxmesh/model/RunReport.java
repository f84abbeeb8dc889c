package dev.vertxmesh.model;

import java.time.Instant;
import java.util.Optional;

/**
 * What has become of one run of a scheduled job.
 *
 * @param job the name of the job
 * @param plannedTime the time for which it was planned; of several skipped runs, the first
 * @param attempt counts the attempts for that time, from 1; 0 if it was skipped
 * @param triggered whether it was requested, and is not one of the schedule
 * @param fencingToken the token that the job was given
 * @param outcome how it has finished, or that it has not
 * @param startedAt empty if it was skipped
 * @param finishedAt empty if it has not finished, or if its JVM was lost
 * @param message why it has not succeeded; otherwise empty
 */
public record RunReport(
    String job,
    Instant plannedTime,
    int attempt,
    boolean triggered,
    long fencingToken,
    Outcome outcome,
    Optional<Instant> startedAt,
    Optional<Instant> finishedAt,
    String message) {

  /** The state of a run. */
  public enum Outcome {
    /** It has started. */
    RUNNING,
    /** Its future has succeeded. */
    SUCCEEDED,
    /** Its future has failed, or the job has thrown or returned null. */
    FAILED,
    /** It has exceeded its timeout. */
    TIMED_OUT,
    /** Its JVM was lost, or its singleton has stopped. It may have done any part of its work. */
    INTERRUPTED,
    /** Its time was missed, and is not made up for. */
    SKIPPED
  }

  /** Returns a copy with the given outcome. */
  public RunReport finished(Outcome how, Optional<Instant> when, String why) {
    return new RunReport(
        job, plannedTime, attempt, triggered, fencingToken, how, startedAt, when, why);
  }

  /** One line: "the run for 2030-01-01T03:00:00Z has failed: no connection". */
  @Override
  public String toString() {
    String verb =
        switch (outcome) {
          case RUNNING -> "has started";
          case SUCCEEDED -> "has succeeded";
          case FAILED -> "has failed";
          case TIMED_OUT -> "has timed out";
          case INTERRUPTED -> "was interrupted";
          case SKIPPED -> "was skipped";
        };
    return "the run %s %s%s %s%s"
        .formatted(
            triggered ? "triggered at" : "for",
            plannedTime,
            attempt > 1 ? " (attempt " + attempt + ")" : "",
            verb,
            message.isEmpty() ? "" : ": " + LogText.escape(message));
  }
}
