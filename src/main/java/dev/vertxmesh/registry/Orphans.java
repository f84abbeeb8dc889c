package dev.vertxmesh.registry;

import dev.vertxmesh.protocol.InternalNames;
import java.util.Optional;

/** Recognizes and marks the records of meshes whose ranks have outlived their owner's node. */
public final class Orphans {

  private static final String STATUS = "orphaned";

  private Orphans() {}

  /** Whether the mesh has an owner, and ranks that do not stop together with the owner's JVM. */
  public static boolean canOutliveOwner(MeshRecord mesh) {
    return mesh.takeovers().isEmpty()
        && !mesh.hasEnded()
        && switch (mesh.kind()) {
          case HOSTS -> false;
          case PROCS ->
              mesh.members().stream().anyMatch(proc -> InternalNames.isProcOf(proc, mesh.epoch()));
          case ACTORS -> !mesh.on().isEmpty();
        };
  }

  /** Whether the mesh is an orphan. A cluster without hosts marks it only for a new spawn. */
  public static boolean isOrphan(MeshRecord mesh, Members members) {
    return isMarked(mesh) || (canOutliveOwner(mesh) && !members.isPresent(mesh.node()));
  }

  public static boolean isMarked(MeshRecord mesh) {
    return mesh.status().equals(STATUS);
  }

  /** The record with the status of an orphan. A controller that returns overwrites it. */
  public static MeshRecord marked(MeshRecord mesh) {
    return new MeshRecord(
        mesh.name(),
        mesh.kind(),
        mesh.epoch(),
        mesh.node(),
        mesh.owner(),
        mesh.extent(),
        mesh.on(),
        mesh.members(),
        mesh.perMember(),
        mesh.type(),
        STATUS,
        mesh.startedAt(),
        mesh.takeovers(),
        mesh.keyMapping(),
        Optional.empty(),
        Optional.empty());
  }
}
