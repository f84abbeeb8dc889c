package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.protocol.Addresses;
import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * From which replicas a store reads, and how much.
 *
 * @param addressOf the address of the store on a node
 * @param selective whether a claim reads only its own mesh, and a stable cluster is read ever less
 *     often. A host must read all meshes, because it regards its damaged files as restored after
 *     any read
 * @param bulkResend after how long a read of all meshes is repeated
 */
record ReadPolicy(UnaryOperator<String> addressOf, boolean selective, Duration bulkResend) {

  static final ReadPolicy OF_HOSTS = new ReadPolicy(Addresses::store, false, Round.RESEND_AFTER);

  /**
   * A busy JVM needs seconds for hundreds of meshes, and each repeated read adds to its backlog.
   */
  static final ReadPolicy OF_APPLICATIONS =
      new ReadPolicy(Addresses::applicationStore, true, Duration.ofSeconds(6));
}
