package dev.vertxmesh.application.schedule;

import dev.vertxmesh.settings.DurationText;
import java.time.Duration;
import java.time.Instant;

/** The planned times of a job. They are whole milliseconds, and the same in every JVM. */
public interface Timetable {

  /** The first planned time after {@code time}. */
  Instant next(Instant time);

  /** Describes and identifies this timetable. */
  String text();

  /** The last planned time up to {@code now}, given that {@code first} is one of them. */
  default Instant latest(Instant first, Instant now) {
    // A binary search, because a frequent job may have missed millions of times.
    Instant latest = first;
    long limit = now.toEpochMilli();
    while (!next(latest).isAfter(now)) {
      long middle = Math.floorDiv(latest.toEpochMilli() + limit, 2);
      Instant found = next(Instant.ofEpochMilli(middle));
      if (found.isAfter(now)) {
        limit = middle;
      } else {
        latest = found;
      }
    }
    return latest;
  }

  /** The multiples of an interval since 1970, so that no move or restart shifts them. */
  record Every(Duration interval) implements Timetable {

    public Every {
      if (interval == null
          || interval.compareTo(Duration.ofMillis(1)) < 0
          || interval.compareTo(DurationText.MAX_DURATION) > 0) {
        throw new IllegalArgumentException(
            "the interval must be from 1 ms to 365 days, not " + interval);
      }
    }

    @Override
    public Instant next(Instant time) {
      long millis = interval.toMillis();
      return Instant.ofEpochMilli((Math.floorDiv(time.toEpochMilli(), millis) + 1) * millis);
    }

    @Override
    public String text() {
      return "every " + DurationText.format(interval);
    }
  }
}
