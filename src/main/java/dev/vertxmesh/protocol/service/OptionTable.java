package dev.vertxmesh.protocol.service;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.service.ServiceOption.Scope;
import dev.vertxmesh.protocol.service.ServiceOption.Shown;
import dev.vertxmesh.protocol.service.ServiceOption.Syntax;
import dev.vertxmesh.protocol.service.ServiceOption.ValueType;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The options of a service. The flags of {@code mesh deploy}, the keys of mesh.yaml, the fields of
 * requests and stored definitions, descriptions, dry runs and both schemas derive from these rows.
 */
public final class OptionTable {

  private static final List<ServiceOption<?>> ROWS = new ArrayList<>();

  public static final ServiceOption<ServiceRuntime> RUNTIME =
      row(
              "runtime",
              ValueType.of(Syntax.TEXT, ServiceRuntime.class),
              "standalone runs the application's own main; clustered runs its verticle on the cluster's event bus.")
          .flags("--standalone", "--clustered")
          .scope(Scope.FIELD);

  public static final ServiceOption<String> VERTICLE =
      row(
              "verticle",
              ValueType.of(Syntax.TEXT, String.class),
              "Clustered: the verticle, if it is not the jar's Main-Verticle.")
          .label("verticle")
          .scope(Scope.FIELD);

  public static final ServiceOption<String> MAIN =
      row(
              "main",
              ValueType.TEXT,
              "Standalone: the jar within a directory or archive, or the class.")
          .label("jar|class")
          .check(Checks::line)
          .scope(Scope.FIELD);

  public static final ServiceOption<List<String>> ARGUMENTS =
      row("arguments", ValueType.WORDS, "Standalone: the program arguments.")
          .flags("--")
          .check(OptionChecks::words)
          .scope(Scope.FIELD);

  public static final ServiceOption<Integer> REPLICAS =
      row("replicas", ValueType.NUMBER, "JVMs, spread over the hosts.")
          .label("replicas")
          .byDefault(1)
          .check((field, count) -> Checks.atLeast(0, field, count))
          .scope(Scope.FIELD);

  public static final ServiceOption<Integer> INSTANCES =
      row("instances", ValueType.NUMBER, "Verticle instances in each JVM.")
          .label("instances")
          .byDefault(1)
          .check(OptionChecks::instances);

  public static final ServiceOption<JsonObject> CONFIG =
      row("conf", ValueType.JSON, "The verticle's config().")
          .field("config")
          .check(OptionChecks::config)
          .shown(Shown.NOTHING);

  public static final ServiceOption<Map<String, String>> ENV =
      row("env", ValueType.VARIABLES, "Environment variables.")
          .check(OptionChecks::variables)
          .shown(Shown.NAMES);

  public static final ServiceOption<Map<String, String>> FILES =
      row(
              "files",
              ValueType.FILES,
              "Small files for the working directory, such as application.yaml or a key store.")
          .label("[name=]path")
          .check(ServiceFiles::check)
          .shown(Shown.NAMES);

  public static final ServiceOption<Integer> JAVA =
      row(
              "java",
              ValueType.NUMBER.resetBy(0),
              "The version of Java, such as 25. Without it, that of the host, or a newer one if the jar needs it.")
          .label("version")
          .check((field, version) -> Checks.atLeast(JavaRequirement.OLDEST, field, version));

  public static final ServiceOption<String> MEMORY =
      row("memory", ValueType.TEXT, "The maximum heap of each JVM, such as 512m.")
          .label("size")
          .check(OptionChecks::heapSize);

  public static final ServiceOption<List<String>> JVM_OPTIONS =
      row("jvm-options", ValueType.WORDS, "Options of the JVM, such as -Dregion=eu.")
          .flags("--jvm-option")
          .label("option")
          .check(OptionChecks::jvmOptions)
          .shown(Shown.NAMES);

  public static final ServiceOption<String> WORKDIR =
      row("workdir", ValueType.TEXT, "The working directory, an absolute path on each host.")
          .label("path")
          .check(OptionChecks::absolutePath);

  public static final ServiceOption<String> HEALTH =
      row(
              "health",
              ValueType.TEXT,
              "An HTTP path that must answer with a 2xx status. A URL also gives the Host header and the port.")
          .label("path|url")
          .check(OptionChecks::probeUrl);

  public static final ServiceOption<String> METRICS =
      row(
              "metrics",
              ValueType.TEXT,
              "The HTTP path or URL of the application's own metrics. Each replica becomes a Prometheus target.")
          .label("path|url")
          .check(OptionChecks::probeUrl);

  /** A definition has this option only if it is "minimal". */
  public static final ServiceOption<String> AGENT_MODE =
      row(
              "agent-mode",
              ValueType.TEXT,
              "Standalone: full, or minimal if the Java agent disturbs the application. It then only manages the lifecycle and shares ports, and traffic is not measured.")
          .label("mode")
          .byDefault("full")
          .check(OptionChecks::agentMode);

  public static final ServiceOption<List<String>> BEFORE_UPDATE =
      row(
              "before-update",
              ValueType.WORDS,
              "Runs the new jar once with these arguments before each new version starts, as for a migration. If that fails, nothing is deployed.")
          .label("word")
          .check(OptionChecks::words);

  public static final ServiceOption<Duration> BEFORE_UPDATE_TIMEOUT =
      timeout("before-update-timeout", "How long before-update may take")
          .byDefault(Duration.ofMinutes(5));

  public static final ServiceOption<UpdateOrder> UPDATE_ORDER =
      row(
              "update-order",
              ValueType.of(Syntax.TEXT, UpdateOrder.class),
              "start-first, or stop-first if two versions cannot overlap.")
          .label("order")
          .byDefault(UpdateOrder.START_FIRST)
          .scope(Scope.FIELD);

  public static final ServiceOption<Duration> START_TIMEOUT =
      timeout("start-timeout", "How long a replica may take to become ready");

  public static final ServiceOption<Duration> STOP_TIMEOUT =
      timeout("stop-timeout", "How long a replica may take to finish its requests");

  public static final ServiceOption<Duration> HANG_TIMEOUT =
      timeout("hang-timeout", "How long a replica may freeze or block an event loop");

  public static final ServiceOption<Duration> WARM_UP =
      timeout("warm-up", "How long a new replica may be slower than the old version");

  public static final ServiceOption<Duration> MIN_HEALTHY =
      row(
              "min-healthy",
              ValueType.DURATION.resetBy(ServiceOption.NO_DURATION),
              "How long each updated replica must stay healthy; 0s turns the comparison off.")
          .label("duration")
          .byDefault(Duration.ofSeconds(5))
          .scope(Scope.FIELD);

  public static final ServiceOption<List<String>> ACCEPT =
      row(
              "accept",
              ValueType.TEXTS,
              "Routes ('GET /items/:id' or /items/:id), event-bus addresses and ports that this update does not compare with the old version. An asterisk matches any text; the prefix errors:, 4xx: or latency: accepts only that kind of change.")
          .label("route")
          .check(OptionChecks::accepted)
          .scope(Scope.DEPLOYMENT);

  public static final ServiceOption<Duration> WATCH =
      row(
              "watch",
              ValueType.DURATION,
              "How long the new version is watched after this update; 0s for not at all.")
          .label("duration")
          .byDefault(Duration.ofMinutes(2))
          .scope(Scope.DEPLOYMENT);

  private OptionTable() {}

  private static <T> ServiceOption<T> row(String key, ValueType<T> type, String help) {
    ServiceOption<T> option = new ServiceOption<>(key, type, help);
    ROWS.add(option);
    return option;
  }

  private static ServiceOption<Duration> timeout(String key, String help) {
    return row(key, ValueType.TIMEOUT, help + ", from 1s to 30m.")
        .label("duration")
        .check(OptionChecks::timeout);
  }

  /** All options, in the order in which they are shown. */
  public static List<ServiceOption<?>> all() {
    return List.copyOf(ROWS);
  }

  /** The options that have the given scope. */
  public static List<ServiceOption<?>> in(Scope scope) {
    return ROWS.stream().filter(option -> option.scope() == scope).toList();
  }

  /** Checks each value, and returns them in the order of the table. */
  public static Map<ServiceOption<?>, Object> checked(Map<ServiceOption<?>, Object> values) {
    Map<ServiceOption<?>, Object> checked = new LinkedHashMap<>();
    ROWS.stream()
        .filter(values::containsKey)
        .forEach(option -> checked.put(option, option.checked(values.get(option))));
    return Collections.unmodifiableMap(checked);
  }
}
