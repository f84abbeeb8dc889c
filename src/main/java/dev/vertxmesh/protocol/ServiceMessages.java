package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.service.OptionChecks;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceDefinition.Standalone;
import dev.vertxmesh.protocol.service.ServiceOption;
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

  /** The type under which the registry lists the proc mesh of a standalone service. */
  public static final String STANDALONE_TYPE = "mesh:standalone";

  /** The type under which the registry lists the proc mesh of a clustered service. */
  public static final String CLUSTERED_TYPE = "mesh:clustered";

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

  /** Returns a jar's name without version and classifier: "shop" for shop-1.0-fat.jar. */
  public static String defaultName(Path jar) {
    return JAR_SUFFIX
        .matcher(String.valueOf(jar.toAbsolutePath().normalize().getFileName()))
        .replaceFirst("")
        .replaceAll("[^A-Za-z0-9._-]+", "-");
  }

  /**
   * Anyone → host agent: create or update a service. Absent fields keep their values, unless it
   * {@code replaces} the service's options.
   *
   * @param jar an {@linkplain InternalNames#uploadedJar uploaded} jar; required the first time
   * @param options the values that are given, each in a field of its own. Variables are added to
   *     those of the service, and any other value replaces the earlier one
   * @param unsetEnv variables to remove
   * @param replaces whether absent fields and variables return to their defaults, except the jar
   * @param isDryRun whether only to report what would change; the jar need not have been uploaded
   */
  public record DeployService(
      String service,
      Optional<String> jar,
      Map<ServiceOption<?>, Object> options,
      List<String> unsetEnv,
      boolean replaces,
      boolean isDryRun)
      implements Order, ServiceOption.Holder {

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
      options = OptionTable.checked(options);
      Map<ServiceOption<?>, Object> given = options;
      OptionTable.JVM_OPTIONS.of(() -> given).ifPresent(OptionChecks::requireSeparate);
      OptionTable.ENV.of(() -> given).ifPresent(OptionChecks::requireNoScriptOptions);
      unsetEnv = List.copyOf(unsetEnv);
    }

    /**
     * Returns the definition that results from this request, with the verticle {@code type}. It is
     * standalone if that is {@link ServiceDefinition#NO_VERTICLE}.
     */
    public ServiceDefinition applyTo(Optional<ServiceDefinition> current, String type) {
      Map<ServiceOption<?>, Object> merged = new HashMap<>();
      current.ifPresent(kept -> merged.putAll(kept.options()));
      merged.putAll(options);
      Map<String, String> variables = new HashMap<>();
      current.ifPresent(kept -> variables.putAll(kept.env()));
      OptionTable.ENV.of(this).ifPresent(variables::putAll);
      unsetEnv.forEach(variables::remove);
      merged.put(OptionTable.ENV, variables);
      Optional<Standalone> program =
          type.equals(ServiceDefinition.NO_VERTICLE)
              ? Optional.of(commandLine(current.flatMap(ServiceDefinition::standalone)))
              : Optional.empty();
      if (program.isEmpty()) {
        merged.remove(OptionTable.AGENT_MODE);
      }
      ServiceDefinition definition = new ServiceDefinition(type, program, merged);
      if (OptionTable.FILES.of(definition).isPresent()
          && OptionTable.WORKDIR.of(definition).isPresent()) {
        throw ErrorCode.BAD_REQUEST.because(
            "files and workdir exclude each other, because all versions would share that directory: remove one, and give the application absolute paths for its data");
      }
      return definition;
    }

    private Standalone commandLine(Optional<Standalone> current) {
      return new Standalone(
          OptionTable.MAIN
              .of(this)
              .or(() -> current.flatMap(Standalone::main))
              .filter(main -> !OptionTable.MAIN.isReset(main)),
          OptionTable.ARGUMENTS
              .of(this)
              .or(() -> current.map(Standalone::arguments))
              .orElse(List.of()));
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
   * @param source an address that answers each {@code read-jar} request, a {@link JarOffset}, with
   *     a part of the jar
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

  /** Deployer → host agent: look for an {@link Unshared} file of the running replicas. */
  public record FindUnshared(String service) {

    public FindUnshared {
      NameRules.require("service", service);
    }
  }

  /** A file that a service has written, and that another version could not share with it. */
  public record Unshared(Optional<String> file) {}
}
