package dev.vertxmesh.protocol.service;

import static dev.vertxmesh.protocol.service.OptionTable.ARGUMENTS;
import static dev.vertxmesh.protocol.service.OptionTable.BEFORE_UPDATE;
import static dev.vertxmesh.protocol.service.OptionTable.BEFORE_UPDATE_TIMEOUT;
import static dev.vertxmesh.protocol.service.OptionTable.CONFIG;
import static dev.vertxmesh.protocol.service.OptionTable.ENV;
import static dev.vertxmesh.protocol.service.OptionTable.INSTANCES;
import static dev.vertxmesh.protocol.service.OptionTable.JVM_OPTIONS;
import static dev.vertxmesh.protocol.service.OptionTable.MAIN;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.protocol.service.ServiceOption.Scope;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * What each proc of a service runs. It is part of the proc mesh's version, so that one rolling
 * update changes the jar, the configuration and the environment together.
 *
 * @param verticle the name to deploy, usually a class name; {@link #NO_VERTICLE} if standalone
 * @param standalone how the application's own {@code main} is run; absent if it is clustered
 * @param options the values of the options of a {@link Scope#VERSION}. They may be secret, and must
 *     never be logged
 * @param compiledFor the Java version that the jar needs, if that is above the minimum for hosts
 */
public record ServiceDefinition(
    String verticle,
    Optional<Standalone> standalone,
    Map<ServiceOption<?>, Object> options,
    Optional<Integer> compiledFor)
    implements ServiceOption.Holder {

  /**
   * The command line of a standalone service.
   *
   * @param main a jar within the uploaded archive, or a class; the manifest decides if absent
   * @param arguments the program's arguments
   */
  public record Standalone(Optional<String> main, List<String> arguments) {

    public Standalone {
      main = main.map(MAIN::checked);
      arguments = ARGUMENTS.checked(Checks.orElse(arguments, List.of()));
    }
  }

  /** The verticle of a standalone service. No jar contains it. */
  public static final String NO_VERTICLE = "(standalone)";

  /** The actor type that makes a proc deploy the service of its bootstrap message. */
  public static final String ACTOR_TYPE = "mesh:service";

  public ServiceDefinition {
    verticle = Checks.line("verticle", verticle);
    Map<ServiceOption<?>, Object> kept = new HashMap<>(options);
    kept.entrySet()
        .removeIf(
            one -> one.getKey().scope() != Scope.VERSION || one.getKey().isReset(one.getValue()));
    // The stored format always has these three.
    kept.putIfAbsent(CONFIG, new JsonObject());
    kept.putIfAbsent(ENV, Map.of());
    kept.putIfAbsent(INSTANCES, INSTANCES.byDefault().orElseThrow());
    options = OptionTable.checked(kept);
  }

  /** A definition whose jar has not been inspected. */
  public ServiceDefinition(
      String verticle, Optional<Standalone> standalone, Map<ServiceOption<?>, Object> options) {
    this(verticle, standalone, options, Optional.empty());
  }

  /** Returns this definition for a jar that needs that Java; 0 if it is unknown. */
  public ServiceDefinition compiledFor(int java) {
    return new ServiceDefinition(
        verticle,
        standalone,
        options,
        Optional.of(java).filter(one -> one > JavaRequirement.OLDEST));
  }

  /**
   * Returns what to store in place of {@code stored}, which has the same jar. An old definition
   * does not name the jar's Java, and that difference alone is no update.
   */
  public ServiceDefinition replacing(Optional<ServiceDefinition> stored) {
    return stored.filter(compiledFor(0)::equals).orElse(this);
  }

  /** The Java that its hosts must have; absent if any will do. */
  public Optional<JavaRequirement> java() {
    return OptionTable.JAVA
        .of(this)
        .map(chosen -> new JavaRequirement(chosen, true))
        .or(() -> compiledFor.map(least -> new JavaRequirement(least, false)));
  }

  public JsonObject config() {
    return CONFIG.orDefault(this);
  }

  public Map<String, String> env() {
    return ENV.orDefault(this);
  }

  /** The decoded files, in the order of their names. */
  public Map<String, byte[]> files() {
    return ServiceFiles.decode(OptionTable.FILES.of(this).orElse(Map.of()));
  }

  /** The option {@code memory} in bytes. Its check has converted it to the form "512m". */
  public Optional<Long> heapBytes() {
    return OptionTable.MEMORY.of(this).map(size -> Long.parseLong(size.replace("m", "")) << 20);
  }

  public int instances() {
    return INSTANCES.orDefault(this);
  }

  /**
   * Returns this definition for a replica: without before-update, and with only the names of its
   * variables, files and JVM options, by which the replica finds the values to mask.
   */
  public ServiceDefinition withoutEnv() {
    Map<ServiceOption<?>, Object> kept = new HashMap<>(options);
    kept.keySet().removeAll(List.of(BEFORE_UPDATE, BEFORE_UPDATE_TIMEOUT));
    kept.put(ENV, onlyNames(env()));
    OptionTable.FILES.of(this).ifPresent(files -> kept.put(OptionTable.FILES, onlyNames(files)));
    kept.put(
        JVM_OPTIONS,
        JVM_OPTIONS.of(this).orElse(List.of()).stream()
            .filter(option -> option.contains("="))
            .map(option -> option.substring(0, option.indexOf('=') + 1))
            .toList());
    return new ServiceDefinition(verticle, standalone, kept);
  }

  private static Map<String, String> onlyNames(Map<String, String> values) {
    return values.keySet().stream().collect(Collectors.toMap(name -> name, name -> ""));
  }

  /** Omits the configuration and the values of the environment, which may hold secrets. */
  @Override
  public String toString() {
    return "%s (instances %s, environment %s)"
        .formatted(verticle, instances(), new TreeSet<>(env().keySet()));
  }
}
