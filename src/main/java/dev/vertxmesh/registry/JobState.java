package dev.vertxmesh.registry;

import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Optional;

/**
 * What is stored of a job, as the text of a {@link FencedEntry}.
 *
 * @param schedule the text of the timetable from which {@code next} was computed; empty if a
 *     crowded record has left it out
 * @param settled no planned time up to this one may be claimed any more. It goes back only if a job
 *     is resumed after a clock was ahead
 * @param next the first planned time after that
 * @param last the latest run. While it is running, this is its claim
 * @param failed a planned run that is to be repeated
 * @param written when it was stored, by the system's clock; empty if release 0.7 has stored it. A
 *     job stores its state each day, which shows that it is still declared
 */
public record JobState(
    int format,
    String schedule,
    Instant settled,
    Instant next,
    boolean paused,
    Optional<RunReport> last,
    Optional<RunReport> failed,
    Optional<Instant> written) {

  public static final int FORMAT = 1;

  /** The state of a new job, whose planned times begin after {@code now}. */
  public static JobState initial(String schedule, Instant now, Instant next) {
    return new JobState(
        FORMAT, schedule, now, next, false, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /** Reads a stored text; empty if it has another format, or is no state at all. */
  public static Optional<JobState> read(String text) {
    return Optional.of(text)
        .filter(json -> json.startsWith("{"))
        .map(JsonObject::new)
        .filter(json -> json.getInteger("format", 0) == FORMAT)
        .map(json -> Json.readLenient(JobState.class, json));
  }

  public JobState writtenAt(Instant time) {
    return new JobState(format, schedule, settled, next, paused, last, failed, Optional.of(time));
  }

  public JobStatus status(String job, Optional<String> problem) {
    return status(job, schedule, false, problem);
  }

  /** The status from a copy of the state, which the job has not confirmed. */
  public JobStatus staleStatus(String job, String declaredSchedule) {
    return status(job, schedule.isEmpty() ? declaredSchedule : schedule, true, Optional.empty());
  }

  private JobStatus status(String job, String times, boolean stale, Optional<String> problem) {
    return new JobStatus(
        job, times, paused, paused ? Optional.empty() : Optional.of(next), last, stale, problem);
  }
}
