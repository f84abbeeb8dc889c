package dev.vertxmesh;

import java.time.Instant;

/**
 * One run of a scheduled job. A test can create one, and pass it to the job.
 *
 * @param name the name of the job
 * @param plannedTime the time for which it was planned, even if it starts late or is repeated
 * @param fencingToken the {@linkplain MeshContext#fencingToken token} of the job's singleton. It is
 *     higher after each move, interruption and timeout, and otherwise the same as in the last run
 * @param attempt 1, or more if the run is {@linkplain ScheduleOptions#retries repeated}
 * @param triggered whether {@link ScheduledJob#trigger} has requested it. Its planned time is then
 *     that of its start
 */
public record JobRun(
    String name, Instant plannedTime, long fencingToken, int attempt, boolean triggered) {

  /** Creates the first attempt for a planned time, with the token 1. */
  public JobRun(String name, Instant plannedTime) {
    this(name, plannedTime, 1, 1, false);
  }
}
