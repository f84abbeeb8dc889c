package dev.vertxmesh.application.client;

import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.service.Services;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * How a requested specification differs from that of an existing mesh. It ignores the properties
 * that operators may change at run time: its size, an uploaded jar, and options that the request
 * leaves out.
 */
record SpecDifference(SpawnMesh wanted, SpawnMesh existing) {

  private static final Set<String> ROLLABLE = Set.of("type", "config", "class-path", "jvm-options");

  /**
   * Returns the paths of the fields that differ. Values are omitted, because they may be passwords.
   */
  List<String> keys() {
    return keys(comparable(wanted), comparable(existing)).toList();
  }

  private static Stream<String> keys(JsonObject ours, JsonObject theirs) {
    return Stream.concat(ours.fieldNames().stream(), theirs.fieldNames().stream())
        .distinct()
        .sorted()
        .filter(key -> !Objects.equals(ours.getValue(key), theirs.getValue(key)))
        .flatMap(
            key ->
                ours.getValue(key) instanceof JsonObject left
                        && theirs.getValue(key) instanceof JsonObject right
                    ? keys(left, right).map(inner -> key + "." + inner)
                    : Stream.of(key));
  }

  private JsonObject comparable(SpawnMesh spec) {
    JsonObject json = Json.toJson(spec.withoutActorType());
    // Singletons of older versions have no fast failover.
    Stream.of("hosts", "extent", "replicas", "min-healthy-ms", "fast-failover")
        .forEach(json::remove);
    List<String> entries =
        spec.classPath().stream().filter(entry -> !InternalNames.isUploadedJar(entry)).toList();
    return json.put("class-path", wanted.classPath().isEmpty() ? "" : String.join(",", entries))
        .put("jvm-options", wanted.jvmOptions().isEmpty() ? "" : spec.jvmOptions())
        .put("persistent", wanted.persistent().isPresent() && spec.persistent().orElse(false));
  }

  /** Whether a rolling update can remove the whole difference. */
  boolean isRollable() {
    return keys().stream()
        .map(key -> key.replaceFirst("(?s)\\..*", ""))
        .allMatch(ROLLABLE::contains);
  }

  RollMesh roll() {
    RollMesh.Builder roll = new RollMesh.Builder(wanted.mesh());
    roll.reason = "an application has a new specification";
    roll.deadline = Services.MAX_WAIT;
    if (wanted.kind() == MeshKind.ACTORS) {
      roll.type = Optional.of(wanted.type());
      roll.config = Optional.of(wanted.config());
    } else {
      roll.classPath = Optional.of(wanted.classPath()).filter(any -> keys().contains("class-path"));
      roll.jvmOptions = Optional.of(wanted.jvmOptions()).filter(entry -> !entry.isEmpty());
    }
    return roll.build();
  }

  String conflict() {
    return "mesh '%s' already exists with a different specification (%s): %s"
        .formatted(
            wanted.mesh(),
            String.join(", ", keys()),
            isRollable()
                ? "add updateExisting() to roll it to this one"
                : "stop it first, or use another name");
  }
}
