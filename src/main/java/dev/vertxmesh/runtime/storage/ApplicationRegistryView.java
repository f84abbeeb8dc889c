package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Predicate;

/**
 * The view of an application, which only lists its meshes. It keeps the controllers' records out of
 * the registry.
 */
final class ApplicationRegistryView extends RegistryView {

  ApplicationRegistryView(MeshStore.Ports ports, Replica replica, Replication replication) {
    super(ports, replica, replication);
  }

  @Override
  boolean isOwnKind(MeshRecord listing) {
    return listing.offerKind().isPresent();
  }

  @Override
  Future<Boolean> publish(ControllerRecord record) {
    return Future.succeededFuture(true);
  }

  @Override
  Future<Boolean> retract(ControllerRecord record) {
    return Future.succeededFuture(true);
  }

  @Override
  Future<?> repair(Predicate<StoredMesh> restorable) {
    return listings.list().compose(all -> repair(restorable, mesh -> false, all));
  }

  @Override
  List<Registration> watch() {
    return List.of(listings.watch(this::onListing, removed -> {}));
  }

  /** The registry may have lost the listing that a failover now needs. */
  @Override
  void onClusterChanged(Sweeps repairs) {
    repairs.runNow();
  }

  @Override
  Future<?> onController(ControllerRecord record) {
    return Future.succeededFuture();
  }

  /**
   * Spares a successor, which has the same address, and would stay stopped if the request reached
   * it. The replaced controller gives up once it finds the successor's entry or record.
   */
  @Override
  void stopAgain(MeshRecord listing) {
    if (live(listing.name()).isPresent()) {
      restore(listing.name());
    } else {
      super.stopAgain(listing);
    }
  }
}
