package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import java.util.Optional;

/** A cluster singleton: one actor on a proc of its own. */
record Singleton(MeshClient client, ActorSpec actor, ProcSpec proc) {

  private static final Restart ALWAYS = Restart.always().forever();

  Singleton {
    if (proc.extent.ranks() != 1) {
      throw new IllegalArgumentException(
          "singleton '%s' runs on one proc, but '%s' has the shape %s"
              .formatted(actor.name, proc.name, proc.extent));
    }
    proc.hosts = 1;
    proc.actorType = Optional.of(actor.type);
    proc.restart(ALWAYS).fastFailover();
    actor.restart(ALWAYS);
    if (actor.persistent || proc.persistent) {
      proc.persistent();
      actor.persistent();
    }
  }

  Future<MeshClientState> spawnOrFind() {
    Future<Optional<MeshRecord>> listed = client.registry().meshes().get(proc.name);
    return listed.compose(
        before ->
            proc.spawnOrFind(client, Optional.empty()).compose(state -> spawnOn(state, before)));
  }

  private Future<MeshClientState> spawnOn(MeshClientState state, Optional<MeshRecord> before) {
    ProcMesh procs = new ProcMesh(state, state.whole(), false);
    boolean isNew = before.filter(state::hasSameEpoch).isEmpty();
    return client
        .call(() -> actor.spawnOrFind(client, Optional.of(procs)))
        .recover(
            failure ->
                (isNew ? stopIfUnused(procs) : Future.succeededFuture())
                    .transform(stopped -> Future.failedFuture(failure)));
  }

  /**
   * Stops the proc unless a mesh runs on it: another instance of the application may have started
   * the actor meanwhile.
   */
  private Future<?> stopIfUnused(ProcMesh procs) {
    return client
        .registry()
        .meshes()
        .list()
        .compose(
            all ->
                all.stream().anyMatch(mesh -> mesh.on().equals(proc.name) && mesh.isRunning())
                    ? Future.succeededFuture()
                    : procs.stop("its singleton did not start"));
  }
}
