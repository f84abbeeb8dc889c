package dev.vertxmesh.model;

/** Internal: validates the fields of messages and the options of services. */
public final class Checks {

  private static final int MAX_CHARACTERS = 1000;
  private static final int MAX_KEY_CHARACTERS = 65_536;

  private Checks() {}

  public static <T> T require(String field, T value) {
    if (value == null) {
      throw new IllegalArgumentException("field '" + field + "' is missing");
    }
    return value;
  }

  /**
   * Validates single-line text that is used in logs and addresses.
   *
   * @throws IllegalArgumentException if it is longer than 1000 characters, or has a control
   *     character
   */
  public static String line(String field, String value) {
    String text = require(field, value);
    if (text.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "field '%s' has %s characters; the maximum is %s"
              .formatted(field, text.length(), MAX_CHARACTERS));
    }
    if (text.chars().anyMatch(LogText::isControl)) {
      throw new IllegalArgumentException(
          "field '" + field + "' has a line break or another control character");
    }
    return text;
  }

  /** Limits the key of a call, which is hashed, kept while the call waits, and quoted in errors. */
  public static void key(String key) {
    if (key.length() > MAX_KEY_CHARACTERS) {
      throw new IllegalArgumentException(
          "the key has %s characters; the maximum is %s. Send long data in the body"
              .formatted(key.length(), MAX_KEY_CHARACTERS));
    }
  }

  public static <T> T orElse(T value, T defaultValue) {
    return value == null ? defaultValue : value;
  }

  public static int atLeast(int min, String field, int value) {
    if (value < min) {
      throw new IllegalArgumentException(
          "field '" + field + "' is " + value + "; the minimum is " + min);
    }
    return value;
  }

  public static Ranks someRanks(Ranks ranks) {
    if (require("ranks", ranks).isEmpty()) {
      throw new IllegalArgumentException("field 'ranks' names no rank");
    }
    return ranks;
  }
}
