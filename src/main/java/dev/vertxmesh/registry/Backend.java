package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;

/**
 * Where a node keeps the registry: in its Hazelcast member, with the host that it is attached to,
 * or in memory. Thread-safe. No method blocks.
 */
interface Backend {

  /**
   * Every call is answered or fails within this time, unless its caller's context is blocked. An
   * unresponsive member is removed sooner, so the calls that it blocked still complete.
   */
  Duration CALL_DEADLINE = Duration.ofSeconds(30);

  /** The name of the map that holds the last epoch. */
  String EPOCHS = "mesh.epochs";

  Membership.Source members();

  /** Creates the map of one kind of record. */
  <R> RecordMap<R> map(RecordMap.Kind<R> kind);

  Leases leases();

  /** Allocates the greater of {@code least} and the last epoch plus one. */
  Future<Long> nextEpoch(long least);

  /** The procs that are attached to members, as far as this node can list them. */
  default Future<List<String>> attachedNodes() {
    return Future.succeededFuture(List.of());
  }

  /** Whether other JVMs share the records. */
  default boolean isShared() {
    return true;
  }

  /** Runs {@code first} on the thread that shuts it down, and keeps working until that returns. */
  default void postponeShutdown(Runnable first) {}

  /** Whether it still works. Once it has shut down, it never restarts. */
  default boolean isRunning() {
    return true;
  }
}
