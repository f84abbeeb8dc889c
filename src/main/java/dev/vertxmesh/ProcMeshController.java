package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClientState;
import dev.vertxmesh.model.MeshKind;
import java.util.Optional;

/** The {@linkplain ControllerVerticle controller verticle} of a proc mesh. */
public final class ProcMeshController extends ControllerVerticle<ProcMesh> {

  /** Controls the mesh that {@code config()} describes with the fields of {@code spawn-mesh}. */
  public ProcMeshController() {
    super(MeshKind.PROCS, Optional.empty(), Optional.empty());
  }

  /** Controls procs on each of {@code hosts}, placed as by {@link HostMesh#spawn}. */
  public ProcMeshController(HostMesh hosts, ProcSpec spec) {
    super(MeshKind.PROCS, Optional.of(spec), Optional.of(hosts));
  }

  /**
   * Controls procs on any running hosts, placed as by {@link Mesh#spawn}.
   *
   * @param hosts the number of hosts; 0 for all
   */
  public ProcMeshController(int hosts, ProcSpec spec) {
    super(MeshKind.PROCS, Optional.of(spec), Optional.empty());
    spec.hosts = hosts;
  }

  @Override
  ProcMesh handle(MeshClientState state) {
    return new ProcMesh(state, state.whole(), true);
  }
}
