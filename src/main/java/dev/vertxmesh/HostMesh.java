package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.Region;
import io.vertx.core.Future;
import java.util.Optional;

/**
 * A mesh of hosts, which start procs. Stopping it leaves the hosts running, unless they are
 * {@linkplain HostSpec#owned owned}; use {@link Mesh#drain} to empty one.
 */
public final class HostMesh extends MeshHandle<HostMesh> {

  HostMesh(MeshClientState mesh, Region region, boolean owned) {
    super(mesh, region, owned);
  }

  @Override
  HostMesh view(Region other) {
    return new HostMesh(mesh(), other, owned());
  }

  /**
   * Starts procs on each host of this view. Their extent is that of this view, followed by {@link
   * ProcSpec#perHost}. This takes one to two seconds, or more for many procs.
   *
   * <pre>{@code
   * hosts.spawn(ProcSpec.named("workers").perHost(Extent.of("procs", 2)));
   * }</pre>
   *
   * @return completed once every proc accepts actors; failed, with every proc stopped again, if one
   *     does not start, the name is taken, or a label is in both extents. {@link
   *     MeshException#events()} has all causes
   */
  public Future<ProcMesh> spawn(ProcSpec spec) {
    return client().call(() -> ProcMesh.spawn(client(), spec, Optional.of(this)));
  }
}
