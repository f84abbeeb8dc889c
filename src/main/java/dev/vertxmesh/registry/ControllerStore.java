package dev.vertxmesh.registry;

import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/** Stores the state that another host needs to take over a controller, by mesh name. */
public interface ControllerStore {

  /** Where a majority of the hosts must hold a record before its write succeeds. */
  enum Durability {
    MEMORY,
    /** On disk. For a mesh that is not persistent, this is the same as {@link #MEMORY}. */
    DISK
  }

  /** The last record of a mesh, and the takeover count that the caller must use. */
  record Fenced(long takeovers, ControllerRecord record) {}

  /**
   * Stores the record. After a failure some hosts may have it, until a later write succeeds.
   *
   * @param listing the registry entry of the mesh, which is restored if the registry loses it
   * @return false if the mesh has a later controller; failed with {@link ErrorCode#NOT_FOUND} if it
   *     was deleted
   */
  Future<Boolean> put(MeshRecord listing, ControllerRecord record, Durability durability);

  /** The record as this node knows it. It may be outdated or missing, as after a restart. */
  Future<Optional<ControllerRecord>> get(String mesh);

  /** The record in this node's own replica, if it has one. Waits for no other node. */
  default Future<Optional<ControllerRecord>> replicated(String mesh) {
    return Future.succeededFuture(Optional.empty());
  }

  /**
   * The record as a majority knows it, for callers that act on whether a name exists. A mesh that
   * is found is also in {@link Registry#meshes()} afterwards. Waits briefly for quorum, and fails
   * without it.
   */
  Future<Optional<ControllerRecord>> find(String mesh);

  /** Makes a majority reject the earlier controllers of {@code lost}, and then reads its record. */
  Future<Fenced> fence(MeshRecord lost);

  /**
   * Deletes a mesh permanently. Call this only if a majority has stored that the mesh is
   * terminating, or if every record ever written of the mesh says so.
   *
   * @param remnants its instances that may still run
   */
  Future<Boolean> remove(ControllerRecord record, List<Remnant> remnants);

  /**
   * The instances that earlier meshes of that name may have left running. Up to date after {@link
   * #find}.
   */
  Future<List<Remnant>> remnants(String mesh);

  /** Whether an earlier mesh of that name was deleted. Up to date after {@link #find}. */
  default Future<Boolean> hasTombstone(String mesh) {
    return Future.succeededFuture(false);
  }

  /** The entries that are replicated with the records; empty on a node without a replica. */
  default Optional<FencedEntries> entries() {
    return Optional.empty();
  }

  /** The store of a node that is not a host, and so has no replica: the hosts copy its records. */
  record InMemory(Records<ControllerRecord> records) implements ControllerStore {

    @Override
    public Future<Boolean> put(MeshRecord listing, ControllerRecord record, Durability durability) {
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
    public Future<Optional<ControllerRecord>> find(String mesh) {
      return records.get(mesh);
    }

    @Override
    public Future<Fenced> fence(MeshRecord lost) {
      String missing = "mesh '" + lost.name() + "' has no stored state";
      return get(lost.name())
          .map(found -> found.filter(record -> record.epoch() == lost.epoch()))
          .map(found -> found.orElseThrow(() -> ErrorCode.NOT_FOUND.because(missing)))
          .map(record -> new Fenced(lost.term().takeovers() + 1, record));
    }

    @Override
    public Future<Boolean> remove(ControllerRecord record, List<Remnant> remnants) {
      return records.remove(record);
    }

    @Override
    public Future<List<Remnant>> remnants(String mesh) {
      return Future.succeededFuture(List.of());
    }
  }
}
