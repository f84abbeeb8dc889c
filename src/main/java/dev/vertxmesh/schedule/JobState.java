package dev.vertxmesh.schedule;

import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Optional;

/**
 * What is stored of a job.
 *
 * @param schedule the text of the timetable from which {@code next} was computed
 * @param settled no planned time up to this one may be claimed any more; it never goes back
 * @param next the first planned time after that
 * @param last the latest run. While it is running, this is its claim
 * @param failed a planned run that is to be repeated
 */
record JobState(
    int format,
    String schedule,
    Instant settled,
    Instant next,
    boolean paused,
    Optional<RunReport> last,
    Optional<RunReport> failed) {

  static final int FORMAT = 1;

  /** The state of a new job, whose planned times begin after {@code now}. */
  static JobState initial(Timetable timetable, Instant now) {
    return new JobState(
        FORMAT,
        timetable.text(),
        now,
        timetable.next(now),
        false,
        Optional.empty(),
        Optional.empty());
  }

  /** Reads a stored text; empty if it has another format. */
  static Optional<JobState> read(String text) {
    return Optional.of(new JsonObject(text))
        .filter(json -> json.getInteger("format", 0) == FORMAT)
        .map(json -> Json.readLenient(JobState.class, json));
  }

  JobStatus status(String job) {
    return status(job, false);
  }

  /** The status from a copy of the state, which the job has not confirmed. */
  JobStatus staleStatus(String job) {
    return status(job, true);
  }

  private JobStatus status(String job, boolean stale) {
    return new JobStatus(
        job, schedule, paused, Optional.of(next).filter(any -> !paused), last, stale);
  }
}
