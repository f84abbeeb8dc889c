package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;

/** The registry and the membership of the cluster, as controllers and services use them. */
public interface MeshRegistry {

  Members membership();

  /** All nodes of the cluster, including the procs that are attached to its members. */
  Future<Set<String>> nodes();

  Records<HostRecord> hosts();

  Records<ProcRecord> procs();

  Records<MeshRecord> meshes();

  Leases leases();

  /** An epoch above all earlier ones. */
  Future<Long> nextEpoch();

  /** The store of the controller state that a failover needs. */
  ControllerStore controllers();

  /** Sends a request to the controller of {@code mesh}, and repeats it after a failover. */
  <T> Future<T> askController(String mesh, Duration timeout, Supplier<Future<T>> ask);
}
