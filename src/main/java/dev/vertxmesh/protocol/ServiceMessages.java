package dev.vertxmesh.protocol;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ServiceDefinition.Standalone;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The messages that deploy services. A service NAME is the proc mesh NAME-procs. If it is
 * clustered, the actor mesh NAME runs on it.
 */
public final class ServiceMessages {

  /** The value of a text option that removes the option. */
  public static final String NONE = "none";

  /** The type under which the registry lists the proc mesh of a standalone service. */
  public static final String STANDALONE_TYPE = "mesh:standalone";

  /** The type under which the registry lists the proc mesh of a clustered service. */
  public static final String CLUSTERED_TYPE = "mesh:clustered";

  /** How the replicas of a service run. */
  public enum ServiceRuntime {
    /** As a verticle in a proc, with the cluster's event bus and shared data. */
    CLUSTERED,
    /** As the application's own {@code main}. */
    STANDALONE
  }

  private static final Pattern JAR_SUFFIX =
      Pattern.compile(
          "(?i)(-(fat|all|shaded|jar-with-dependencies))?([-_]v?\\d+([-._+].*)?)?(\\.(jar|zip|tar|tar\\.gz|tgz))?$");

  private ServiceMessages() {}

  /** Returns the name of a service's proc mesh. */
  public static String procMesh(String service) {
    return service + "-procs";
  }

  /** Returns the name of the service that has this proc mesh. */
  public static String serviceOf(String procMesh) {
    return procMesh.replaceFirst("-procs$", "");
  }

  /** What the cause of a stop says if requests outlasted its timeout. */
  public static String interrupted(int requests) {
    return requests == 1 ? "1 request was interrupted" : requests + " requests were interrupted";
  }

  /** Returns a jar's name without version and classifier: "shop" for shop-1.0-fat.jar. */
  public static String defaultName(Path jar) {
    return JAR_SUFFIX
        .matcher(String.valueOf(jar.toAbsolutePath().normalize().getFileName()))
        .replaceFirst("")
        .replaceAll("[^A-Za-z0-9._-]+", "-");
  }

  /**
   * Anyone → host agent: create or update a service. Absent fields keep their values, unless it is
   * to {@code replace} the service's options.
   *
   * @param jar an {@linkplain InternalNames#uploadedJar uploaded} jar; required the first time
   * @param verticle the jar's {@code Main-Verticle} by default
   * @param config replaces the whole configuration
   * @param env variables to add or change
   * @param unsetEnv variables to remove
   * @param runtime chosen by the jar for a new service, if absent
   * @param main the jar or class that a standalone service runs; {@link #NONE} removes it
   * @param arguments replaces the program arguments of a standalone service
   * @param jvmOptions replaces the options of the JVM
   * @param workdir an absolute path; {@link #NONE} removes it
   * @param updateOrder start-first for a new service, if absent
   * @param startTimeout zero restores the default
   * @param stopTimeout zero restores the default
   * @param accept what this deployment does not compare with the old version; not remembered
   * @param watch how long the version is watched after this deployment; not remembered
   * @param replace whether absent fields and variables return to their defaults, except the jar
   * @param dryRun whether only to report what would change; the jar need not have been uploaded
   * @param beforeUpdate replaces the arguments with which the program runs before each update
   * @param beforeUpdateTimeout zero restores the default
   */
  public record DeployService(
      String service,
      Optional<String> jar,
      Optional<String> verticle,
      Optional<Integer> replicas,
      Optional<Integer> instances,
      Optional<JsonObject> config,
      Map<String, String> env,
      List<String> unsetEnv,
      Optional<String> memory,
      Optional<String> health,
      @JsonProperty("min-healthy-ms") Optional<Duration> minHealthy,
      Optional<ServiceRuntime> runtime,
      Optional<String> main,
      Optional<List<String>> arguments,
      Optional<List<String>> jvmOptions,
      Optional<String> workdir,
      Optional<UpdateOrder> updateOrder,
      @JsonProperty("start-timeout-ms") Optional<Duration> startTimeout,
      @JsonProperty("stop-timeout-ms") Optional<Duration> stopTimeout,
      Optional<List<String>> accept,
      @JsonProperty("watch-ms") Optional<Duration> watch,
      Optional<Boolean> replace,
      Optional<Boolean> dryRun,
      Optional<List<String>> beforeUpdate,
      @JsonProperty("before-update-timeout-ms") Optional<Duration> beforeUpdateTimeout)
      implements Order {

    /** How long a sender should wait for the answer. */
    public static final Duration TIMEOUT = Duration.ofDays(1);

    public DeployService {
      InternalNames.requireMesh(procMesh(NameRules.require("service name", service)));
      if (jar.isPresent() && !InternalNames.isUploadedJar(Checks.line("jar", jar.get()))) {
        throw new IllegalArgumentException(
            "field 'jar' is '"
                + jar.get()
                + "': upload the jar, and give the name that the host returns");
      }
      replicas.ifPresent(count -> Checks.atLeast(0, "replicas", count));
      instances.ifPresent(ServiceDefinition::checkInstances);
      env = ServiceDefinition.checkEnv(Checks.orElse(env, Map.of()));
      unsetEnv = List.copyOf(Checks.orElse(unsetEnv, List.of()));
      unlessNone(memory).ifPresent(ServiceDefinition::checkMemory);
      unlessNone(health).ifPresent(ServiceDefinition::checkHealth);
      beforeUpdate = beforeUpdate.map(all -> ServiceDefinition.checkWords("before-update", all));
      unlessZero(beforeUpdateTimeout)
          .ifPresent(time -> ServiceDefinition.checkTimeout("before-update-timeout-ms", time));
      accept = Checks.accepted(accept);
      main = main.map(name -> Checks.line("main", name));
      arguments = arguments.map(all -> ServiceDefinition.checkWords("arguments", all));
      jvmOptions = jvmOptions.map(ServiceDefinition::checkJvmOptions);
      unlessNone(workdir).ifPresent(ServiceDefinition::checkWorkdir);
      unlessZero(startTimeout)
          .ifPresent(time -> ServiceDefinition.checkTimeout("start-timeout-ms", time));
      unlessZero(stopTimeout)
          .ifPresent(time -> ServiceDefinition.checkTimeout("stop-timeout-ms", time));
    }

    public boolean replaces() {
      return replace.orElse(false);
    }

    public boolean isDryRun() {
      return dryRun.orElse(false);
    }

    /**
     * Returns the definition that results from this request, with the verticle {@code type}. It is
     * standalone if that is {@link ServiceDefinition#NO_VERTICLE}.
     */
    public ServiceDefinition applyTo(Optional<ServiceDefinition> current, String type) {
      Map<String, String> variables =
          new HashMap<>(current.map(ServiceDefinition::env).orElse(Map.of()));
      variables.putAll(env);
      unsetEnv.forEach(variables::remove);
      return new ServiceDefinition(
          type,
          config.or(() -> current.map(ServiceDefinition::config)).orElseGet(JsonObject::new),
          instances.or(() -> current.map(ServiceDefinition::instances)).orElse(1),
          unlessNone(health.or(() -> current.flatMap(ServiceDefinition::health))),
          variables,
          unlessNone(memory.or(() -> current.flatMap(ServiceDefinition::memory))),
          type.equals(ServiceDefinition.NO_VERTICLE)
              ? Optional.of(commandLine(current.flatMap(ServiceDefinition::standalone)))
              : Optional.empty(),
          jvmOptions.or(() -> current.flatMap(ServiceDefinition::jvmOptions)),
          unlessNone(workdir.or(() -> current.flatMap(ServiceDefinition::workdir))),
          unlessZero(startTimeout.or(() -> current.flatMap(ServiceDefinition::startTimeout))),
          unlessZero(stopTimeout.or(() -> current.flatMap(ServiceDefinition::stopTimeout))),
          beforeUpdate.or(() -> current.flatMap(ServiceDefinition::beforeUpdate)),
          unlessZero(
              beforeUpdateTimeout.or(
                  () -> current.flatMap(ServiceDefinition::beforeUpdateTimeout))));
    }

    private Standalone commandLine(Optional<Standalone> current) {
      return new Standalone(
          unlessNone(main.or(() -> current.flatMap(Standalone::main))),
          arguments.or(() -> current.map(Standalone::arguments)).orElse(List.of()));
    }

    private static Optional<Duration> unlessZero(Optional<Duration> option) {
      return option.filter(time -> !time.isZero());
    }

    private static Optional<String> unlessNone(Optional<String> option) {
      return option.filter(value -> !value.equals(NONE));
    }

    @Override
    public String mesh() {
      return service;
    }

    /** Omits the configuration and the environment, which may hold secrets. */
    @Override
    public String toString() {
      return (isDryRun() ? "dry run of a deployment of " : "deployment of ") + service;
    }
  }

  /**
   * Host agent → sender of {@link DeployService}: all replicas run the requested version.
   *
   * @param outcome "created", "updated", "scaled" or "unchanged"
   * @param changes for a dry run, what would change; without values that may be secret
   */
  public record Deployed(
      String service,
      String outcome,
      String jar,
      int replicas,
      List<String> warnings,
      Optional<List<String>> changes) {

    /** The answer to a deployment that was carried out. */
    public Deployed(
        String service, String outcome, String jar, int replicas, List<String> warnings) {
      this(service, outcome, jar, replicas, warnings, Optional.empty());
    }

    public Deployed {
      warnings = List.copyOf(Checks.orElse(warnings, List.of()));
    }
  }

  /**
   * Anyone → host agent: fetch a jar from the sender. Answered with {@link Uploaded}.
   *
   * @param source an address that answers {@code read-jar} with a {@link JarOffset} by a jar part
   */
  public record UploadJar(String file, String source) implements Order {

    public UploadJar {
      file = Checks.line("file", file);
      source = Checks.line("source", source);
    }
  }

  /** Host agent → source of an upload: send the part that begins at this byte. */
  public record JarOffset(long from) {}

  /** Host agent → sender of {@link UploadJar}: the name by which requests refer to the jar. */
  public record Uploaded(String jar) {}
}
