package dev.vertxmesh.service;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ServiceDefinition;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
    return json;
  }

  private static String nameOf(String option) {
    Matcher name = OPTION_NAME.matcher(option);
    return name.lookingAt() ? name.group() : "-";
  }
}
