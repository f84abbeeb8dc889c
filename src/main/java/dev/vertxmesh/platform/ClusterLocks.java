package dev.vertxmesh.platform;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.internal.locksupport.LockSupportService;
import com.hazelcast.internal.locksupport.operations.LockOperation;
import com.hazelcast.internal.locksupport.operations.UnlockOperation;
import com.hazelcast.internal.serialization.Data;
import com.hazelcast.internal.services.ObjectNamespace;
import com.hazelcast.map.impl.MapService;
import com.hazelcast.spi.impl.NodeEngine;
import com.hazelcast.spi.impl.operationservice.Operation;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.function.Function;

/** The locks of vertx-hazelcast, for owners that are not threads. Waiting occupies no thread. */
public final class ClusterLocks {

  private static final String MAP = "__vertx.map.lock";
  private static final long NO_LEASE = -1;

  private final ObjectNamespace locks = MapService.getObjectNamespace(MAP);
  private final NodeEngine engine;
  private final Context context;

  /** Creates an instance whose futures complete on {@code context}. */
  public ClusterLocks(HazelcastInstance member, Context context) {
    this.engine = HazelcastMembers.nodeOf(member).getNodeEngine();
    this.context = context;
  }

  /** Completes with whether the lock was granted in time. It is re-entrant for each owner. */
  public Future<Boolean> lock(String name, long owner, long timeoutMillis) {
    return invoke(name, key -> new LockOperation(locks, key, owner, NO_LEASE, timeoutMillis));
  }

  public Future<Boolean> unlock(String name, long owner) {
    return invoke(name, key -> new UnlockOperation(locks, key, owner));
  }

  private Future<Boolean> invoke(String name, Function<Data, Operation> operation) {
    Data key = engine.toData(name);
    int partition = engine.getPartitionService().getPartitionId(key);
    return HazelcastMembers.onContext(
        engine
            .getOperationService()
            .<Boolean>invokeOnPartition(
                LockSupportService.SERVICE_NAME, operation.apply(key), partition),
        context);
  }
}
