package dev.vertxmesh.protocol;

import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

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

  public ServiceDefinition {
    verticle = Checks.line("verticle", verticle);
    config = Checks.orElse(config, new JsonObject());
    instances = Checks.atLeast(1, "instances", Checks.orElse(instances, 1));
    env = Map.copyOf(Checks.orElse(env, Map.of()));
  }

  /** Omits the configuration and the values of the environment, which may hold secrets. */
  @Override
  public String toString() {
    return "%s (instances %s, environment %s)"
        .formatted(verticle, instances, new TreeSet<>(env.keySet()));
  }
}
