package dev.vertxmesh.protocol;

import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What each proc of a service runs. It is part of the proc mesh's version, so that one rolling
 * update changes the jar, the configuration and the environment together.
 *
 * @param verticle the name to deploy, usually a class name
 * @param config the verticle's {@code config()}
 * @param instances how many instances of the verticle each proc deploys; 1 by default
 * @param health an HTTP path that must answer with a 2xx status
 * @param env environment variables; their values must never be logged or displayed
 * @param memory the maximum heap size, as for {@code -Xmx}
 */
public record ServiceDefinition(
    String verticle,
    JsonObject config,
    Integer instances,
    Optional<String> health,
    Map<String, String> env,
    Optional<String> memory) {

  /** The actor type that makes a proc deploy the service of its bootstrap message. */
  public static final String ACTOR_TYPE = "mesh:service";

  /** Linux limits a variable to 128 KiB, and the configuration reaches the proc in one. */
  private static final int MAX_BYTES = 100_000;

  private static final int MAX_INSTANCES = 1024;
  private static final long MIN_MEGABYTES = 32;
  private static final long MAX_MEGABYTES = 512 * 1024;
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
    requireFits("field 'config'", config.encode());
  }

  /** Returns this definition without its environment. */
  public ServiceDefinition withoutEnv() {
    return new ServiceDefinition(verticle, config, instances, health, Map.of(), memory);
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
