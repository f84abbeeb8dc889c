package dev.vertxmesh.service;

import static dev.vertxmesh.protocol.service.OptionTable.ARGUMENTS;
import static dev.vertxmesh.protocol.service.OptionTable.MAIN;
import static dev.vertxmesh.protocol.service.OptionTable.MIN_HEALTHY;
import static dev.vertxmesh.protocol.service.OptionTable.REPLICAS;
import static dev.vertxmesh.protocol.service.OptionTable.RUNTIME;
import static dev.vertxmesh.protocol.service.OptionTable.UPDATE_ORDER;
import static dev.vertxmesh.protocol.service.OptionTable.VERTICLE;

import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.protocol.service.ServiceDefinition.Standalone;
import dev.vertxmesh.protocol.service.ServiceOption;
import dev.vertxmesh.protocol.service.ServiceOption.Shown;
import dev.vertxmesh.protocol.service.ServiceRuntime;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Describes the options of a service without secrets, for any user with read access. */
public final class ServiceDescription {

  private static final Pattern OPTION_NAME =
      Pattern.compile("-XX:[+-]?\\w+|-D[\\w.-]*|-X[a-z]+|--?[A-Za-z-]+");

  private ServiceDescription() {}

  /** The value of each option that a stored service has, in the order of the table. */
  static Map<ServiceOption<?>, Object> options(SpawnMesh procs) {
    ServiceDefinition service = procs.service().orElseThrow();
    Map<ServiceOption<?>, Object> values =
        new TreeMap<>(Comparator.comparingInt(OptionTable.all()::indexOf));
    values.putAll(service.options());
    values.put(
        RUNTIME, procs.isStandalone() ? ServiceRuntime.STANDALONE : ServiceRuntime.CLUSTERED);
    values.put(VERTICLE, procs.isStandalone() ? "" : service.verticle());
    service.standalone().flatMap(Standalone::main).ifPresent(main -> values.put(MAIN, main));
    service.standalone().ifPresent(program -> values.put(ARGUMENTS, program.arguments()));
    values.put(REPLICAS, procs.replicas().orElse(1));
    values.put(UPDATE_ORDER, procs.updateOrder().orElse(UpdateOrder.STOP_FIRST));
    procs.minHealthy().ifPresent(time -> values.put(MIN_HEALTHY, time));
    return values;
  }

  /**
   * Returns the options as JSON. Omits values that may be secret, and the options that the general
   * description of a mesh already shows.
   */
  public static JsonObject of(SpawnMesh procs) {
    JsonObject json = new JsonObject().put("jar", String.join(", ", procs.classPath()));
    options(procs)
        .forEach(
            (option, value) -> {
              if (option.shown() != Shown.NOTHING && option != REPLICAS && option != MIN_HEALTHY) {
                json.put(
                    option.field(), option.shown() == Shown.NAMES ? names(value) : json(value));
              }
            });
    return json;
  }

  private static Object json(Object value) {
    if (value instanceof Duration time) {
      return time.toMillis();
    }
    if (value instanceof List<?> items) {
      return new JsonArray(items);
    }
    return value instanceof Enum<?> choice ? UserText.of(choice) : value;
  }

  private static JsonArray names(Object value) {
    return new JsonArray(
        value instanceof Map<?, ?> variables
            ? variables.keySet().stream().sorted().toList()
            : ((List<?>) value).stream().map(item -> nameOf(item.toString())).toList());
  }

  /**
   * One line for each option that differs. Like {@link #of}, it has no value that may be secret.
   */
  static List<String> changes(Optional<SpawnMesh> before, SpawnMesh after) {
    Map<String, Object> old = before.map(ServiceDescription::comparableValues).orElse(Map.of());
    Map<String, Object> next = comparableValues(after);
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

  /** The options that have a value, by their keys in mesh.yaml; each variable has a line. */
  private static Map<String, Object> comparableValues(SpawnMesh procs) {
    Map<String, Object> lines = new LinkedHashMap<>();
    lines.put("jar", String.join(", ", procs.classPath()));
    options(procs)
        .forEach(
            (option, value) -> {
              if (value instanceof Map<?, ?> entries) {
                new TreeMap<Object, Object>(entries)
                    .forEach(
                        (name, text) -> lines.put(option.key() + " " + name, new Secret(text)));
              } else if (!List.of("", List.of(), new JsonObject()).contains(value)) {
                lines.put(
                    option.key(), option.shown() == Shown.VALUE ? text(value) : new Secret(value));
              }
            });
    if (lines.remove(VERTICLE.key(), VersionResolver.UNKNOWN)) {
      lines.put(RUNTIME.key(), "clustered if the jar allows it");
    }
    return lines;
  }

  private static String text(Object value) {
    return value instanceof Duration time ? DurationText.format(time) : json(value).toString();
  }

  private static String nameOf(String option) {
    Matcher name = OPTION_NAME.matcher(option);
    return name.lookingAt() ? name.group() : "-";
  }
}
