package dev.vertxmesh.application.schedule;

import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.registry.JobState;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * A job as one JVM has declared it.
 *
 * @param retries how often a planned run that has not succeeded is repeated
 * @param catchUp whether each missed time gets a run of its own
 * @param declaredAt the time of the call, by the job's clock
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
    Instant declaredAt,
    BiFunction<RunReport, Future<Void>, Future<?>> work) {

  Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }

  /** The state of a new job whose planned times begin after {@code time}. */
  JobState initialState(Instant time) {
    return JobState.initial(timetable.text(), time, timetable.next(time));
  }

  /** The report of the skipped times that begin with {@code first}. */
  RunReport skipped(Instant first, long token, String why) {
    return new RunReport(
        name, first, 0, false, token, Outcome.SKIPPED, Optional.empty(), Optional.empty(), why);
  }
}
