package dev.vertxmesh.settings;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tolerant parsing of files, values and paths that users write. */
public final class UserText {
  private static final String BYTE_ORDER_MARK = "\ufeff";
  private static final String BLANK = "[\\s\\p{Z}\ufeff\u200b\u2060]";
  private static final Pattern BLANKS = Pattern.compile(BLANK + "+");
  private static final Pattern COMMENT = Pattern.compile("(?:^|" + BLANK + "+)#.*");
  private static final Pattern QUOTED = Pattern.compile("[\"'“”„‘’]([^\"“”]*)[\"'“”‘’]");
  private static final Pattern HOME = Pattern.compile("^(?:~|\\$HOME|\\$\\{HOME})(?=/|$)");
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{(\\w+)(?::-([^}]*))?}");

  private UserText() {}

  /** Formats an enum constant in kebab case, such as {@code on-failure}. */
  public static String of(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * The text of a file in UTF-8, UTF-16 or UTF-32, without a byte order mark.
   *
   * @param maxBytes the maximum size in bytes
   * @throws IllegalArgumentException whose message says what is wrong with the file
   */
  public static String read(Path file, int maxBytes) {
    return decode(bytes(file, maxBytes));
  }

  /** Like {@link #read}, but without decoding. */
  public static byte[] bytes(Path file, int maxBytes) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(maxBytes + 1);
      if (bytes.length > maxBytes) {
        throw new IllegalArgumentException("it has more than " + maxBytes + " bytes");
      }
      return bytes;
    } catch (NoSuchFileException missing) {
      throw new IllegalArgumentException("there is no such file", missing);
    } catch (AccessDeniedException denied) {
      throw new IllegalArgumentException("this user may not read it", denied);
    } catch (IOException failed) {
      throw new IllegalArgumentException(failed.getMessage(), failed);
    }
  }

  /** Decodes bytes in the same way as {@link #read}. */
  public static String decode(byte[] bytes) {
    try {
      Charset charset = new Encodings().detect(bytes);
      String text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    } catch (IOException malformed) {
      throw new IllegalArgumentException("it is not UTF-8 text; save it as UTF-8", malformed);
    }
  }

  /**
   * Returns the edit distance. Skipping a prefix of the key is free, because users may omit leading
   * parts, as in {@code poll-frequency}.
   */
  public static int distance(String typed, String key) {
    int[] row = new int[key.length() + 1];
    for (int i = 1; i <= typed.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= key.length(); j++) {
        int replaced = diagonal + (typed.charAt(i - 1) == key.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[key.length()];
  }

  /** Removes surrounding quotes and a trailing comment. */
  static String value(String text) {
    String plain = strip(text);
    Matcher quoted = QUOTED.matcher(plain);
    if (quoted.matches()) {
      return strip(quoted.group(1));
    }
    String withoutComment = COMMENT.matcher(plain).replaceFirst("");
    return withoutComment.equals(plain) ? plain : value(withoutComment);
  }

  /** Removes whitespace, and converts to lower case. */
  static String compact(String text) {
    return BLANKS.matcher(text).replaceAll("").toLowerCase(Locale.ROOT);
  }

  /** Trims whitespace, including the characters that {@link String#strip} keeps. */
  static String strip(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isBlank(text.charAt(start))) {
      start++;
    }
    while (start < end && isBlank(text.charAt(end - 1))) {
      end--;
    }
    return text.substring(start, end);
  }

  private static boolean isBlank(char letter) {
    return letter <= ' ' || (letter > 0x7f && BLANKS.matcher(String.valueOf(letter)).matches());
  }

  /**
   * Splits a comma-separated list, ignoring empty items. Text that has only commas and whitespace
   * is ambiguous, and is returned as one item.
   */
  public static List<String> items(String text) {
    List<String> items = new ArrayList<>();
    for (String item : text.split(",", -1)) {
      if (!strip(item).isEmpty()) {
        items.add(strip(item));
      }
    }
    return items.isEmpty() && !text.isEmpty() ? List.of(text) : items;
  }

  /**
   * Expands {@code ~} and variables as a shell does, unless a file has that literal name.
   *
   * @throws IllegalArgumentException if there is no such variable
   */
  public static String path(String text) {
    String home = Matcher.quoteReplacement(System.getProperty("user.home"));
    String path =
        VARIABLE
            .matcher(HOME.matcher(text).replaceFirst(home))
            .replaceAll(
                found -> Matcher.quoteReplacement(variable(found.group(1), found.group(2))));
    return path.equals(text) || Files.exists(Path.of(text)) ? text : path;
  }

  private static String variable(String name, String defaultValue) {
    return Optional.ofNullable(System.getenv(name))
        .filter(value -> !value.isBlank())
        .or(() -> Optional.ofNullable(defaultValue))
        .orElseThrow(() -> new IllegalArgumentException("the environment has no " + name));
  }
}
