package dev.vertxmesh.runtime.process;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Chooses the locale of a launched JVM. In the C locale (cron, systemd, minimal images) or a locale
 * that is not installed, a JVM cannot open files with non-ASCII names, and prints question marks.
 */
final class Locales {

  private static final String ALL = "LC_ALL";
  private static final String UNICODE = "C.UTF-8";
  private static final Pattern NAME = Pattern.compile("([a-z]{2,3})(?:_([A-Z]{2}))?([.@].*)?");

  private Locales() {}

  /**
   * Adds the variables of a process to the inherited ones, and lets its own locale take precedence.
   * Blocks.
   *
   * @return the JVM options that give it the language and country of a locale that is not installed
   */
  static List<String> merge(Map<String, String> environment, Map<String, String> own)
      throws IOException {
    boolean hasOwn = own.keySet().stream().anyMatch(name -> name.matches("LANG|LC_[A-Z]+"));
    if (hasOwn && (own.containsKey("LANG") || environment.containsKey(ALL))) {
      Optional.ofNullable(environment.get(ALL)).ifPresent(all -> environment.put("LANG", all));
      environment.keySet().removeIf(name -> name.startsWith("LC_"));
    }
    environment.putAll(own);
    boolean asksForAscii = own.getOrDefault(ALL, own.getOrDefault("LANG", "")).matches("C|POSIX");
    if (asksForAscii || !(hasOwn ? isAscii(environment) : isAscii())) {
      return List.of();
    }
    List<String> options = hasOwn ? options(environment) : List.of();
    environment.put(ALL, UNICODE);
    return options;
  }

  private static boolean isAscii() {
    return Charset.forName(System.getProperty("native.encoding")).equals(StandardCharsets.US_ASCII);
  }

  /** Asks the C library. One without this command, such as musl, has UTF-8 in every locale. */
  private static boolean isAscii(Map<String, String> environment) throws IOException {
    Optional<Path> locale = ProcessLauncher.find("locale");
    if (locale.isEmpty()) {
      return false;
    }
    ProcessBuilder query =
        new ProcessBuilder(locale.get().toString(), "charmap").redirectErrorStream(true);
    query.environment().clear();
    environment.forEach(
        (name, value) -> {
          if (name.matches("LANG|LOCPATH|LC_[A-Z]+")) {
            query.environment().put(name, value);
          }
        });
    // It complains of each category that it cannot set, and a JVM then sets none of them.
    String answer =
        new String(query.start().getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    return answer.startsWith("ANSI") || answer.lines().count() > 1;
  }

  private static List<String> options(Map<String, String> environment) {
    Matcher name =
        NAME.matcher(
            Stream.of(ALL, "LC_MESSAGES", "LANG")
                .map(variable -> environment.getOrDefault(variable, ""))
                .filter(value -> !value.isEmpty())
                .findFirst()
                .orElse(""));
    List<String> options = new ArrayList<>();
    if (name.matches()) {
      options.add("-Duser.language=" + name.group(1));
      Optional.ofNullable(name.group(2)).ifPresent(one -> options.add("-Duser.country=" + one));
    }
    return options;
  }
}
