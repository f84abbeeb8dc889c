package dev.vertxmesh.registry;

import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import java.util.Optional;

/** Holds what a failover needs, by mesh name. */
public interface ControllerStore {

  /** Stores the record; false if the mesh was deleted, or has a later controller. */
  Future<Boolean> put(ControllerRecord record);

  Future<Optional<ControllerRecord>> get(String mesh);

  /** Deletes the mesh for good, unless it has a later controller; returns whether it did. */
  Future<Boolean> remove(ControllerRecord record);

  /** The store of a node that is not a host, and so has no state directory. */
  record InMemory(Records<ControllerRecord> records) implements ControllerStore {

    @Override
    public Future<Boolean> put(ControllerRecord record) {
      return record.isPersistent()
          ? Future.failedFuture(
              ErrorCode.BAD_REQUEST.because(
                  "mesh '" + record.mesh() + "' is persistent, and must be spawned through a host"))
          : records.put(record);
    }

    @Override
    public Future<Optional<ControllerRecord>> get(String mesh) {
      return records.get(mesh);
    }

    @Override
    public Future<Boolean> remove(ControllerRecord record) {
      return records.remove(record);
    }
  }
}
