package dev.vertxmesh.compat;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceDefinition;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What hosts that announce no protocol number can do for a service. */
public final class OlderServiceHosts {

  private static final List<String> KNOWN_FIELDS =
      List.of(
          "service jar verticle replicas instances config env unset-env memory health min-healthy-ms"
              .split(" "));

  private OlderServiceHosts() {}

  /** The same request with only the fields that the third release reads. */
  public static DeployService readable(DeployService request) {
    JsonObject json = Json.toJson(request);
    json.fieldNames().retainAll(KNOWN_FIELDS);
    return Json.read(DeployService.class, json);
  }

  /** Refuses the procs of a service that the {@code older} hosts would run or store wrongly. */
  public static void requireSupport(String service, SpawnMesh spec, List<String> older) {
    ServiceDefinition definition = spec.service().orElseThrow();
    List<String> used =
        Stream.of(
                definition.standalone().map(any -> "the standalone runtime"),
                definition.jvmOptions().map(any -> "--jvm-option"),
                definition.beforeUpdate().map(any -> "--before-update"),
                definition.workdir().map(any -> "--workdir"),
                Optional.of("--update-order stop-first").filter(any -> !spec.startsFirst()),
                definition.startTimeout().map(any -> "--start-timeout"),
                definition.stopTimeout().map(any -> "--stop-timeout"))
            .flatMap(Optional::stream)
            .toList();
    if (!older.isEmpty() && !used.isEmpty()) {
      throw ErrorCode.CONFLICT.because(
          "service %s needs %s, which hosts of an earlier release do not support: upgrade %s first"
              .formatted(service, String.join(", ", used), String.join(", ", older)));
    }
  }
}
