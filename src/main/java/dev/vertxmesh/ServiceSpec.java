package dev.vertxmesh;

import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.ServiceRuntime;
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
  private Optional<ServiceRuntime> runtime = Optional.empty();
  private Optional<String> main = Optional.empty();
  private Optional<List<String>> arguments = Optional.empty();
  private Optional<List<String>> jvmOptions = Optional.empty();
  private Optional<String> workdir = Optional.empty();
  private Optional<UpdateOrder> updateOrder = Optional.empty();
  private Optional<Duration> startTimeout = Optional.empty();
  private Optional<Duration> stopTimeout = Optional.empty();
  private Optional<List<String>> accept = Optional.empty();
  private Optional<Duration> watch = Optional.empty();
  private Optional<List<String>> beforeUpdate = Optional.empty();
  private Optional<Duration> beforeUpdateTimeout = Optional.empty();
  private boolean replace;
  private final Map<String, String> env = new HashMap<>();
  private final List<String> unsetEnv = new ArrayList<>();

  private ServiceSpec(String name, Optional<Path> jar) {
    this.name = name;
    this.jar = jar;
  }

  /**
   * Deploys a jar, a directory or an archive. The service is named after it, without version and
   * classifier.
   */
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

  /**
   * Sets how long an updated replica must stay healthy; 5 seconds by default. Zero turns the
   * comparison with the old version off.
   */
  public ServiceSpec minHealthy(Duration time) {
    minHealthy = Optional.of(time);
    return this;
  }

  /**
   * Exempts routes ("GET /items/:id", or "/items/:id" for all methods), event-bus addresses and
   * ports from the comparison with the old version, for this deployment only.
   */
  public ServiceSpec accept(String... routes) {
    accept = Optional.of(List.of(routes));
    return this;
  }

  /** Sets how long the new version is watched after this deployment; 2 minutes by default. */
  public ServiceSpec watch(Duration time) {
    watch = Optional.of(time);
    return this;
  }

  /** Runs the application's own {@code main}, with its own Vert.x, event bus and shared data. */
  public ServiceSpec standalone() {
    runtime = Optional.of(ServiceRuntime.STANDALONE);
    return this;
  }

  /** Runs the application's verticle in the host's Vert.x, on the cluster's event bus. */
  public ServiceSpec clustered() {
    runtime = Optional.of(ServiceRuntime.CLUSTERED);
    return this;
  }

  /** Sets the jar within a directory or archive, or the class, to run; "none" removes it. */
  public ServiceSpec main(String jarOrClass) {
    main = Optional.of(jarOrClass);
    return this;
  }

  /** Replaces the program arguments of a standalone service; without any, removes them. */
  public ServiceSpec arguments(String... words) {
    arguments = Optional.of(List.of(words));
    return this;
  }

  /** Replaces the options of the JVM, such as "-Dregion=eu"; without any, removes them. */
  public ServiceSpec jvmOptions(String... options) {
    jvmOptions = Optional.of(List.of(options));
    return this;
  }

  /** Sets the working directory, an absolute path on each host; "none" restores the default. */
  public ServiceSpec workdir(String path) {
    workdir = Optional.of(path);
    return this;
  }

  /** Sets whether a new replica starts before the old one stops, as it does by default. */
  public ServiceSpec updateOrder(UpdateOrder order) {
    updateOrder = Optional.of(order);
    return this;
  }

  /** Sets how long a replica may take to become ready; zero restores the default. */
  public ServiceSpec startTimeout(Duration time) {
    startTimeout = Optional.of(time);
    return this;
  }

  /** Sets how long a replica may take to finish its requests; zero restores the default. */
  public ServiceSpec stopTimeout(Duration time) {
    stopTimeout = Optional.of(time);
    return this;
  }

  /**
   * Runs the new jar once with these arguments before each new version starts, such as a migration.
   * If that fails, nothing is deployed. Without arguments, removes it.
   */
  public ServiceSpec beforeUpdate(String... words) {
    beforeUpdate = Optional.of(List.of(words));
    return this;
  }

  /** Sets how long {@link #beforeUpdate} may take; zero restores the default, 5 minutes. */
  public ServiceSpec beforeUpdateTimeout(Duration time) {
    beforeUpdateTimeout = Optional.of(time);
    return this;
  }

  /** Returns all options and variables that are not set to their defaults, as mesh.yaml does. */
  public ServiceSpec replace() {
    replace = true;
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
        minHealthy,
        runtime,
        main,
        arguments,
        jvmOptions,
        workdir,
        updateOrder,
        startTimeout,
        stopTimeout,
        accept,
        watch,
        Optional.of(true).filter(any -> replace),
        Optional.empty(),
        beforeUpdate,
        beforeUpdateTimeout);
  }
}
