package dev.vertxmesh.schedule;

import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.field.constraint.FieldConstraints;
import com.cronutils.model.field.constraint.FieldConstraintsBuilder;
import com.cronutils.model.field.expression.visitor.ValidationFieldExpressionVisitor;
import com.cronutils.model.time.generator.FieldValueGeneratorFactory;
import com.cronutils.parser.CronParserField;
import dev.vertxmesh.model.LogText;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** A field of a cron expression. cron-utils parses it, checks its range, and lists its values. */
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

  /** What crontab(5) allows between two commas. The library also takes other dialects. */
  private static final Pattern ITEM = Pattern.compile("(\\*|\\d+(-\\d+)?)(/\\d+)?");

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

  private List<String> names() {
    return switch (this) {
      case MONTH -> MONTHS;
      case DAY_OF_WEEK -> DAYS;
      default -> List.of();
    };
  }

  /** Replaces names, because the library has only one number for Sunday. */
  private String withNumbers(String item) {
    String numbers = item;
    for (int index = 0; index < names().size(); index++) {
      numbers =
          numbers.replaceAll(
              "(?<=^|-)" + names().get(index) + "\\b", Integer.toString(min + index));
    }
    return this == DAY_OF_WEEK ? numbers.replaceFirst("(?<=[1-7])-0\\b", "-7") : numbers;
  }

  private List<Integer> expand(String item) {
    if (!ITEM.matcher(item).matches()) {
      throw new IllegalArgumentException("it is neither a value nor a range");
    }
    // The library does not always count a step from the start of its range.
    String[] parts = item.split("/", -1);
    int step = parts.length == 1 ? 1 : Integer.parseInt(parts[1]);
    if (step < 1 || step > max - min + 1) {
      throw new IllegalArgumentException("its step is out of range");
    }
    List<Integer> range = range(item.matches("\\d+/\\d+") ? parts[0] + "-" + max : parts[0]);
    int first = Collections.min(range);
    return range.stream().filter(value -> (value - first) % step == 0).toList();
  }

  private List<Integer> range(String text) {
    FieldConstraints constraints =
        FieldConstraintsBuilder.instance()
            .withValidRange(min, max)
            .withStrictRange()
            .createConstraintsInstance();
    var field = new CronParserField(CronFieldName.valueOf(name()), constraints).parse(text);
    field.getExpression().accept(new ValidationFieldExpressionVisitor(constraints));
    return IntStream.rangeClosed(min, max)
        .filter(FieldValueGeneratorFactory.forCronField(field)::isMatch)
        .boxed()
        .toList();
  }
}
