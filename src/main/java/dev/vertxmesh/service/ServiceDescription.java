package dev.vertxmesh.service;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Describes the options of a service to anyone who may read the cluster. */
public final class ServiceDescription {

  private static final Pattern OPTION_NAME =
      Pattern.compile("-XX:[+-]?\\w+|-D[\\w.-]*|-X[a-z]+|--?[A-Za-z-]+");

  private ServiceDescription() {}

  /** Omits the configuration, and the values of JVM options and variables: they may be secret. */
  public static JsonObject of(SpawnMesh procs) {
    ServiceDefinition service = procs.service().orElseThrow();
    JsonObject json =
        new JsonObject()
            .put("jar", String.join(", ", procs.classPath()))
            .put("runtime", procs.isStandalone() ? "standalone" : "clustered")
            .put("verticle", procs.isStandalone() ? "" : service.verticle());
    service
        .standalone()
        .ifPresent(
            command -> {
              command.main().ifPresent(main -> json.put("main", main));
              json.put("arguments", new JsonArray(command.arguments()));
            });
    json.put("instances", service.instances())
        .put("env", new JsonArray(service.env().keySet().stream().sorted().toList()))
        .put("update-order", procs.startsFirst() ? "start-first" : "stop-first");
    service
        .jvmOptions()
        .map(options -> options.stream().map(ServiceDescription::nameOf).toList())
        .ifPresent(names -> json.put("jvm-options", new JsonArray(names)));
    service.memory().ifPresent(size -> json.put("memory", size));
    service.health().ifPresent(path -> json.put("health", path));
    service.workdir().ifPresent(path -> json.put("workdir", path));
    service.startTimeout().ifPresent(time -> json.put("start-timeout-ms", time.toMillis()));
    service.stopTimeout().ifPresent(time -> json.put("stop-timeout-ms", time.toMillis()));
    service.beforeUpdate().ifPresent(words -> json.put("before-update", new JsonArray(words)));
    service
        .beforeUpdateTimeout()
        .ifPresent(time -> json.put("before-update-timeout-ms", time.toMillis()));
    return json;
  }

  /**
   * One line for each option that differs. Like {@link #of}, it has no value that may be secret.
   */
  static List<String> changes(Optional<SpawnMesh> before, SpawnMesh after) {
    Map<String, Object> old = before.map(ServiceDescription::options).orElse(Map.of());
    Map<String, Object> next = options(after);
    return Stream.concat(next.keySet().stream(), old.keySet().stream())
        .distinct()
        .filter(key -> !Objects.equals(old.get(key), next.get(key)))
        .map(key -> key + ": " + change(old.get(key), next.get(key)))
        .toList();
  }

  private static String change(Object old, Object next) {
    if (next == null) {
      return "removed";
    }
    if (next instanceof Secret) {
      return old == null ? "added" : "changed";
    }
    return old == null ? next.toString() : old + " → " + next;
  }

  /** A value that is compared, and never shown. */
  private record Secret(Object value) {}

  /** The options that differ from their defaults, by their keys in mesh.yaml. */
  private static Map<String, Object> options(SpawnMesh procs) {
    ServiceDefinition service = procs.service().orElseThrow();
    Map<String, Object> options = new LinkedHashMap<>();
    JsonObject shown = of(procs).put("replicas", procs.replicas().orElse(1));
    procs.minHealthy().ifPresent(time -> shown.put("min-healthy-ms", time.toMillis()));
    shown.remove("env");
    if (service.verticle().equals(VersionResolver.UNKNOWN)) {
      shown.put("runtime", "clustered if the jar allows it").remove("verticle");
    }
    for (String field : shown.fieldNames()) {
      Object value = shown.getValue(field);
      if (field.endsWith("-ms")) {
        options.put(
            field.replaceFirst("-ms$", ""),
            DurationText.format(Duration.ofMillis(shown.getLong(field))));
      } else if (!value.equals("") && !value.equals(new JsonArray())) {
        options.put(field, value);
      }
    }
    service.jvmOptions().ifPresent(all -> options.put("jvm-options", new Secret(all)));
    if (!service.config().isEmpty()) {
      options.put("conf", new Secret(service.config()));
    }
    new TreeMap<>(service.env())
        .forEach((name, value) -> options.put("env " + name, new Secret(value)));
    return options;
  }

  private static String nameOf(String option) {
    Matcher name = OPTION_NAME.matcher(option);
    return name.lookingAt() ? name.group() : "-";
  }
}
