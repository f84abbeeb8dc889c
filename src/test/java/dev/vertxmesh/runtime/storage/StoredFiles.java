package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.Phase;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.Optional;
import java.util.Set;

/** Reads the files of meshes for the simulation. */
public final class StoredFiles {

  private StoredFiles() {}

  /** Whether the file {@code copy} has every command that {@code original} has, or a later end. */
  public static boolean covers(byte[] copy, byte[] original) {
    StoredMesh theirs = read(copy);
    StoredMesh ours = read(original);
    return (ours.isTombstone() || theirs.isTombstone() || ours.epoch() != theirs.epoch())
        ? !ours.revision().isAfter(theirs.revision())
        : !ours.isDisplacedBy(theirs);
  }

  /** The name of the mesh, if the file was written before its spawn had completed. */
  public static Optional<String> unfinishedSpawn(byte[] file) {
    return read(file)
        .listing()
        .filter(one -> Phase.STARTING.is(one.status()))
        .map(MeshRecord::name);
  }

  public static Set<String> jars(byte[] file) {
    return read(file).jars();
  }

  private static StoredMesh read(byte[] file) {
    JsonObject mesh = new JsonObject(Buffer.buffer(file)).getJsonObject("mesh");
    return Json.readLenient(StoredMesh.class, mesh.encode());
  }
}
