package dev.vertxmesh.service;

import dev.vertxmesh.model.UpdateOrder;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;

/**
 * The meshes of a service, as the registry lists them.
 *
 * @param actors present if it is clustered, or changes its runtime
 */
public record Service(String name, MeshRecord procs, Optional<MeshRecord> actors) {

  /** Finds the service of that name among {@code meshes}, even if it has recently stopped. */
  public static Optional<Service> of(String name, List<MeshRecord> meshes) {
    Optional<MeshRecord> found = named(ServiceMessages.procMesh(name), meshes);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    MeshRecord procs = found.get();
    Optional<MeshRecord> named = named(name, meshes);
    Optional<MeshRecord> actors =
        named.filter(one -> one.isService() && one.on().equals(procs.name()));
    boolean hidden = named.filter(other -> !other.hasEnded() || procs.hasEnded()).isPresent();
    if (actors.isEmpty() && (hidden || procs.serviceName().isEmpty())) {
      return Optional.empty();
    }
    return Optional.of(new Service(name, procs, actors));
  }

  /**
   * The mesh that {@code name} refers to: the mesh of the replicas if it names a service, and
   * otherwise the mesh of that name.
   */
  public static Optional<MeshRecord> resolve(String name, List<MeshRecord> meshes) {
    return of(name, meshes)
        .map(Service::replicas)
        .or(() -> named(name, meshes))
        .or(() -> onlySupervised(name, meshes));
  }

  /** The mesh of a supervised verticle, if exactly one JVM has one of this name. */
  private static Optional<MeshRecord> onlySupervised(String name, List<MeshRecord> meshes) {
    List<MeshRecord> found =
        meshes.stream()
            .filter(mesh -> OfferKind.givenName(mesh.type(), mesh.name()).equals(name))
            .toList();
    return found.size() == 1 ? Optional.of(found.get(0)) : Optional.empty();
  }

  private static Optional<MeshRecord> named(String name, List<MeshRecord> meshes) {
    return meshes.stream().filter(mesh -> mesh.name().equals(name)).findFirst();
  }

  /** The mesh whose ranks are the replicas: the actors if it is clustered, else the procs. */
  public MeshRecord replicas() {
    return actors
        .filter(own -> !procs.isStandalone() && (!own.hasEnded() || procs.hasEnded()))
        .orElse(procs);
  }

  /** The same rolling update or rollback, addressed to the proc mesh. */
  public RollMesh roll(RollMesh roll) {
    if (roll.type().isPresent() || roll.config().isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(
          "%s is a service: change its verticle or configuration with `mesh deploy --name %1$s`"
              .formatted(name));
    }
    return Json.read(RollMesh.class, Json.toJson(roll).put("mesh", procs.name()));
  }

  /** The specification of a new service's procs, with the version that {@code version} names. */
  static SpawnMesh procSpec(RollMesh version, UpdateOrder order, int replicas) {
    return spec(JsonObject.of("mesh", version.mesh(), "kind", "procs", "replicas", replicas))
        .with(version)
        .with(order);
  }

  /** The specification of a service's actors. They overlap unless their procs stop first. */
  public static SpawnMesh actorSpec(String name) {
    return spec(
        new JsonObject()
            .put("mesh", name)
            .put("kind", "actors")
            .put("on", ServiceMessages.procMesh(name))
            .put("type", ServiceDefinition.ACTOR_TYPE)
            .put("on-escape", "report")
            .put("update-order", "start-first"));
  }

  private static SpawnMesh spec(JsonObject fields) {
    return Json.read(
        SpawnMesh.class, fields.put("restart", "always forever").put("persistent", true));
  }
}
