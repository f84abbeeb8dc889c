package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Lineage;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Records of a proc mesh whose controller ran on a node that no longer exists. */
final class Samples {

  static final long EPOCH = 7;

  private Samples() {}

  /** Files that the test reads and writes on its own thread. */
  static MeshFiles files(Path directory) {
    return new MeshFiles(new LocalDisk(null, directory), directory);
  }

  static MeshRecord listing(String name) {
    return listing(name, "lost-node");
  }

  /** A record whose controller follows the quorum of a cluster. */
  static MeshRecord clustered(String name) {
    return listing(name, EPOCH, "lost-node", Optional.of("cluster"));
  }

  static MeshRecord listing(String name, String node) {
    return listing(name, EPOCH, node, Optional.empty());
  }

  private static MeshRecord listing(
      String name, long epoch, String node, Optional<String> cluster) {
    return new MeshRecord(
        name,
        MeshKind.PROCS,
        epoch,
        node,
        "",
        Extent.of("hosts", 1),
        "",
        List.of("host-1"),
        1,
        "",
        "running",
        Instant.EPOCH,
        Optional.of(0L),
        Optional.empty(),
        cluster,
        Optional.empty());
  }

  static ControllerRecord controller(
      String name, boolean persistent, long generation, String... jars) {
    JsonObject spec = JsonObject.of("mesh", name, "kind", "procs", "persistent", persistent);
    JsonObject state = JsonObject.of("note", "größer", "history", new JsonArray(List.of(jars)));
    return new ControllerRecord(
        name, EPOCH, 0, Json.read(SpawnMesh.class, spec), state, generation);
  }

  static StoredMesh pool(long generation, String... jars) {
    return StoredMesh.of(listing("pool"), controller("pool", true, generation, jars));
  }

  /** A revision of the mesh "pool" of a cluster, after the command that has spawned it. */
  static StoredMesh revision(
      String node, boolean persistent, long epoch, long takeovers, long generation) {
    Lineage spawned = Lineage.upTo(0).propose(new Lineage.Command("first", 1)).confirm();
    return StoredMesh.of(
        listing("pool", epoch, node, Optional.of("cluster")).withTakeovers(takeovers),
        new ControllerRecord(
            "pool",
            epoch,
            takeovers,
            controller("pool", persistent, 0).order(),
            ControllerRecord.listing(spawned),
            generation));
  }

  /** The record of "pool" in the given term, before its spawn has completed. */
  static ControllerRecord spawning(long takeovers) {
    ControllerRecord record = controller("pool", true, 1);
    record.state().mergeIn(ControllerRecord.listing(Lineage.upTo(0)));
    return record.withTakeovers(takeovers);
  }

  /** A singleton named "pool", whose controller runs on the node "a". */
  static StoredMesh offered(long epoch) {
    StoredMesh mesh = revision("a", false, epoch, 0, 1);
    JsonObject listing =
        Json.toJson(mesh.listing().orElseThrow()).put("type", OfferKind.SINGLETON.type());
    return StoredMesh.of(Json.read(MeshRecord.class, listing), mesh.controller().orElseThrow());
  }
}
