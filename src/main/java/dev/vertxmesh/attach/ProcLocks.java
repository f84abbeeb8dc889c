package dev.vertxmesh.attach;

import com.hazelcast.internal.locksupport.LockSupportService;
import com.hazelcast.internal.locksupport.operations.LockOperation;
import com.hazelcast.internal.locksupport.operations.UnlockOperation;
import com.hazelcast.internal.serialization.Data;
import com.hazelcast.internal.services.ObjectNamespace;
import com.hazelcast.map.impl.MapService;
import com.hazelcast.spi.impl.NodeEngine;
import com.hazelcast.spi.impl.operationservice.Operation;
import dev.vertxmesh.model.LogText;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clustered locks that a host holds or awaits for one proc. They are the locks of
 * vertx-hazelcast, so they also exclude plain members. Waiting occupies no thread. Confined to one
 * context.
 */
final class ProcLocks {

  private static final Logger LOG = LoggerFactory.getLogger(ProcLocks.class);
  private static final ObjectNamespace LOCKS = MapService.getObjectNamespace("__vertx.map.lock");
  private static final long NO_LEASE = -1;

  /**
   * Hazelcast's locks are re-entrant per thread id, so each request has an id of its own. They are
   * negative, which the id of a real thread never is.
   */
  private static final AtomicLong OWNERS = new AtomicLong(Long.MIN_VALUE);

  private final NodeEngine engine;
  private final ContextInternal context;
  private final Map<Long, Claim> claims = new HashMap<>();

  private record Claim(String name, long owner, Future<Boolean> granted) {}

  ProcLocks(NodeEngine engine, ContextInternal context) {
    this.engine = engine;
    this.context = context;
  }

  /** Acquires a lock, which is then released by {@code id}. */
  Future<Void> acquire(long id, String name, long timeoutMillis) {
    long owner = OWNERS.incrementAndGet();
    Future<Boolean> granted =
        invoke(name, key -> new LockOperation(LOCKS, key, owner, NO_LEASE, timeoutMillis));
    claims.put(id, new Claim(name, owner, granted));
    return granted
        .<Void>compose(
            held ->
                held
                    ? Future.succeededFuture()
                    : Future.failedFuture("Timed out waiting to get lock " + name))
        .onFailure(failure -> release(id));
  }

  /**
   * Releases a lock, or one that is still awaited as soon as it is granted. A request that failed
   * may have been granted nevertheless, so it is unlocked too; that cannot affect another owner.
   */
  Future<Void> release(long id) {
    Claim claim = claims.remove(id);
    return claim == null
        ? Future.succeededFuture()
        : claim
            .granted()
            .otherwise(true)
            .compose(held -> held ? unlock(claim) : Future.succeededFuture());
  }

  /** Hazelcast drops the locks of the side that is merged, and a lock cannot tell its holder. */
  void onMerged(String proc) {
    List<String> held =
        claims.values().stream()
            .filter(claim -> claim.granted().succeeded() && claim.granted().result())
            .map(claim -> LogText.escape(claim.name()))
            .sorted()
            .toList();
    if (!held.isEmpty()) {
      LOG.warn(
          "proc {} has lost the clustered locks {} in a merge of the cluster, and is not notified: others can acquire them now. Restart its actors if they rely on them",
          proc,
          held);
    }
  }

  void releaseAll() {
    List.copyOf(claims.keySet()).forEach(this::release);
  }

  private Future<Void> unlock(Claim claim) {
    return invoke(claim.name(), key -> new UnlockOperation(LOCKS, key, claim.owner()))
        .onFailure(
            cause ->
                LOG.warn(
                    "cannot release the clustered lock '{}': {}", claim.name(), cause.toString()))
        .mapEmpty();
  }

  private Future<Boolean> invoke(String name, Function<Data, Operation> operation) {
    Data key = engine.toData(name);
    int partition = engine.getPartitionService().getPartitionId(key);
    return SharedDataServer.onContext(
        engine
            .getOperationService()
            .<Boolean>invokeOnPartition(
                LockSupportService.SERVICE_NAME, operation.apply(key), partition),
        context);
  }
}
