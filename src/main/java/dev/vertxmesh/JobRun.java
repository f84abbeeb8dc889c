package dev.vertxmesh;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Instant;
import java.util.Objects;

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
 * @param cancelled succeeds when the run must stop: at its timeout, when its JVM loses quorum, or
 *     at the stop deadline. That happens on the job's event loop, before the run's timers stop. The
 *     next run waits for this one's future, for at most {@code mesh.actor.stop-timeout}
 */
public record JobRun(
    String name,
    Instant plannedTime,
    long fencingToken,
    int attempt,
    boolean triggered,
    Future<Void> cancelled) {

  /** Creates a run, which is never cancelled if {@code cancelled} is null. */
  public JobRun {
    cancelled = cancelled == null ? Promise.<Void>promise().future() : cancelled;
  }

  /** Creates a run that is never cancelled. */
  public JobRun(
      String name, Instant plannedTime, long fencingToken, int attempt, boolean triggered) {
    this(name, plannedTime, fencingToken, attempt, triggered, null);
  }

  /** Creates the first attempt for a planned time, with the token 1. */
  public JobRun(String name, Instant plannedTime) {
    this(name, plannedTime, 1, 1, false);
  }

  /** Compares all components but {@link #cancelled}. */
  @Override
  public boolean equals(Object other) {
    return other instanceof JobRun run
        && Objects.equals(name, run.name)
        && Objects.equals(plannedTime, run.plannedTime)
        && fencingToken == run.fencingToken
        && attempt == run.attempt
        && triggered == run.triggered;
  }

  @Override
  public int hashCode() {
    return Objects.hash(name, plannedTime, fencingToken, attempt, triggered);
  }

  @Override
  public String toString() {
    return "JobRun[name=%s, plannedTime=%s, fencingToken=%s, attempt=%s, triggered=%s]"
        .formatted(name, plannedTime, fencingToken, attempt, triggered);
  }
}
