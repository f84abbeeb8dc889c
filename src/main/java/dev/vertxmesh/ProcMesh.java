package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.Region;
import io.vertx.core.Future;
import java.util.Optional;

/** A mesh of procs: JVMs that run actors. */
public final class ProcMesh extends MeshHandle<ProcMesh> {

  ProcMesh(MeshClientState mesh, Region region, boolean owned) {
    super(mesh, region, owned);
  }

  static Future<ProcMesh> spawn(MeshClient client, ProcSpec spec, Optional<MeshHandle<?>> hosts) {
    return spec.spawn(client, hosts).map(mesh -> new ProcMesh(mesh, mesh.whole(), !spec.resident));
  }

  @Override
  ProcMesh view(Region other) {
    return new ProcMesh(mesh(), other, owned());
  }

  /**
   * Deploys actors on each proc of this view. Their extent is that of this view, followed by {@link
   * ActorSpec#perProc}.
   *
   * <pre>{@code
   * procs.spawn(ActorSpec.of("scores", ScoreVerticle.class).onFailure(event -> alert(event)));
   * }</pre>
   *
   * @return completed once every actor runs; failed, with every actor undeployed again, if one does
   *     not start, the name is taken, or a label is in both extents. {@link MeshException#events()}
   *     has all causes
   */
  public Future<ActorMesh> spawn(ActorSpec spec) {
    return client()
        .call(
            () ->
                spec.spawn(client(), Optional.of(this))
                    .map(mesh -> new ActorMesh(mesh, mesh.whole(), !spec.resident)));
  }

  /**
   * As {@link #spawn}, for applications with several instances: the first caller spawns a {@link
   * MeshSpec#resident resident} mesh, and the others find it.
   *
   * @return failed if the mesh already exists with a different specification
   */
  public Future<ActorMesh> spawnOrFind(ActorSpec spec) {
    return client()
        .call(
            () ->
                spec.spawnOrFind(client(), Optional.of(this))
                    .map(mesh -> new ActorMesh(mesh, mesh.whole(), false)));
  }
}
