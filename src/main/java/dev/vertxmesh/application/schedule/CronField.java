package dev.vertxmesh.application.schedule;

import dev.vertxmesh.model.LogText;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** A field of a cron expression. */
enum CronField {
  SECOND(0, 59),
  MINUTE(0, 59),
  HOUR(0, 23),
  DAY_OF_MONTH(1, 31),
  MONTH(1, 12),
  DAY_OF_WEEK(0, 7);

  private static final List<String> MONTHS =
      List.of("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec");
  private static final List<String> DAYS = List.of("sun", "mon", "tue", "wed", "thu", "fri", "sat");

  /** What crontab(5) allows between two commas. */
  private static final Pattern ITEM =
      Pattern.compile("(?:\\*|(?<first>\\d+)(?:-(?<last>\\d+))?)(?:/(?<step>\\d+))?");

  private final int min;
  private final int max;

  CronField(int min, int max) {
    this.min = min;
    this.max = max;
  }

  /** The values that {@code text}, in lower case, selects. */
  BitSet parse(String text) {
    BitSet values = new BitSet();
    try {
      for (String item : text.split(",", -1)) {
        expand(withNumbers(item)).forEach(values::set);
      }
    } catch (IllegalArgumentException invalid) {
      String names =
          names().isEmpty()
              ? ""
              : " or %s to %s".formatted(names().get(0), names().get(names().size() - 1));
      throw new IllegalArgumentException(
          "the %s field '%s' is invalid: use *, values from %s to %s%s, rising ranges such as 1-5, steps up to %s such as */2, or a list of those"
              .formatted(
                  name().toLowerCase(Locale.ROOT).replace('_', ' '),
                  LogText.escape(text),
                  min,
                  max,
                  names,
                  max - min + 1),
          invalid);
    }
    return values;
  }

  /** Replaces the numbers in a day of week field without steps, where Sunday has that number. */
  static String withDayNames(String field, int sunday) {
    return Pattern.compile("\\d+")
        .matcher(field)
        .replaceAll(day -> DAYS.get((Integer.parseInt(day.group()) - sunday) % DAYS.size()))
        .toUpperCase(Locale.ROOT);
  }

  private List<String> names() {
    return switch (this) {
      case MONTH -> MONTHS;
      case DAY_OF_WEEK -> DAYS;
      default -> List.of();
    };
  }

  /** Replaces names by numbers. Sunday is 7 at the end of a range. */
  private String withNumbers(String item) {
    String numbers = item;
    for (int index = 0; index < names().size(); index++) {
      numbers =
          numbers.replaceAll(
              "(?<=^|-)" + names().get(index) + "\\b", Integer.toString(min + index));
    }
    return this == DAY_OF_WEEK ? numbers.replaceFirst("(?<=[1-7])-0\\b", "-7") : numbers;
  }

  private IntStream expand(String item) {
    Matcher parts = ITEM.matcher(item);
    if (!parts.matches()) {
      throw new IllegalArgumentException("it is neither a value nor a range");
    }
    boolean isSingle = parts.group("first") != null && parts.group("step") == null;
    int first = number(parts, "first", min);
    int last = number(parts, "last", isSingle ? first : max);
    int step = number(parts, "step", 1);
    if (first < min || first > last || last > max || step < 1 || step > max - min + 1) {
      throw new IllegalArgumentException("it is out of range");
    }
    return IntStream.iterate(first, value -> value <= last, value -> value + step);
  }

  private static int number(Matcher parts, String name, int absent) {
    return parts.group(name) == null ? absent : Integer.parseInt(parts.group(name));
  }
}
