package dev.vertxmesh.process;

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
 * What to start, and how. Nothing is checked against the host's configuration here: that comes
 * before.
 *
 * @param name names the process in errors, threads and log files ({@code <name>.out}, {@code
 *     <name>.err}): letters, digits and {@code ._@:+=,-}, at most 200
 * @param logDirectory where the log files go; made if missing
 * @param command the words to execute; {@code ${name}}, {@code ${logs}}, {@code ${cache}} and
 *     {@code ${temporary}} stand for the name, the log directory, where Vert.x may cache files, and
 *     where this JVM keeps temporary ones
 * @param environment is added to this JVM's own environment, less its secrets
 * @param readyTimeout how long until READY; zero waits for ever
 * @param tailLines how many of its last lines to read at its end, 0 or more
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
  /** What the name of a cache ends in, to which Vert.x adds a dash and an id. */
  static final String CACHE = ".cache";

  /** Gives a JVM a temporary directory of its own, which is removed together with its cache. */
  public static final String OWN_TEMPORARY = "-Djava.io.tmpdir=${cache}-tmp";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._@:+=,-]{0,199}");

  /** Before a word that goes by stdin. */
  private static final String HIDDEN = "${hidden}";

  /** Makes the program {@code java} read options from there. */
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

  /** A plan with nothing added to the environment, and 30 s until READY. */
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

  /** The command that starts a JVM; with an empty {@code java} by the program of this one. */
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

  /** The words to execute, with the places filled in. */
  List<String> words(Path cacheDirectory) {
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
    return Optional.of(cacheDirectory.resolve(name + CACHE + "-tmp"))
        .filter(any -> command.contains(OWN_TEMPORARY));
  }

  /** A JVM option that no list of processes shows, because it may hold a password. */
  public static String hidden(String option) {
    return HIDDEN + option;
  }

  /** What the process is to read from stdin: the hidden options. */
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
   * The JVM options of every proc that fit the version of the program {@code java}, which is that
   * of this JVM if empty. Blocks: reads files.
   */
  public static List<String> standardOptions(String java) {
    try (InputStream text = LaunchPlan.class.getResourceAsStream(STANDARD_OPTIONS)) {
      if (text == null) {
        throw new IllegalStateException(STANDARD_OPTIONS + " is missing from the jar");
      }
      return fitting(
          lines(new String(text.readAllBytes(), StandardCharsets.UTF_8)).toList(), program(java));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read the resource " + STANDARD_OPTIONS, e);
    }
  }

  /** The options in these lines that fit the version of the program {@code java}. Blocks. */
  public static List<String> fitting(List<String> lines, String java) {
    int version = version(java);
    return lines.stream().map(line -> option(line, version)).flatMap(Optional::stream).toList();
  }

  /** The program {@code java}, found from any working directory; that of this JVM if empty. */
  public static String program(String java) {
    if (java.isEmpty()) {
      return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }
    return java.contains(File.separator) ? Path.of(java).toAbsolutePath().toString() : java;
  }

  /** What the installation of a Java says of itself; it may be missing. */
  public static Path release(String java) throws IOException {
    Path program = ProcessLauncher.find(java).orElse(Path.of(java)).toRealPath();
    return program.resolveSibling("../release").normalize();
  }

  /** The version that is there; 0 if there is none. */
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

  /** The JVM options in a text: one a line, without empty lines and comments after {@code #}. */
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
