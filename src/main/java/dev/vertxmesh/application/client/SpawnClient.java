package dev.vertxmesh.application.client;

import dev.vertxmesh.controller.MeshSpawnService;
import dev.vertxmesh.controller.SpawnedMesh;
import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;

/** Spawns meshes, or finds them with the same specification. */
public record SpawnClient(MeshClient client, Optional<Spawner> spawner) {

  private static final Logger LOG = StderrLogging.logger(SpawnClient.class);

  /** The timeout of a resident spawn. It is long, because hosts may have to start many JVMs. */
  private static final Duration RESIDENT_SPAWN_TIMEOUT = Duration.ofMinutes(2);

  /** Spawns a mesh with a controller in this JVM; {@code owner} gets its failures. */
  public interface Spawner {
    Future<MeshRecord> spawn(SpawnMesh request, Handler<MeshEvent> owner);
  }

  /** Spawns a mesh that this JVM owns and controls. */
  public Future<MeshClientState> spawnOwned(
      SpawnMesh request, Optional<Handler<MeshEvent>> onFailure) {
    return open(request.mesh(), spawner.orElse(this::control).spawn(request, owner(onFailure)));
  }

  private Future<MeshRecord> control(SpawnMesh request, Handler<MeshEvent> owner) {
    return MeshSpawnService.spawn(client.vertx(), request, client.settings(), Optional.of(owner))
        .map(SpawnedMesh::record);
  }

  public Future<MeshClientState> spawnResident(SpawnMesh request) {
    return open(
        request.mesh(),
        client
            .controllers()
            .spawn(request, RESIDENT_SPAWN_TIMEOUT)
            .compose(spawned -> client.registry().meshes().get(request.mesh()))
            .map(
                found ->
                    found.orElseThrow(() -> client.failures().of("it terminated immediately"))));
  }

  /** The state of a mesh once it is spawned, or else the reason why it was not. */
  public Future<MeshClientState> open(String mesh, Future<MeshRecord> spawned) {
    return spawned.recover(cause -> Future.failedFuture(notSpawned(mesh, cause))).map(client::open);
  }

  private RuntimeException notSpawned(String mesh, Throwable cause) {
    if (cause instanceof RequestRejectedException rejected && !rejected.failures().isEmpty()) {
      return client.failures().of(cause.getMessage(), cause);
    }
    String reason = cause.getMessage();
    if (ReplyFailures.hasNoConsumer(cause)) {
      reason = "no host of the cluster accepts spawn requests; start one";
    } else if (ReplyFailures.isTimeout(cause)) {
      reason =
          "no answer within %s s; it may still start".formatted(RESIDENT_SPAWN_TIMEOUT.toSeconds());
    }
    return client.failures().of("mesh '" + mesh + "' was not spawned: " + reason, cause);
  }

  /** Passes an owner's events to {@code onFailure} on the caller's context, or else logs them. */
  public Handler<MeshEvent> owner(Optional<Handler<MeshEvent>> onFailure) {
    Context caller = client.vertx().getOrCreateContext();
    Handler<MeshEvent> handler = onFailure.orElse(this::logFailure);
    return event -> {
      if (!event.isComingBack() && !event.isBack()) {
        caller.runOnContext(turn -> handler.handle(event));
      }
    };
  }

  private void logFailure(MeshEvent event) {
    LineLimiter.of(client.vertx()).log("owner of " + event.mesh(), LOG.atWarn(), event::toString);
  }

  /**
   * Spawns a resident mesh, or returns the existing one.
   *
   * @param update whether an existing mesh with another specification is rolled to this one
   */
  public Future<MeshClientState> spawnOrFind(SpawnMesh request, boolean update) {
    // Another application may be spawning it just now.
    return client
        .controllers()
        .repeat(
            () -> spawnOrAdopt(request, update), SpawnClient::isConflict, RESIDENT_SPAWN_TIMEOUT);
  }

  private Future<MeshClientState> spawnOrAdopt(SpawnMesh request, boolean update) {
    Registry registry = client.registry();
    return Future.all(
            registry.meshes().get(request.mesh()), registry.controllers().get(request.mesh()))
        .compose(
            found -> {
              Optional<MeshRecord> mesh = found.resultAt(0);
              Optional<ControllerRecord> running = found.resultAt(1);
              if (mesh.filter(other -> other.failsOver() && !other.hasEnded()).isPresent()) {
                throw client
                    .failures()
                    .of(
                        "the mesh name '%s' is taken by verticles that an application offers: choose another name"
                            .formatted(request.mesh()));
              }
              return mesh.filter(MeshRecord::isRunning).isPresent() && running.isPresent()
                  ? adopt(mesh.get(), new SpecDifference(request, running.get().order()), update)
                  : spawnResident(request);
            });
  }

  private static boolean isConflict(Throwable failure) {
    return failure.getCause() instanceof RequestRejectedException refused
        && refused.refusal() == ErrorCode.CONFLICT;
  }

  private Future<MeshClientState> adopt(
      MeshRecord mesh, SpecDifference difference, boolean update) {
    if (difference.keys().isEmpty()) {
      return Future.succeededFuture(client.open(mesh));
    }
    if (!update || !difference.isRollable()) {
      throw client.failures().of(difference.conflict());
    }
    return client
        .roll(mesh, difference.roll())
        .recover(SpawnClient::yieldToOtherUpdate)
        .map(client.open(mesh));
  }

  /**
   * Treats a conflict with another update as success, so that application instances that start
   * together do not keep superseding each other's updates.
   */
  private static Future<MeshState> yieldToOtherUpdate(Throwable failure) {
    if (!isConflict(failure)) {
      return Future.failedFuture(failure);
    }
    LOG.warn("another update takes precedence: {}", failure.getMessage());
    return Future.succeededFuture();
  }
}
