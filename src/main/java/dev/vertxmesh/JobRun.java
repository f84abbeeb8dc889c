package dev.vertxmesh;

import dev.vertxmesh.application.schedule.Cancellations;
import io.vertx.core.Future;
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

  /**
   * Succeeds when this run must stop: at its timeout, when its JVM loses quorum, or at the stop
   * deadline. That happens on the job's event loop, before the run's timers stop. The next run
   * waits for this one's future, for at most {@code mesh.actor.stop-timeout}. A run that a test has
   * created is never cancelled.
   */
  public Future<Void> cancelled() {
    return Cancellations.of(this);
  }
}
