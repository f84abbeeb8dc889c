package dev.vertxmesh.settings;

import java.io.File;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A family of settings whose last part the user chooses: {@code mesh.host.classpath.<entry>}. In
 * the environment it is in upper case: {@code MESH_HOST_CLASSPATH_MY_APP}.
 *
 * @param prefix the key up to and including the last dot
 * @param extremes describes the effect of having no entry
 * @param reader parses the value of an entry; throws IllegalArgumentException if it is invalid
 */
public record PrefixSetting(
    String prefix, String meaning, String extremes, UnaryOperator<String> reader) {
  private static final Pattern ENTRY = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

  /**
   * Matches an option whose value is a separate argument, as in {@code --add-opens
   * java.base/java.io=x}.
   */
  private static final Pattern OPTION_WITH_SEPARATE_VALUE =
      Pattern.compile("(?<!\\S)(--[a-z-]+)\\s+(?=[^-\\s])");

  static String classPath(String text) {
    return Arrays.stream(UserText.value(text).split(File.pathSeparator, -1))
        .map(UserText::path)
        .collect(Collectors.joining(File.pathSeparator));
  }

  static String jvmOptions(String text) {
    String options = OPTION_WITH_SEPARATE_VALUE.matcher(UserText.value(text)).replaceAll("$1=");
    if (!options.isEmpty()
        && !Arrays.stream(options.split("\\s+")).allMatch(word -> word.startsWith("-"))) {
      throw new IllegalArgumentException(
          "each JVM option must begin with -, and spaces separate the options, so a value"
              + " cannot contain a space");
    }
    return options;
  }

  /** The key of one entry, as {@code mesh.host.classpath.default}. */
  public String key(String entry) {
    return prefix + entry;
  }

  /**
   * Parses the value of an entry.
   *
   * @throws IllegalArgumentException naming the key, its source and what is wrong
   */
  String read(String key, String text, String source) {
    try {
      return reader.apply(text);
    } catch (IllegalArgumentException refused) {
      throw new IllegalArgumentException(
          key + " (" + source + "): " + refused.getMessage() + ".", refused);
    }
  }

  /** Whether the key is one of this family and its entry is well formed. */
  boolean matches(String key) {
    return key.startsWith(prefix) && ENTRY.matcher(entry(key)).matches();
  }

  String entry(String key) {
    return key.substring(prefix.length());
  }

  @Override
  public String toString() {
    return prefix + "<entry>";
  }
}
