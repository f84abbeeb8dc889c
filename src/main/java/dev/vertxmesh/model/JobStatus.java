package dev.vertxmesh.model;

import java.time.Instant;
import java.util.Optional;

/**
 * The last and the next run of a scheduled job.
 *
 * @param job the name of the job
 * @param schedule the cron expression with its zone, or the interval
 * @param paused whether planned times are ignored
 * @param nextRun the first planned time that has not started, which is in the past if the job is
 *     late; empty while it is paused
 * @param lastRun the latest run that has started, and may still be running
 * @param stale whether the job has not answered, so that this is only what one JVM last knew
 * @param problem why it runs no planned time although it is not paused: a clock was ahead
 */
public record JobStatus(
    String job,
    String schedule,
    boolean paused,
    Optional<Instant> nextRun,
    Optional<RunReport> lastRun,
    boolean stale,
    Optional<String> problem) {}
