package dev.vertxmesh;

import dev.vertxmesh.application.schedule.Cancellations;
import dev.vertxmesh.application.schedule.Job;
import dev.vertxmesh.application.schedule.Timetable;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.function.Function;

/**
 * The options of a scheduled job. {@code Mesh.schedule} copies them, and fails if one is invalid.
 */
public final class ScheduleOptions {

  private String zone = "UTC";
  private Duration timeout = Duration.ofHours(1);
  private int retries;
  private Duration retryDelay = Duration.ZERO;
  private boolean catchUp;
  private InstantSource clock = InstantSource.system();

  /** Creates the default options. */
  public ScheduleOptions() {}

  /** Sets the time zone of a cron expression, such as {@code Europe/Berlin}. The default is UTC. */
  public ScheduleOptions zone(String id) {
    zone = id;
    return this;
  }

  /** As {@link #zone(String)}. */
  public ScheduleOptions zone(ZoneId id) {
    return zone(id == null ? null : id.getId());
  }

  /**
   * Sets how long a run may take. The default is one hour. After that, {@link JobRun#cancelled}
   * completes, and the job's singleton restarts: the run's timers and event-bus requests are
   * cancelled, and the next run has a higher token.
   */
  public ScheduleOptions timeout(Duration limit) {
    timeout = limit;
    return this;
  }

  /**
   * Repeats a planned run that has failed, timed out or was interrupted, with the same planned
   * time. Later runs wait for that. By default, no run is repeated.
   *
   * @param times how often at most
   * @param delay the pause before each repetition
   */
  public ScheduleOptions retries(int times, Duration delay) {
    retries = times;
    retryDelay = delay;
    return this;
  }

  /** Runs all missed times, in order. By default, the latest runs and the others are skipped. */
  public ScheduleOptions catchUp() {
    catchUp = true;
    return this;
  }

  /**
   * Sets the source of the time of day, which a test can advance. It is read at least once a
   * second. Timeouts and delays do not depend on it.
   */
  public ScheduleOptions clock(InstantSource source) {
    clock = source;
    return this;
  }

  /** Checks the arguments of a call, and combines them. */
  static Job job(
      String name,
      Function<ZoneId, Timetable> times,
      ScheduleOptions options,
      Function<JobRun, ? extends Future<?>> work) {
    InternalNames.requireMesh(name);
    try {
      require(options != null, "the options are null: leave them out");
      require(work != null, "the job is null: pass a function such as run -> purge()");
      return options.job(name, times.apply(options.zoneId()), work);
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException("job '" + name + "': " + invalid.getMessage(), invalid);
    }
  }

  private Job job(String name, Timetable times, Function<JobRun, ? extends Future<?>> work) {
    requireDuration("timeout", timeout, 1);
    requireDuration("delay of the retries", retryDelay, 0);
    require(retries >= 0, "the number of retries must be 0 or more, not " + retries);
    require(clock != null, "the clock is null");
    return new Job(
        name,
        times,
        timeout,
        retries,
        retryDelay,
        catchUp,
        clock,
        Instant.ofEpochMilli(clock.millis()),
        (run, cancelled) ->
            Cancellations.call(
                work,
                new JobRun(
                    name, run.plannedTime(), run.fencingToken(), run.attempt(), run.triggered()),
                cancelled));
  }

  private ZoneId zoneId() {
    String id = String.valueOf(zone);
    try {
      return ZoneId.of(id);
    } catch (DateTimeException unknown) {
      throw new IllegalArgumentException(
          "the zone '%s' is unknown: use an id such as Europe/Berlin".formatted(LogText.escape(id)),
          unknown);
    }
  }

  private static void requireDuration(String what, Duration value, long minMillis) {
    require(
        value != null
            && value.compareTo(Duration.ofMillis(minMillis)) >= 0
            && value.compareTo(DurationText.MAX_DURATION) <= 0,
        "the %s must be from %s ms to 365 days, not %s".formatted(what, minMillis, value));
  }

  private static void require(boolean valid, String problem) {
    if (!valid) {
      throw new IllegalArgumentException(problem);
    }
  }
}
