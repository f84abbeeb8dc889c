package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.MeshKind;
import java.util.Optional;

/**
 * The {@linkplain ControllerVerticle controller verticle} of a host mesh. It monitors running
 * hosts, and shuts them down only if they are {@linkplain HostSpec#owned owned}.
 */
public final class HostMeshController extends ControllerVerticle<HostMesh> {

  /** Controls the mesh that {@code config()} describes with the fields of {@code spawn-mesh}. */
  public HostMeshController() {
    super(MeshKind.HOSTS, Optional.empty(), Optional.empty());
  }

  /** Controls a mesh of the hosts that {@code spec} selects. */
  public HostMeshController(HostSpec spec) {
    super(MeshKind.HOSTS, Optional.of(spec), Optional.empty());
  }

  @Override
  HostMesh handle(MeshClientState state) {
    return new HostMesh(state, state.whole(), true);
  }
}
