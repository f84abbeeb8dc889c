package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.MeshState.Place;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/** Maps the ranks of a mesh to the hosts or procs that run them. */
public interface MemberShape {

  /** Returns the members to store for a failover, in addition to the state of the reconciler. */
  SavedMesh.Members save();

  /**
   * Checks that the mesh can have the {@code next} shape, and returns the home host of each block
   * of ranks (see {@link Shape}). The list is empty unless the ranks are procs.
   */
  Future<List<String>> homesFor(Shape present, Shape next);

  /** The host or the proc at which a rank is reached. */
  String agentOf(int rank, Slot slot);

  /** The members that the registry lists for a shape, each for the same number of ranks. */
  List<String> listing(Shape shape);

  /** Which agent has which ranks. */
  List<Place> places();

  /** Why no command can scale the mesh; empty if one can. */
  default Optional<String> whyNotScalable() {
    return Optional.empty();
  }

  /** Why no command can give the mesh a new version; empty if one can. */
  default Optional<String> whyNotUpdatable() {
    return Optional.empty();
  }
}
