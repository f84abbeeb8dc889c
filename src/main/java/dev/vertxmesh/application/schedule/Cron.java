package dev.vertxmesh.application.schedule;

import dev.vertxmesh.model.LogText;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A cron expression as in crontab(5), with an optional first field for the seconds. A day field may
 * be {@code ?}, which means {@code *}, and a comment may follow. Spring and Quartz have six fields
 * too, so six fields that select other days there are refused.
 *
 * <p>Changes of the clocks are handled as in cron(8). A job with a fixed hour and minute runs at
 * the change if its time is left out, and only the first time if it is repeated. Any other job
 * follows the clock.
 */
public final class Cron implements Timetable {

  private static final Map<String, String> NICKNAMES =
      Map.of(
          "@yearly", "0 0 1 1 *",
          "@annually", "0 0 1 1 *",
          "@monthly", "0 0 1 * *",
          "@weekly", "0 0 * * 0",
          "@daily", "0 0 * * *",
          "@midnight", "0 0 * * *",
          "@hourly", "0 * * * *");

  private static final int MAX_LENGTH = 1000;

  /** Each date falls on each day of the week within this time. */
  private static final int SEARCHED_YEARS = 41;

  private final String text;
  private final ZoneRules rules;
  private final BitSet seconds;
  private final BitSet minutes;
  private final BitSet hours;
  private final BitSet days;
  private final BitSet months;
  private final BitSet weekdays;
  private final boolean eitherDay;
  private final boolean fixedTime;

  /**
   * Parses an expression for the local time of {@code zone}.
   *
   * @throws IllegalArgumentException with the name of the field that is wrong
   */
  public Cron(String expression, ZoneId zone) {
    if (expression == null || expression.isBlank() || expression.length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "the cron expression must have 1 to %s characters, as in \"0 3 * * *\""
              .formatted(MAX_LENGTH));
    }
    String given = expression.replaceAll("(?U)\\s+", " ").replaceFirst(" #.*", "").strip();
    refuseOtherDialects(given.toLowerCase(Locale.ROOT));
    List<String> fields = sixFields(given.toLowerCase(Locale.ROOT));
    text = given + " (" + zone + ")";
    rules = zone.getRules();
    seconds = CronField.SECOND.parse(fields.get(0));
    minutes = CronField.MINUTE.parse(fields.get(1));
    hours = CronField.HOUR.parse(fields.get(2));
    days = CronField.DAY_OF_MONTH.parse(fields.get(3));
    months = CronField.MONTH.parse(fields.get(4));
    weekdays = CronField.DAY_OF_WEEK.parse(fields.get(5));
    eitherDay = !fields.get(3).startsWith("*") && !fields.get(5).startsWith("*");
    fixedTime = !fields.get(1).startsWith("*") && !fields.get(2).startsWith("*");
    List<String> written = List.of(given.split(" ", -1));
    if (written.size() == fields.size()) {
      refuseAmbiguousDays(written);
    }
    // Refuses a date that never comes, by the zone's lasting rules.
    next(Instant.parse("2100-01-01T00:00:00Z"));
  }

  private static void refuseOtherDialects(String expression) {
    if (expression.startsWith("cron_tz=") || expression.startsWith("tz=")) {
      throw new IllegalArgumentException(
          "the cron expression cannot name a time zone: remove its first word, and pass the zone to ScheduleOptions.zone");
    }
    if (expression.startsWith("@every")) {
      throw new IllegalArgumentException(
          "@every is not supported: pass a Duration, such as Duration.ofMinutes(5), instead of the cron expression");
    }
  }

  private void refuseAmbiguousDays(List<String> fields) {
    String expression = String.join(" ", fields);
    String weekday = fields.get(5).toLowerCase(Locale.ROOT);
    if (eitherDay) {
      throw new IllegalArgumentException(
          "'%s' is ambiguous: Spring needs both day fields to match, and crontab either. For either, write five fields: '%s'. For both, write '%s *', and check the day of week of plannedTime() in the job"
              .formatted(
                  expression,
                  String.join(" ", fields.subList(1, 6)),
                  String.join(" ", fields.subList(0, 5))));
    }
    if (IntStream.rangeClosed(1, 7).allMatch(this::matchesWeekday)) {
      return;
    }
    // Quartz needs a question mark, and has no day 0.
    boolean mayBeQuartz = fields.get(3).equals("?") && !weekday.matches("(.*[,-])?0+\\b.*");
    if (weekday.matches(mayBeQuartz ? ".*/.*" : "(.*,)?(\\*|sun)/.*")) {
      throw new IllegalArgumentException(
          "'%s' is ambiguous: Spring, Quartz and crontab count the steps of the day of week differently. List the days by name, as in MON,WED,FRI"
              .formatted(expression));
    }
    if (mayBeQuartz && weekday.matches(".*\\d.*")) {
      throw new IllegalArgumentException(
          "'%s' is ambiguous: day 1 is Sunday in Quartz, and Monday in Spring and crontab. Name the days: %s as in Quartz, or %s as in the others"
              .formatted(
                  expression,
                  CronField.withDayNames(weekday, 1),
                  CronField.withDayNames(weekday, 0)));
    }
  }

  private static List<String> sixFields(String expression) {
    List<String> fields =
        new ArrayList<>(List.of(NICKNAMES.getOrDefault(expression, expression).split(" ", -1)));
    if (fields.size() == 5) {
      fields.add(0, "0");
    }
    if (fields.size() != 6) {
      throw new IllegalArgumentException(
          "the cron expression '%s' must have five fields (minute, hour, day of month, month, day of week), or six that begin with the second, or be one of %s"
              .formatted(
                  LogText.escape(expression),
                  String.join(", ", new TreeSet<>(NICKNAMES.keySet()))));
    }
    for (int day : new int[] {3, 5}) {
      fields.set(day, fields.get(day).equals("?") ? "*" : fields.get(day));
    }
    return fields;
  }

  @Override
  public String text() {
    return text;
  }

  /** Searches the periods between two changes of the clocks, one after another. */
  @Override
  public Instant next(Instant time) {
    Instant from = time.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    LocalDateTime limit = LocalDateTime.ofInstant(from, ZoneOffset.UTC).plusYears(SEARCHED_YEARS);
    while (true) {
      Instant found = firstMatch(earliestLocalTime(from), limit).toInstant(rules.getOffset(from));
      ZoneOffsetTransition change = rules.nextTransition(from);
      if (change == null || found.isBefore(change.getInstant())) {
        return found.isBefore(from) ? from : found;
      }
      from = change.getInstant();
    }
  }

  private LocalDateTime earliestLocalTime(Instant from) {
    LocalDateTime local = LocalDateTime.ofInstant(from, rules.getOffset(from));
    ZoneOffsetTransition change = rules.previousTransition(from.plusSeconds(1));
    boolean continuesOldClock =
        fixedTime
            && change != null
            && (from.equals(change.getInstant()) || local.isBefore(change.getDateTimeBefore()));
    return continuesOldClock ? change.getDateTimeBefore() : local;
  }

  private LocalDateTime firstMatch(LocalDateTime from, LocalDateTime limit) {
    LocalDateTime time = from;
    while (time.isBefore(limit)) {
      if (!months.get(time.getMonthValue())) {
        time = time.truncatedTo(ChronoUnit.DAYS).withDayOfMonth(1).plusMonths(1);
      } else if (!matchesDay(time)) {
        time = time.truncatedTo(ChronoUnit.DAYS).plusDays(1);
      } else if (!hours.get(time.getHour())) {
        time = time.truncatedTo(ChronoUnit.HOURS).plusHours(1);
      } else if (!minutes.get(time.getMinute())) {
        time = time.truncatedTo(ChronoUnit.MINUTES).plusMinutes(1);
      } else if (!seconds.get(time.getSecond())) {
        time = time.plusSeconds(1);
      } else {
        return time;
      }
    }
    throw new IllegalArgumentException(
        "the date of %s never comes: correct the day of month field, or the month field"
            .formatted(text));
  }

  private boolean matchesDay(LocalDateTime time) {
    boolean ofWeek = matchesWeekday(time.getDayOfWeek().getValue());
    boolean ofMonth = days.get(time.getDayOfMonth());
    return eitherDay ? ofWeek || ofMonth : ofWeek && ofMonth;
  }

  private boolean matchesWeekday(int weekday) {
    return weekdays.get(weekday) || weekdays.get(weekday % 7);
  }
}
