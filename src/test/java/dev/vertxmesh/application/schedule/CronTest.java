package dev.vertxmesh.application.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CronTest {

  private static final List<String> MONTHS =
      List.of(
          "", "jan", "FEB", "Mar", "apr", "May", "JUN", "jul", "aUg", "sep", "Oct", "NOV", "dec");
  private static final List<String> DAYS = List.of("Sun", "mon", "TUE", "Wed", "thu", "FRI", "sat");

  /** A generated field, whose values are known without parsing it. */
  private record Field(String text, SortedSet<Integer> values) {

    static Field random(Random dice, int min, int max, List<String> names) {
      IntFunction<String> word =
          value ->
              value < names.size() && dice.nextBoolean()
                  ? names.get(value)
                  : (dice.nextInt(9) == 0 ? "0" : "") + value;
      List<String> items = new ArrayList<>();
      SortedSet<Integer> values = new TreeSet<>();
      do {
        int form = dice.nextInt(3);
        int from = form == 0 ? min : dice.nextInt(min, max + 1);
        int to = form == 0 ? max : form == 1 ? from : dice.nextInt(from, max + 1);
        int step = form == 1 || dice.nextBoolean() ? 1 : dice.nextInt(2, max + 1);
        String range = form == 0 ? "*" : word.apply(from) + (form == 1 ? "" : "-" + word.apply(to));
        items.add(range + (step == 1 ? "" : "/" + step));
        for (int value = from; value <= to; value += step) {
          values.add(value);
        }
      } while (dice.nextInt(3) == 0);
      return new Field(String.join(",", items), values);
    }

    boolean has(int value) {
      return values.contains(value);
    }
  }

  @Test
  @DisplayName(
      "random expressions fire when a search of every day by the rules of crontab(5) says so")
  void agreesWithCrontab() {
    Random dice = new Random(1);
    for (int round = 0; round < Integer.getInteger("cron.rounds", 500); round++) {
      Field second =
          dice.nextBoolean()
              ? Field.random(dice, 0, 59, List.of())
              : new Field("", new TreeSet<>(Set.of(0)));
      Field minute = Field.random(dice, 0, 59, List.of());
      Field hour = Field.random(dice, 0, 23, List.of());
      Field day = Field.random(dice, 1, 31, List.of());
      Field month = Field.random(dice, 1, 12, MONTHS);
      Field weekday = Field.random(dice, 0, 7, DAYS);
      String text =
          Stream.of(second, minute, hour, day, month, weekday)
              .map(field -> field.text() + List.of(" ", "  ", "\t").get(dice.nextInt(3)))
              .collect(Collectors.joining());
      LocalDateTime after =
          LocalDateTime.of(2023, 1, 1, 0, 0).plusSeconds(dice.nextInt(200_000_000));
      List<Instant> expected =
          after
              .toLocalDate()
              .datesUntil(LocalDate.of(2200, 1, 1))
              .filter(date -> month.has(date.getMonthValue()) && isDay(date, day, weekday))
              .flatMap(date -> hour.values().stream().map(value -> date.atTime(value, 0)))
              .filter(time -> time.plusHours(1).isAfter(after))
              .limit(5)
              .flatMap(time -> minute.values().stream().map(time::withMinute))
              .flatMap(time -> second.values().stream().map(time::withSecond))
              .filter(after::isBefore)
              .limit(4)
              .map(time -> time.toInstant(ZoneOffset.UTC))
              .toList();
      if (!second.text().isEmpty() && isAmbiguous(day, weekday)) {
        assertThatThrownBy(() -> new Cron(text, ZoneOffset.UTC)).hasMessageContaining("ambiguous");
      } else if (expected.isEmpty()) {
        assertThatThrownBy(() -> new Cron(text, ZoneOffset.UTC))
            .hasMessageContaining("never comes");
      } else {
        Cron cron = new Cron(text, ZoneOffset.UTC);
        assertThat(times(cron, after.toInstant(ZoneOffset.UTC), 4))
            .as("%s after %s", text, after)
            .isEqualTo(expected);
        assertThat(cron.latest(expected.get(0), expected.get(3).minusMillis(1)))
            .isEqualTo(expected.get(2));
      }
    }
  }

  private static boolean isAmbiguous(Field day, Field weekday) {
    boolean isDaily = weekday.values().stream().map(value -> value % 7).distinct().count() == 7;
    return (day.text().charAt(0) != '*' && weekday.text().charAt(0) != '*')
        || (weekday.text().contains("*/") && !isDaily);
  }

  private static boolean isDay(LocalDate date, Field day, Field weekday) {
    long sinceSunday = (date.toEpochDay() + 4) % 7;
    boolean byWeek = weekday.values().stream().anyMatch(value -> value % 7 == sinceSunday);
    boolean byMonth = day.has(date.getDayOfMonth());
    return (day.text().charAt(0) == '*' || weekday.text().charAt(0) == '*')
        ? byWeek && byMonth
        : byWeek || byMonth;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      @yearly           | 0 0 1 1 *
      @annually         | 0 0 1 1 *
      @monthly          | 0 0 1 * *
      @weekly           | 0 0 * * 7
      @DAILY            | 0 0 0 * * *
      @midnight         | 0 0 * * sun-sat
      @hourly           | */60 * * * *
      0 0 * * fri-Sun   | 0 0 * * 0,5,6
      5/20 * * * *      | 5,25,45 * * * *
      0 0 23 * * ?      | 0 23 * * *
      0 0 9 ? * MON     | 0 9 * * 1
      0 3 1 * ? # purge | 0 3 1 * *
      @daily #a b c d   | 0 0 * * *
      0 0 30 2 mon      | 0 0 * 2 1
      0 0 9 * * 1-5     | 0 9 * * mon-fri
      0 0 9 ? * MON-FRI | 0 9 * * 1-5
      0 0 9 ? * 0,6     | 0 9 * * sat-sun
      0 0 9 ? * 1-7     | 0 9 * * *
      0 0 9 1/1 * ?     | 0 9 * * */1
      0 0 9 */2 * MON   | 0 9 */2 * 1
      """)
  void meansTheSame(String one, String other) {
    assertThat(times(new Cron(one, ZoneOffset.UTC), Instant.EPOCH, 20))
        .isEqualTo(times(new Cron(other, ZoneOffset.UTC), Instant.EPOCH, 20));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      60 * * * * *        | the second field '60'
      60 * * * *          | the minute field '60'
      */0 * * * *         | the minute field
      */90 * * * *        | the minute field
      1,,2 * * * *        | the minute field
      -1 * * * *          | the minute field
      99999999999 * * * * | the minute field
      0 24 * * *          | the hour field
      0 22-2 * * *        | the hour field
      0 1-24 * * *        | the hour field
      0 0 0 * *           | the day of month field '0'
      0 0 L * *           | the day of month field
      0 0 30 2 *          | never comes: correct the day of month field
      0 0 31 4,6 */2      | never comes
      0 0 * 13 *          | the month field
      0 0 * mon *         | the month field
      0 0 * 1jan *        | the month field
      0 0 * * 8           | the day of week field
      0 0 * * 1#2         | the day of week field
      0 0 9 1-7 * MON     | five fields: '0 9 1-7 * MON'. For both, write '0 0 9 1-7 * *'
      0 0 9 13 * 5        | ambiguous
      0 0 9 ? * 2-6       | MON-FRI as in Quartz, or TUE-SAT as
      0 0 9 ? * 1,7       | SUN,SAT as in Quartz, or MON,SUN as
      0 0 9 ? * mon,4     | MON,WED as in Quartz
      0 0 9 * * */2       | by name
      0 0 9 ? * 2/2       | by name
      0 0 * *             | five fields
      0 0 0 * * * 2030    | five fields
      ? 3 * * *           | the minute field
      CRON_TZ=UTC 0 3 * * * | ScheduleOptions.zone
      TZ=UTC @daily       | ScheduleOptions.zone
      @every 5m           | pass a Duration
      @reboot             | @daily
      ' '                 | cron expression
      """)
  void errorNamesTheField(String expression, String message) {
    assertThatThrownBy(() -> new Cron(expression, ZoneOffset.UTC))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      Europe/Berlin       | 30 2 * * *   | 03-24T02:30+01 03-25T03:00+02 03-26T02:30+02
      Europe/Berlin       | 30 2 * * *   | 10-27T02:30+02 10-28T02:30+02 10-29T02:30+01
      Europe/Berlin       | 30 2 * * *   | 10-28T02:10+01 10-29T02:30+01
      Europe/Berlin       | 30 * * * *   | 03-25T01:30+01 03-25T03:30+02
      Europe/Berlin       | 30 * * * *   | 10-28T02:30+02 10-28T02:30+01 10-28T03:30+01
      America/Sao_Paulo   | @daily       | 11-03T00:00-03 11-04T01:00-02 11-05T00:00-02
      America/Sao_Paulo   | 30 23 * * *  | 02-16T23:30-02 02-17T23:30-02 02-18T23:30-03
      Australia/Lord_Howe | 15 2 * * *   | 10-06T02:15+10:30 10-07T02:30+11 10-08T02:15+11
      Australia/Lord_Howe | 45 1 * * *   | 03-31T01:45+11 04-01T01:45+11 04-02T01:45+10:30
      """)
  void clocksChange(ZoneId zone, String expression, String timesOf2018) {
    List<Instant> expected =
        Stream.of(timesOf2018.split(" ", -1))
            .map(time -> OffsetDateTime.parse("2018-" + time).toInstant())
            .toList();
    assertThat(times(new Cron(expression, zone), expected.get(0), expected.size() - 1))
        .isEqualTo(expected.subList(1, expected.size()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"Europe/Berlin", "America/Sao_Paulo", "Australia/Lord_Howe"})
  void dailyJobRunsOnceOnEachDay(ZoneId zone) {
    LocalDate first = LocalDate.of(2018, 1, 1);
    for (int minute = 0; minute < 24 * 60; minute += 45) {
      Cron cron = new Cron(minute % 60 + " " + minute / 60 + " * * *", zone);
      assertThat(times(cron, first.atStartOfDay(zone).toInstant().minusMillis(1), 365))
          .as(cron.text())
          .map(time -> LocalDate.ofInstant(time, zone))
          .isEqualTo(first.datesUntil(first.plusYears(1)).toList());
    }
  }

  private static List<Instant> times(Cron cron, Instant after, int count) {
    return Stream.iterate(cron.next(after), cron::next).limit(count).toList();
  }
}
