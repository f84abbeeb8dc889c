package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.protocol.Term;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;

/**
 * The latest term of each mesh that is not persistent. A host forgets such a mesh when it restarts,
 * but keeps its vote. With the term it still refuses earlier controllers, and the next one outranks
 * every copy of the forgotten records.
 */
interface Terms {

  /** For a voter without a disk, whose vote does not outlive its memory. */
  Terms NONE = new Terms() {};

  /** The highest term that was written or claimed for a name in one cluster. */
  record Entry(String cluster, String mesh, Term term) {

    public Entry {
      Checks.require("cluster", cluster);
      Checks.require("mesh", mesh);
      Checks.require("term", term);
    }
  }

  /** Returns what an earlier run has saved. Blocks. */
  default List<Entry> read() {
    return List.of();
  }

  default List<Entry> all() {
    return List.of();
  }

  /** Adopts the term of another replica, unless it is lower. */
  default void learn(Entry entry) {}

  /** Adopts the term of {@code mesh}, unless it is lower. */
  default void note(StoredMesh mesh) {}

  /** The latest term of the name of {@code mesh} in its cluster. */
  default Optional<Term> of(StoredMesh mesh) {
    return Optional.empty();
  }

  /** Completes once the disk has the terms. Fails if it is broken, or too slow for a failover. */
  default Future<Void> save() {
    return Future.succeededFuture();
  }
}
