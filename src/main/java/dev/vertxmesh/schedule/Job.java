package dev.vertxmesh.schedule;

import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.registry.JobState;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.BiFunction;

/**
 * A job as one JVM has declared it.
 *
 * @param retries how often a planned run that has not succeeded is repeated
 * @param catchUp whether each missed time gets a run of its own
 * @param work performs one run, and gets a future that completes if the run is cancelled
 */
public record Job(
    String name,
    Timetable timetable,
    Duration timeout,
    int retries,
    Duration retryDelay,
    boolean catchUp,
    InstantSource clock,
    BiFunction<RunReport, Future<Void>, Future<?>> work) {

  Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }

  /** The state of a job that was first declared at {@code time}. */
  JobState initialState(Instant time) {
    return JobState.initial(timetable.text(), time, timetable.next(time));
  }
}
