package dev.vertxmesh.settings;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The type of a setting: its parser, and a description of the accepted values.
 *
 * @param parser parses trimmed text; throws an IllegalArgumentException that describes the problem
 * @param secret whether the value must be masked
 */
record SettingType<T>(String accepts, String example, Function<String, T> parser, boolean secret) {
  private static final String DURATION = "a duration, such as 250ms, 10s, 2m or 1h";
  private static final Pattern BYTES = Pattern.compile("([0-9]{1,12})(?:([kmgt])(?:i?b)?|b)");
  private static final String UNITS = "kmgt";
  private static final long MAX_BYTES = 1L << 50;

  private SettingType(String accepts, String example, Function<String, T> parser) {
    this(accepts, example, parser, false);
  }

  /** A duration of at least 1 ms. */
  static SettingType<Duration> duration() {
    return new SettingType<>(DURATION, "10s", DurationText::parse);
  }

  /** A duration of at least 1 ms, or 0, which is {@link Duration#ZERO} and means off. */
  static SettingType<Duration> durationOrOff() {
    return new SettingType<>(DURATION + "; 0 is off", "10s", DurationText::parseOrZero);
  }

  /** A whole number from {@code min} to {@code max}, both included. */
  static SettingType<Integer> integer(int min, int max) {
    String accepts = "a whole number from " + min + " to " + max;
    return new SettingType<>(accepts, String.valueOf(min), text -> parseInteger(text, min, max));
  }

  static SettingType<Boolean> bool() {
    return new SettingType<>(
        "true or false",
        "false",
        text ->
            switch (text.toLowerCase(Locale.ROOT)) {
              case "true", "yes", "on", "1" -> true;
              case "false", "no", "off", "0" -> false;
              default -> throw new IllegalArgumentException("it is not one of the allowed values");
            });
  }

  static <E extends Enum<E>> SettingType<E> oneOf(Class<E> type) {
    Map<String, E> choices = new LinkedHashMap<>();
    for (E value : type.getEnumConstants()) {
      choices.put(choice(value.name()), value);
    }
    Function<String, E> parser =
        text -> {
          E value = choices.get(choice(text));
          if (value == null) {
            throw new IllegalArgumentException("it is not one of the allowed values");
          }
          return value;
        };
    List<String> texts = List.copyOf(choices.keySet());
    return new SettingType<>(String.join(" or ", texts), texts.get(texts.size() - 1), parser);
  }

  private static String choice(String text) {
    return text.toLowerCase(Locale.ROOT).replaceAll("[_\\s]", "-");
  }

  /** Any text, which may be empty. */
  static SettingType<String> text(String description, String example) {
    return new SettingType<>(description + ", or nothing", example, Function.identity());
  }

  /** One line of text, which may be empty. */
  static SettingType<String> line(String description, int maxLength, String example) {
    Function<String, String> parser =
        text -> {
          if (text.length() > maxLength) {
            throw new IllegalArgumentException("it has more than " + maxLength + " characters");
          }
          if (text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("it contains a control character");
          }
          return text;
        };
    return new SettingType<>(description + ", or nothing", example, parser);
  }

  /** Possibly empty text, from which surrounding quotes and a trailing comment are removed. */
  static SettingType<String> word(String description, String example) {
    return new SettingType<>(description + ", or nothing", example, UserText::value);
  }

  /** The path of a file or directory, or the empty text. */
  static SettingType<String> path(String description, String example) {
    Function<String, String> parser =
        text -> {
          String cleaned = UserText.value(text);
          return cleaned.equals(text) || !Files.exists(Path.of(text))
              ? UserText.path(cleaned)
              : text;
        };
    return new SettingType<>(description + ", or nothing", example, parser);
  }

  /** Secret text, which may be empty. */
  static SettingType<String> secret(String description, String example) {
    return new SettingType<>(description + ", or nothing", example, Function.identity(), true);
  }

  /** An HTTP or HTTPS URL. Empty text gives the empty URI. */
  static SettingType<URI> url(String description, String example) {
    return new SettingType<>(description + ", or nothing", example, SettingType::parseUrl);
  }

  /** A secret URL, or empty text. Error messages never quote it. */
  static SettingType<String> secretUrl(String description, String example) {
    Function<String, String> parser =
        text -> {
          int port;
          try {
            port = parseUrl(text).getPort();
          } catch (IllegalArgumentException invalid) {
            port = Integer.MAX_VALUE;
          }
          if (port > 65_535) {
            throw new IllegalArgumentException("it is not a valid https:// or http:// address");
          }
          return text;
        };
    return new SettingType<>(description + ", or nothing", example, parser, true);
  }

  /** Texts separated by commas; the empty text is the empty list. */
  static SettingType<List<String>> list(String description, Pattern item, String example) {
    String accepts = "a list of " + description + " separated by commas, or nothing";
    return new SettingType<>(accepts, example, text -> parseList(text, description, item));
  }

  /** A number of bytes above zero, with a unit of 1, 1024, 1024² or 1024³ bytes. */
  static SettingType<Long> bytes() {
    return new SettingType<>(
        "a size, such as 512B, 64kB, 10MB or 1GB", "10MB", SettingType::parseBytes);
  }

  /** Like {@link #bytes()}, but also accepts 0. Empty text gives {@link Optional#empty}. */
  static SettingType<Optional<Long>> bytesIfGiven() {
    return new SettingType<>(
        "a size, such as 512kB, 10MB or 1GB; 0 is off; or nothing",
        "100MB",
        text ->
            text.isEmpty()
                ? Optional.empty()
                : Optional.of(text.equals("0") ? 0L : parseBytes(text)));
  }

  private static int parseInteger(String text, int min, int max) {
    if (!text.matches("-?[0-9]{1,18}")) {
      throw new IllegalArgumentException("it is not a whole number");
    }
    long number = Long.parseLong(text);
    if (number < min || number > max) {
      throw new IllegalArgumentException(
          "it is " + (number < min ? "below " + min : "above " + max));
    }
    return Math.toIntExact(number);
  }

  private static List<String> parseList(String text, String description, Pattern item) {
    List<String> items = UserText.items(text);
    for (String each : items) {
      if (!item.matcher(each).matches()) {
        throw new IllegalArgumentException(
            "\"" + each + "\" cannot be in a list of " + description);
      }
    }
    return items;
  }

  private static URI parseUrl(String text) {
    URI url = URI.create(text);
    boolean isWeb = url.getHost() != null && text.matches("(?i)https?://.*");
    if (!isWeb && !text.isEmpty()) {
      throw new IllegalArgumentException("it does not begin with https:// or http:// and a host");
    }
    return url;
  }

  private static long parseBytes(String text) {
    String plain = UserText.compact(text);
    Matcher matcher = BYTES.matcher(plain);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          plain.matches("[0-9]+")
              ? "the number has no unit; write %sB for bytes or %<sMB for megabytes"
                  .formatted(plain)
              : "it is not a whole number followed by B, kB, MB or GB");
    }
    long amount = Long.parseLong(matcher.group(1));
    long unit = matcher.group(2) == null ? 1 : 1L << (10 * (UNITS.indexOf(matcher.group(2)) + 1));
    if (amount == 0 || amount > MAX_BYTES / unit) {
      throw new IllegalArgumentException("it is out of range");
    }
    return amount * unit;
  }
}
