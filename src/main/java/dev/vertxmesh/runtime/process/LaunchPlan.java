package dev.vertxmesh.runtime.process;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes how to launch a process. The caller must already have validated it against the host's
 * configuration.
 *
 * @param name names the process in errors, threads and log files ({@code <name>.out}, {@code
 *     <name>.err}): letters, digits and {@code ._@:+=,-}, at most 200
 * @param logDirectory the directory for the log files; created if missing
 * @param command the command line; {@code ${name}}, {@code ${logs}}, {@code ${cache}} and {@code
 *     ${temporary}} expand to the name, the log directory, the Vert.x file cache, and this JVM's
 *     temporary directory
 * @param environment added to this JVM's environment, from which secrets are removed
 * @param readyTimeout how long to wait for READY; zero means no timeout
 * @param tailLines how many lines of output to capture when the process exits, 0 or more
 * @param arguments follow the command as they are, without substitution
 * @param directory the working directory; that of this JVM if empty
 */
public record LaunchPlan(
    String name,
    Path logDirectory,
    List<String> command,
    Map<String, String> environment,
    Duration readyTimeout,
    int tailLines,
    List<String> arguments,
    Optional<Path> directory) {
  /** The suffix of a file cache directory. Vert.x appends a dash and an id. */
  static final String CACHE = ".cache";

  /** Gives a JVM a temporary directory of its own, which is removed together with its cache. */
  public static final String OWN_TEMPORARY = "-Djava.io.tmpdir=${cache}-tmp";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._@:+=,-]{0,199}");

  /** Marks an option that is passed on stdin instead of the command line. */
  private static final String HIDDEN = "${hidden}";

  /** Makes {@code java} read options from stdin. */
  private static final String OPTIONS_FROM_INPUT = "@/dev/stdin";

  private static final String STANDARD_OPTIONS = "proc.jvmopts";

  /** An option for some versions of Java, as in "17-24:-XX:…". */
  private static final Pattern RANGE = Pattern.compile("(\\d+)-(\\d+):(-.*)");

  private static final Pattern VERSION = Pattern.compile("(?m)^JAVA_VERSION=\"(\\d+)");

  public LaunchPlan {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'"
              + name
              + "' cannot name a process and its log files: use 1 to 200 of A-Z a-z 0-9 ._@:+=,-");
    }
    if (command.isEmpty()) {
      throw new IllegalArgumentException("The command of '" + name + "' is empty: name a program");
    }
    if (readyTimeout.isNegative() || tailLines < 0) {
      throw new IllegalArgumentException(
          "'%s' has a ready timeout of %s and a tail of %s lines: give zero or more"
              .formatted(name, readyTimeout, tailLines));
    }
    command = List.copyOf(command);
    environment = Map.copyOf(environment);
    arguments = List.copyOf(arguments);
  }

  /** Creates a plan with no additional environment variables and a ready timeout of 30 s. */
  public static LaunchPlan of(String name, Path logDirectory, List<String> command) {
    return new LaunchPlan(
        name,
        logDirectory,
        command,
        Map.of(),
        Duration.ofSeconds(30),
        0,
        List.of(),
        Optional.empty());
  }

  /** Builds the command line of a JVM. An empty {@code java} selects this JVM's executable. */
  public static List<String> java(
      String java, List<String> options, List<String> classPath, String... main) {
    List<String> words = new ArrayList<>();
    words.add(program(java));
    words.addAll(options);
    words.add("-cp");
    words.add(String.join(File.pathSeparator, classPath));
    words.addAll(List.of(main));
    return words;
  }

  public LaunchPlan running(List<String> other) {
    return new LaunchPlan(
        name, logDirectory, other, environment, readyTimeout, tailLines, arguments, directory);
  }

  public LaunchPlan withEnvironment(Map<String, String> other) {
    return new LaunchPlan(
        name, logDirectory, command, other, readyTimeout, tailLines, arguments, directory);
  }

  public LaunchPlan with(Duration otherTimeout, int otherLines) {
    return new LaunchPlan(
        name, logDirectory, command, environment, otherTimeout, otherLines, arguments, directory);
  }

  public LaunchPlan with(List<String> otherArguments, Optional<Path> otherDirectory) {
    return new LaunchPlan(
        name,
        logDirectory,
        command,
        environment,
        readyTimeout,
        tailLines,
        otherArguments,
        otherDirectory);
  }

  /** Returns the command line with its placeholders expanded. */
  List<String> commandLine(Path cacheDirectory) {
    AtomicBoolean isFirst = new AtomicBoolean(true);
    String cache = cacheDirectory.resolve(name + CACHE).toString();
    return command.stream()
        .map(word -> word.startsWith(HIDDEN) ? OPTIONS_FROM_INPUT : word)
        .filter(word -> !word.equals(OPTIONS_FROM_INPUT) || isFirst.getAndSet(false))
        .map(
            word ->
                word.replace("${logs}", logDirectory.toString())
                    .replace("${name}", name)
                    .replace("${cache}", cache)
                    .replace("${temporary}", System.getProperty("java.io.tmpdir")))
        .toList();
  }

  /** The directory that {@link #OWN_TEMPORARY} names, if the command has that option. */
  Optional<Path> temporaryDirectory(Path cacheDirectory) {
    return command.contains(OWN_TEMPORARY)
        ? Optional.of(cacheDirectory.resolve(name + CACHE + "-tmp"))
        : Optional.empty();
  }

  /** Hides a JVM option from the process list, because it may contain a password. */
  public static String hidden(String option) {
    return HIDDEN + option;
  }

  /** Returns the hidden options, formatted for the stdin of the process. */
  String input() {
    return command.stream()
        .filter(word -> word.startsWith(HIDDEN))
        .map(word -> word.substring(HIDDEN.length()).replace("\\", "\\\\").replace("\"", "\\\""))
        .map(option -> "\"" + option + "\"\n")
        .collect(Collectors.joining());
  }

  /** Where a JVM with the standard options leaves a report if it crashes. */
  Path crashReport() {
    return logDirectory.resolve(name + ".hs_err.log");
  }

  /**
   * Returns the standard JVM options of a proc for the version of the {@code java} executable, or
   * of this JVM if that is empty. Blocks.
   */
  public static List<String> standardOptions(String java) {
    try (InputStream text = LaunchPlan.class.getResourceAsStream(STANDARD_OPTIONS)) {
      if (text == null) {
        throw new IllegalStateException(STANDARD_OPTIONS + " is missing from the jar");
      }
      return applicableOptions(
          lines(new String(text.readAllBytes(), StandardCharsets.UTF_8)).toList(), program(java));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read the resource " + STANDARD_OPTIONS, e);
    }
  }

  /** Returns the options that apply to the version of the {@code java} executable. Blocks. */
  public static List<String> applicableOptions(List<String> lines, String java) {
    int version = version(java);
    return lines.stream().map(line -> option(line, version)).flatMap(Optional::stream).toList();
  }

  /**
   * Resolves the {@code java} executable so that it works from any directory. An empty string
   * selects this JVM's.
   */
  public static String program(String java) {
    if (java.isEmpty()) {
      return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }
    return java.contains(File.separator) ? Path.of(java).toAbsolutePath().toString() : java;
  }

  /** Returns the path of a Java installation's {@code release} file, which may not exist. */
  public static Path release(String java) throws IOException {
    Path program = ProcessLauncher.find(java).orElse(Path.of(java)).toRealPath();
    return program.resolveSibling("../release").normalize();
  }

  /** Returns the feature version from the {@code release} file, or 0 if it is unknown. */
  static int version(String java) {
    try {
      Matcher version = VERSION.matcher(Files.readString(release(java)));
      return version.find() ? Integer.parseInt(version.group(1)) : 0;
    } catch (IOException unknown) {
      return 0;
    }
  }

  /** The option in a line of the standard options, if it is for that version of Java. */
  static Optional<String> option(String line, int version) {
    Matcher range = RANGE.matcher(line);
    if (!range.matches()) {
      return Optional.of(line);
    }
    int first = Integer.parseInt(range.group(1));
    int last = Integer.parseInt(range.group(2));
    return first <= version && version <= last ? Optional.of(range.group(3)) : Optional.empty();
  }

  /** Parses one JVM option per line, skipping blank lines and lines that start with {@code #}. */
  public static List<String> options(String text) {
    List<String> options = lines(text).toList();
    for (String option : options) {
      if (!option.startsWith("-")) {
        throw new IllegalArgumentException(
            "'" + option + "' is not a JVM option: write one per line, beginning with '-'");
      }
    }
    return options;
  }

  private static Stream<String> lines(String text) {
    return text.lines().map(String::strip).filter(line -> !line.isEmpty() && !line.startsWith("#"));
  }
}
