package dev.vertxmesh.protocol.service;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The validators of the {@link OptionTable}. Each returns a value in the form in which it is
 * stored.
 */
public final class OptionChecks {

  /**
   * A size limit below Linux's 128 KiB for an environment variable, because the configuration
   * reaches the proc in one.
   */
  private static final int MAX_BYTES = 100_000;

  private static final int MAX_ACCEPTED = 200;
  private static final int MAX_INSTANCES = 1024;
  private static final long MIN_MEGABYTES = 32;
  private static final long MAX_MEGABYTES = 512 * 1024;
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(30);
  private static final Pattern CHOOSES_PROGRAM =
      Pattern.compile("-(jar|cp|classpath|m|-module|-class-path)(=.*)?");
  private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_][A-Za-z0-9_.-]*");
  private static final Pattern SCRIPT_OPTIONS =
      Pattern.compile("(JAVA|JVM|VERTX)_(OPTS|OPTIONS|ARGS|OPTS_APPEND)");
  private static final Pattern MEMORY =
      Pattern.compile("(?i)(\\d{1,6}(?:\\.\\d{1,2})?) ?([mg])i?b?");

  private OptionChecks() {}

  /** The default is not stored, so naming it changes no definition. */
  static String agentMode(String field, String mode) {
    return switch (Checks.line(field, mode)) {
      case "minimal" -> mode;
      case "full" -> ServiceOption.NONE;
      default ->
          throw new IllegalArgumentException(
              "field '%s' is '%s': give full or minimal".formatted(field, mode));
    };
  }

  static JsonObject config(String field, JsonObject config) {
    requireFits("field '" + field + "'", config.encode());
    return config;
  }

  static List<String> accepted(String field, List<String> all) {
    if (all.size() > MAX_ACCEPTED || all.stream().anyMatch(one -> one == null || one.isBlank())) {
      throw new IllegalArgumentException(
          "field '%s' takes up to %s routes, addresses or ports, such as 'GET /items/:id'"
              .formatted(field, MAX_ACCEPTED));
    }
    return all.stream().map(one -> Checks.line(field, one).strip()).toList();
  }

  /** Validates JVM options. An invalid option is not quoted, because it may hold a secret. */
  static List<String> jvmOptions(String field, List<String> options) {
    for (String option : words(field, options)) {
      if (!option.startsWith("-") || option.chars().anyMatch(LogText::isControl)) {
        throw new IllegalArgumentException(
            "field 'jvm-options' takes single-line items that begin with '-', as in"
                + " -Dregion=eu or --add-opens=…");
      }
      if (CHOOSES_PROGRAM.matcher(option).matches()) {
        throw new IllegalArgumentException(
            "field 'jvm-options' cannot choose the program or its class path: deploy a directory, and name the jar or class with --main");
      }
    }
    return List.copyOf(options);
  }

  /**
   * Rejects several JVM options in one item. Only requests are checked, because a stored version
   * with such an item must remain readable.
   */
  public static void requireSeparate(List<String> jvmOptions) {
    if (jvmOptions.stream().anyMatch(option -> option.matches("-X(m[snx]|ss|X:[+-])\\w+\\s+-.*"))) {
      throw new IllegalArgumentException(
          "field 'jvm-options' has several options in one item: give each separately");
    }
  }

  /**
   * Rejects the variables from which start scripts take JVM options, because no script runs. Only
   * requests are checked, because a stored version with such a variable must remain readable.
   */
  public static void requireNoScriptOptions(Map<String, String> env) {
    for (String name : env.keySet()) {
      if (SCRIPT_OPTIONS.matcher(name).matches()) {
        throw new IllegalArgumentException(
            "field 'env' sets %s, which only start scripts read, so the JVM would ignore it: give its options as jvm-options (--jvm-option), and the heap as memory"
                .formatted(name));
      }
    }
  }

  public static List<String> words(String field, List<String> words) {
    if (words.stream().anyMatch(word -> word == null || word.indexOf(0) >= 0)) {
      throw new IllegalArgumentException(
          "field '" + field + "' must be a list of strings without NUL characters");
    }
    requireFits("field '" + field + "'", String.join(" ", words));
    return List.copyOf(words);
  }

  static String absolutePath(String field, String path) {
    if (!Checks.line(field, path).startsWith("/")) {
      throw new IllegalArgumentException(
          "field '"
              + field
              + "' is '"
              + path
              + "': give an absolute path that exists on each host");
    }
    return path;
  }

  static Duration timeout(String field, Duration time) {
    if (time.compareTo(MIN_TIMEOUT) < 0 || time.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          "field '%s' is %s: give a time from 1s to 30m"
              .formatted(field, DurationText.formatForDisplay(time)));
    }
    return time;
  }

  static int instances(String field, int instances) {
    if (instances > MAX_INSTANCES) {
      throw new IllegalArgumentException(
          "field 'instances' is " + instances + "; the maximum is " + MAX_INSTANCES);
    }
    return Checks.atLeast(1, field, instances);
  }

  static String probeUrl(String field, String text) {
    if (ProbeUrl.parse(Checks.line(field, text)).isEmpty()) {
      throw new IllegalArgumentException(
          "field '%s' is '%s': give an HTTP path, such as /%s, or a URL, such as http://localhost:9000/%s"
              .formatted(field, text.replaceFirst("//.*@", "//…@"), field, field));
    }
    return text;
  }

  /** Returns the size in the form that {@code -Xmx} takes. */
  static String heapSize(String field, String text) {
    Matcher size = MEMORY.matcher(Checks.line(field, text).strip());
    long megabytes =
        size.matches()
            ? Math.round(
                Double.parseDouble(size.group(1))
                    * (size.group(2).equalsIgnoreCase("g") ? 1024 : 1))
            : 0;
    if (megabytes < MIN_MEGABYTES || megabytes > MAX_MEGABYTES) {
      throw new IllegalArgumentException(
          "field 'memory' is '%s': give a heap size from 32m to 512g, such as 512m or 2g"
              .formatted(text));
    }
    return megabytes + "m";
  }

  static Map<String, String> variables(String field, Map<String, String> env) {
    env.forEach(OptionChecks::checkVariable);
    return Map.copyOf(env);
  }

  /**
   * Validates an environment variable. An invalid name is not quoted, because it may be a misplaced
   * value.
   */
  private static void checkVariable(String name, String value) {
    if (!VARIABLE.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "field 'env' has an invalid name: use letters, digits and underscores, as in DB_URL");
    }
    if (name.startsWith("MESH_")) {
      throw new IllegalArgumentException(
          "field 'env' sets " + name + ", but MESH_ variables are settings of the host: remove it");
    }
    if (value == null || value.indexOf(0) >= 0) {
      throw new IllegalArgumentException(
          "field 'env': the value of " + name + " must be text without NUL characters");
    }
    requireFits("field 'env': " + name, value);
  }

  private static void requireFits(String what, String text) {
    if (text.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      throw new IllegalArgumentException(
          what + " has more than " + MAX_BYTES + " bytes: move the data to a file or into the jar");
    }
  }
}
