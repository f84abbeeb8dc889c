package dev.vertxmesh;

import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceRuntime;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Describes a service for {@link Mesh#deploy}. In an update, options that are not set keep their
 * values.
 */
public final class ServiceSpec {

  final Optional<Path> jar;
  private String name;
  private final Map<ServiceOption<?>, Object> options = new HashMap<>();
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
    return set(OptionTable.VERTICLE, type);
  }

  /** Sets the number of JVMs, which are spread over the hosts; 1 by default. */
  public ServiceSpec replicas(int count) {
    return set(OptionTable.REPLICAS, count);
  }

  /** Sets the number of verticle instances in each JVM; 1 by default. */
  public ServiceSpec instances(int count) {
    return set(OptionTable.INSTANCES, count);
  }

  /** Replaces the verticle's {@code config()}. */
  public ServiceSpec config(JsonObject json) {
    return set(OptionTable.CONFIG, json);
  }

  /** Adds or changes an environment variable. */
  public ServiceSpec env(String variable, String value) {
    env.put(variable, value);
    return set(OptionTable.ENV, env);
  }

  /** Removes an environment variable. */
  public ServiceSpec unsetEnv(String variable) {
    unsetEnv.add(variable);
    return this;
  }

  /**
   * Replaces the files for the working directory: the content of each by its relative path, such as
   * "conf/config.json". An empty map removes them.
   */
  public ServiceSpec files(Map<String, byte[]> contents) {
    Map<String, String> files = new HashMap<>();
    contents.forEach((file, bytes) -> files.put(file, Base64.getEncoder().encodeToString(bytes)));
    return set(OptionTable.FILES, files);
  }

  /** Sets the version of Java, such as 25; zero restores the default. */
  public ServiceSpec java(int version) {
    return set(OptionTable.JAVA, version);
  }

  /** Sets the maximum heap size, such as "512m"; "none" restores the JVM's default. */
  public ServiceSpec memory(String size) {
    return set(OptionTable.MEMORY, size);
  }

  /**
   * Sets an HTTP path that must answer with a 2xx status; "none" removes it. A URL, such as {@code
   * http://shop.example:9000/health}, also gives the Host header and the replica's port.
   */
  public ServiceSpec health(String path) {
    return set(OptionTable.HEALTH, path);
  }

  /**
   * Sets where the application serves its own metrics, as a path or a URL like that of {@link
   * #health}; "none" removes it. Each replica becomes a Prometheus target.
   */
  public ServiceSpec metrics(String path) {
    return set(OptionTable.METRICS, path);
  }

  /**
   * Sets what the Java agent of a standalone service does: "full", the default, or "minimal". A
   * minimal agent only manages the lifecycle and shares ports, so traffic is not measured.
   */
  public ServiceSpec agentMode(String mode) {
    return set(OptionTable.AGENT_MODE, mode);
  }

  /**
   * Sets how long an updated replica must stay healthy; 5 seconds by default. Zero turns the
   * comparison with the old version off.
   */
  public ServiceSpec minHealthy(Duration time) {
    return set(OptionTable.MIN_HEALTHY, time);
  }

  /**
   * Exempts routes ("GET /items/:id", or "/items/:id" for all methods), event-bus addresses and
   * ports from the comparison with the old version, for this deployment only. An asterisk matches
   * any text, and the prefix "errors:", "4xx:" or "latency:" exempts only that kind of change.
   */
  public ServiceSpec accept(String... routes) {
    return set(OptionTable.ACCEPT, List.of(routes));
  }

  /** Sets how long the new version is watched after this deployment; 2 minutes by default. */
  public ServiceSpec watch(Duration time) {
    return set(OptionTable.WATCH, time);
  }

  /** Runs the application's own {@code main}, with its own Vert.x, event bus and shared data. */
  public ServiceSpec standalone() {
    return set(OptionTable.RUNTIME, ServiceRuntime.STANDALONE);
  }

  /** Runs the application's verticle in the host's Vert.x, on the cluster's event bus. */
  public ServiceSpec clustered() {
    return set(OptionTable.RUNTIME, ServiceRuntime.CLUSTERED);
  }

  /** Sets the jar within a directory or archive, or the class, to run; "none" removes it. */
  public ServiceSpec main(String jarOrClass) {
    return set(OptionTable.MAIN, jarOrClass);
  }

  /** Replaces the program arguments of a standalone service; without any, removes them. */
  public ServiceSpec arguments(String... words) {
    return set(OptionTable.ARGUMENTS, List.of(words));
  }

  /** Replaces the options of the JVM, such as "-Dregion=eu"; without any, removes them. */
  public ServiceSpec jvmOptions(String... options) {
    return set(OptionTable.JVM_OPTIONS, List.of(options));
  }

  /** Sets the working directory, an absolute path on each host; "none" restores the default. */
  public ServiceSpec workdir(String path) {
    return set(OptionTable.WORKDIR, path);
  }

  /** Sets whether a new replica starts before the old one stops, as it does by default. */
  public ServiceSpec updateOrder(UpdateOrder order) {
    return set(OptionTable.UPDATE_ORDER, order);
  }

  /** Sets how long a replica may take to become ready; zero restores the default. */
  public ServiceSpec startTimeout(Duration time) {
    return set(OptionTable.START_TIMEOUT, time);
  }

  /** Sets how long a replica may take to finish its requests; zero restores the default. */
  public ServiceSpec stopTimeout(Duration time) {
    return set(OptionTable.STOP_TIMEOUT, time);
  }

  /** Sets how long a replica may freeze or block an event loop; zero restores the default. */
  public ServiceSpec hangTimeout(Duration time) {
    return set(OptionTable.HANG_TIMEOUT, time);
  }

  /** Sets how long a new replica may be slower than the old version; zero restores the default. */
  public ServiceSpec warmUp(Duration time) {
    return set(OptionTable.WARM_UP, time);
  }

  /**
   * Runs the new jar once with these arguments before each new version starts, such as a migration.
   * If that fails, nothing is deployed. Without arguments, removes it.
   */
  public ServiceSpec beforeUpdate(String... words) {
    return set(OptionTable.BEFORE_UPDATE, List.of(words));
  }

  /** Sets how long {@link #beforeUpdate} may take; zero restores the default, 5 minutes. */
  public ServiceSpec beforeUpdateTimeout(Duration time) {
    return set(OptionTable.BEFORE_UPDATE_TIMEOUT, time);
  }

  /** Resets every option and variable that this specification does not set, as mesh.yaml does. */
  public ServiceSpec replace() {
    replace = true;
    return this;
  }

  private <T> ServiceSpec set(ServiceOption<T> option, T value) {
    options.put(option, Objects.requireNonNull(value, option.key()));
    return this;
  }

  DeployService request(Optional<String> uploaded) {
    return new DeployService(name, uploaded, options, unsetEnv, replace, false);
  }
}
