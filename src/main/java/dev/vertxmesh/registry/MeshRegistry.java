package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.util.Set;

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
}
