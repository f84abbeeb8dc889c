package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What each proc of a service runs. It is part of the proc mesh's version, so that one rolling
 * update changes the jar, the configuration and the environment together.
 *
 * @param verticle the name to deploy, usually a class name; {@link #NO_VERTICLE} if standalone
 * @param config the verticle's {@code config()}
 * @param instances how many instances of the verticle each proc deploys; 1 by default
 * @param health an HTTP path that must answer with a 2xx status
 * @param env environment variables; their values must never be logged or displayed
 * @param memory the maximum heap size, as for {@code -Xmx}
 * @param standalone how the application's own {@code main} is run; absent if it is clustered
 * @param jvmOptions options of the JVM; they may hold secrets
 * @param workdir the working directory, an absolute path on each host
 * @param startTimeout how long a replica may take to become ready
 * @param stopTimeout how long a replica may take to finish its requests
 * @param beforeUpdate the arguments with which the program runs once before this version starts
 * @param beforeUpdateTimeout how long that may take
 */
public record ServiceDefinition(
    String verticle,
    JsonObject config,
    Integer instances,
    Optional<String> health,
    Map<String, String> env,
    Optional<String> memory,
    Optional<Standalone> standalone,
    Optional<List<String>> jvmOptions,
    Optional<String> workdir,
    @JsonProperty("start-timeout-ms") Optional<Duration> startTimeout,
    @JsonProperty("stop-timeout-ms") Optional<Duration> stopTimeout,
    Optional<List<String>> beforeUpdate,
    @JsonProperty("before-update-timeout-ms") Optional<Duration> beforeUpdateTimeout) {

  /**
   * The command line of a standalone service.
   *
   * @param main a jar within the uploaded archive, or a class; the manifest decides if absent
   * @param arguments the program's arguments
   */
  public record Standalone(Optional<String> main, List<String> arguments) {

    public Standalone {
      main = main.map(name -> Checks.line("main", name));
      arguments = checkWords("arguments", Checks.orElse(arguments, List.of()));
    }
  }

  /**
   * The verticle of a standalone service. No jar contains it, so a host of an earlier release
   * refuses the replica instead of starting an empty proc.
   */
  public static final String NO_VERTICLE = "(standalone)";

  /** The actor type that makes a proc deploy the service of its bootstrap message. */
  public static final String ACTOR_TYPE = "mesh:service";

  /** Linux limits a variable to 128 KiB, and the configuration reaches the proc in one. */
  private static final int MAX_BYTES = 100_000;

  private static final int MAX_INSTANCES = 1024;
  private static final long MIN_MEGABYTES = 32;
  private static final long MAX_MEGABYTES = 512 * 1024;
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(30);
  private static final Duration BEFORE_UPDATE_TIMEOUT = Duration.ofMinutes(5);
  private static final Pattern CHOOSES_PROGRAM =
      Pattern.compile("-(jar|cp|classpath|m|-module|-class-path)(=.*)?");
  private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_][A-Za-z0-9_.-]*");
  private static final Pattern MEMORY =
      Pattern.compile("(?i)(\\d{1,6}(?:\\.\\d{1,2})?) ?([mg])i?b?");

  public ServiceDefinition {
    verticle = Checks.line("verticle", verticle);
    config = Checks.orElse(config, new JsonObject());
    instances = checkInstances(Checks.orElse(instances, 1));
    env = checkEnv(Checks.orElse(env, Map.of()));
    health = health.map(ServiceDefinition::checkHealth);
    memory = memory.map(ServiceDefinition::checkMemory);
    jvmOptions = jvmOptions.map(ServiceDefinition::checkJvmOptions).filter(all -> !all.isEmpty());
    workdir = workdir.map(ServiceDefinition::checkWorkdir);
    startTimeout.ifPresent(time -> checkTimeout("start-timeout-ms", time));
    stopTimeout.ifPresent(time -> checkTimeout("stop-timeout-ms", time));
    beforeUpdate =
        beforeUpdate.map(all -> checkWords("before-update", all)).filter(all -> !all.isEmpty());
    beforeUpdateTimeout.ifPresent(time -> checkTimeout("before-update-timeout-ms", time));
    requireFits("field 'config'", config.encode());
  }

  /**
   * Returns this definition for a replica: without before-update, and with only the names of its
   * variables and JVM options, by which the replica finds the values to mask.
   */
  public ServiceDefinition withoutEnv() {
    return new ServiceDefinition(
        verticle,
        config,
        instances,
        health,
        env.keySet().stream().collect(Collectors.toMap(name -> name, name -> "")),
        memory,
        standalone,
        jvmOptions.map(
            all ->
                all.stream()
                    .filter(option -> option.contains("="))
                    .map(option -> option.substring(0, option.indexOf('=') + 1))
                    .toList()),
        workdir,
        startTimeout,
        stopTimeout,
        Optional.empty(),
        Optional.empty());
  }

  /** How long {@link #beforeUpdate} may take. */
  public Duration beforeUpdateLimit() {
    return beforeUpdateTimeout.orElse(BEFORE_UPDATE_TIMEOUT);
  }

  /** An invalid option is not quoted, because it may hold a secret. */
  static List<String> checkJvmOptions(List<String> options) {
    for (String option : checkWords("jvm-options", options)) {
      if (!option.startsWith("-") || option.chars().anyMatch(LogText::breaks)) {
        throw new IllegalArgumentException(
            "field 'jvm-options' takes one line each that begins with '-', as in -Dregion=eu or --add-opens=…");
      }
      if (CHOOSES_PROGRAM.matcher(option).matches()) {
        throw new IllegalArgumentException(
            "field 'jvm-options' cannot choose the program or its class path: deploy a directory, and name the jar or class with --main");
      }
    }
    return List.copyOf(options);
  }

  static List<String> checkWords(String field, List<String> words) {
    if (words.stream().anyMatch(word -> word == null || word.indexOf(0) >= 0)) {
      throw new IllegalArgumentException(
          "field '" + field + "' must be a list of texts without NUL characters");
    }
    requireFits("field '" + field + "'", String.join(" ", words));
    return List.copyOf(words);
  }

  static String checkWorkdir(String path) {
    if (!Checks.line("workdir", path).startsWith("/")) {
      throw new IllegalArgumentException(
          "field 'workdir' is '" + path + "': give an absolute path that exists on each host");
    }
    return path;
  }

  static void checkTimeout(String field, Duration time) {
    if (time.compareTo(MIN_TIMEOUT) < 0 || time.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          "field '%s' is %s: give a time from 1s to 30m"
              .formatted(field, DurationText.spoken(time)));
    }
  }

  static int checkInstances(int instances) {
    if (instances > MAX_INSTANCES) {
      throw new IllegalArgumentException(
          "field 'instances' is " + instances + "; the maximum is " + MAX_INSTANCES);
    }
    return Checks.atLeast(1, "instances", instances);
  }

  static String checkHealth(String path) {
    if (!Checks.line("health", path).matches("/\\p{Graph}*")) {
      throw new IllegalArgumentException(
          "field 'health' is '" + path + "': give an HTTP path, such as /health");
    }
    return path;
  }

  /** Returns the size in the form that {@code -Xmx} takes. */
  static String checkMemory(String text) {
    Matcher size = MEMORY.matcher(Checks.line("memory", text).strip());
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

  static Map<String, String> checkEnv(Map<String, String> env) {
    env.forEach(ServiceDefinition::checkVariable);
    return Map.copyOf(env);
  }

  /** An invalid name is not quoted, because it may be a misplaced value. */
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

  /** Omits the configuration and the values of the environment, which may hold secrets. */
  @Override
  public String toString() {
    return "%s (instances %s, environment %s)"
        .formatted(verticle, instances, new TreeSet<>(env.keySet()));
  }
}
