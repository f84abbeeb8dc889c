package dev.vertxmesh;

import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Describes a service for {@link Mesh#deploy}. In an update, options that are not set keep their
 * values.
 */
public final class ServiceSpec {

  final Optional<Path> jar;
  private String name;
  private Optional<String> verticle = Optional.empty();
  private Optional<Integer> replicas = Optional.empty();
  private Optional<Integer> instances = Optional.empty();
  private Optional<JsonObject> config = Optional.empty();
  private Optional<String> memory = Optional.empty();
  private Optional<String> health = Optional.empty();
  private Optional<Duration> minHealthy = Optional.empty();
  private final Map<String, String> env = new HashMap<>();
  private final List<String> unsetEnv = new ArrayList<>();

  private ServiceSpec(String name, Optional<Path> jar) {
    this.name = name;
    this.jar = jar;
  }

  /** Deploys a jar. The service is named after the file, without version and classifier. */
  public static ServiceSpec of(Path jar) {
    return new ServiceSpec(ServiceMessages.defaultName(jar), Optional.of(jar));
  }

  /** Changes an existing service, which keeps its jar. */
  public static ServiceSpec named(String name) {
    return new ServiceSpec(name, Optional.empty());
  }

  /** Sets the service's name. */
  public ServiceSpec name(String service) {
    name = service;
    return this;
  }

  /** Sets the verticle; the jar's {@code Main-Verticle} by default. */
  public ServiceSpec verticle(String type) {
    verticle = Optional.of(type);
    return this;
  }

  /** Sets the number of JVMs, which are spread over the hosts; 1 by default. */
  public ServiceSpec replicas(int count) {
    replicas = Optional.of(count);
    return this;
  }

  /** Sets the number of verticle instances in each JVM; 1 by default. */
  public ServiceSpec instances(int count) {
    instances = Optional.of(count);
    return this;
  }

  /** Replaces the verticle's {@code config()}. */
  public ServiceSpec config(JsonObject json) {
    config = Optional.of(json);
    return this;
  }

  /** Adds or changes an environment variable. */
  public ServiceSpec env(String variable, String value) {
    env.put(variable, value);
    return this;
  }

  /** Removes an environment variable. */
  public ServiceSpec unsetEnv(String variable) {
    unsetEnv.add(variable);
    return this;
  }

  /** Sets the maximum heap size, such as "512m"; "none" restores the JVM's default. */
  public ServiceSpec memory(String size) {
    memory = Optional.of(size);
    return this;
  }

  /** Sets an HTTP path that must answer with a 2xx status; "none" removes it. */
  public ServiceSpec health(String path) {
    health = Optional.of(path);
    return this;
  }

  /** Sets how long an updated replica must stay healthy; 5 seconds by default. */
  public ServiceSpec minHealthy(Duration time) {
    minHealthy = Optional.of(time);
    return this;
  }

  DeployService request(Optional<String> uploaded) {
    return new DeployService(
        name,
        uploaded,
        verticle,
        replicas,
        instances,
        config,
        env,
        unsetEnv,
        memory,
        health,
        minHealthy);
  }
}
