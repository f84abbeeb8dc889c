package dev.vertxmesh.settings;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Durations as text: {@code 250ms}, {@code 10s}, {@code 2m}, {@code 1h}, {@code 1m 30s}. */
public final class DurationText {
  /**
   * The longest accepted duration, chosen so that sums of several cannot overflow a {@code long}.
   */
  public static final Duration MAX_DURATION = Duration.ofDays(365);

  /** Matches a number and a unit. Each unit has its own capturing group. */
  private static final Pattern PART =
      Pattern.compile(
          "([0-9]{1,12}(?:\\.[0-9]{1,3})?)"
              + "(?:(milliseconds?|millis|msecs?|ms)|(seconds?|secs?|s)|(minutes?|mins?|m)|(hours?|hrs?|h)|(days?|d))");

  private static final Pattern PARTS = Pattern.compile("(?:pt)?((?:" + PART + ")+)");
  private static final List<Duration> UNITS =
      List.of(
          Duration.ofMillis(1),
          Duration.ofSeconds(1),
          Duration.ofMinutes(1),
          Duration.ofHours(1),
          Duration.ofDays(1));

  private DurationText() {}

  /** Parses a duration above zero and up to {@link #MAX_DURATION}. */
  public static Duration parse(String text) {
    Duration duration = parseOrZero(text);
    if (duration.isZero()) {
      throw new IllegalArgumentException(
          "it cannot be 0, because this setting cannot be turned off");
    }
    return duration;
  }

  /** Like {@link #parse}, but also accepts {@code 0}, with or without a unit, which means off. */
  public static Duration parseOrZero(String text) {
    String plain = UserText.compact(text);
    if (plain.equals("0") || plain.equals("off")) {
      return Duration.ZERO;
    }
    Matcher parts = PARTS.matcher(plain);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          plain.matches("[0-9]+")
              ? "the number has no unit; write %ss for seconds or %<sms for milliseconds"
                  .formatted(plain)
              : "it is not a number followed by ms, s, m or h");
    }
    BigDecimal milliseconds =
        PART.matcher(parts.group(1))
            .results()
            .map(DurationText::milliseconds)
            .reduce(BigDecimal.ZERO, BigDecimal::add)
            .setScale(0, RoundingMode.CEILING);
    if (milliseconds.compareTo(BigDecimal.valueOf(MAX_DURATION.toMillis())) > 0) {
      throw new IllegalArgumentException("it is longer than " + format(MAX_DURATION));
    }
    return Duration.ofMillis(milliseconds.longValueExact());
  }

  private static BigDecimal milliseconds(MatchResult part) {
    int unit = 0;
    while (part.group(unit + 2) == null) {
      unit++;
    }
    return new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(UNITS.get(unit).toMillis()));
  }

  /** The shortest exact text in one unit, to the millisecond; {@code 0} for zero. */
  public static String format(Duration duration) {
    long milliseconds = duration.toMillis();
    if (milliseconds == 0) {
      return "0";
    }
    if (milliseconds % 1000 != 0) {
      return milliseconds + "ms";
    }
    long seconds = milliseconds / 1000;
    if (seconds % 60 != 0) {
      return seconds + "s";
    }
    return seconds % 3600 != 0 ? seconds / 60 + "m" : seconds / 3600 + "h";
  }

  /**
   * Formats a duration for display, as in {@code 13.5s}, or in whole milliseconds below one second.
   */
  public static String formatForDisplay(Duration duration) {
    long milliseconds = duration.toMillis();
    return milliseconds < 1000 || milliseconds % 1000 == 0
        ? format(duration)
        : BigDecimal.valueOf(milliseconds, 3).stripTrailingZeros().toPlainString() + "s";
  }
}
