package dev.vertxmesh.host.attach;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.platform.ClusterLocks;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clustered locks that a host holds or awaits for one proc. They are the locks of
 * vertx-hazelcast, so they also exclude plain members. Waiting occupies no thread. Confined to one
 * context.
 */
final class ProcLocks {

  private static final Logger LOG = LoggerFactory.getLogger(ProcLocks.class);

  /**
   * Hazelcast's locks are re-entrant per thread id, so each request has an id of its own. They are
   * negative, which the id of a real thread never is.
   */
  private static final AtomicLong OWNERS = new AtomicLong(Long.MIN_VALUE);

  private final ClusterLocks locks;
  private final Map<Long, Claim> claims = new HashMap<>();

  private record Claim(String name, long owner, Future<Boolean> granted) {}

  ProcLocks(ClusterLocks locks) {
    this.locks = locks;
  }

  /** Acquires a lock, which is then released by {@code id}. */
  Future<Void> acquire(long id, String name, long timeoutMillis) {
    long owner = OWNERS.incrementAndGet();
    Future<Boolean> granted = locks.lock(name, owner, timeoutMillis);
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
   * Releases a lock. A lock that is still awaited is released as soon as it is granted. A failed
   * request is unlocked too, because it may have been granted; that cannot affect another owner.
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

  /**
   * Logs the locks that the proc has lost in a split-brain merge. Hazelcast drops the locks of the
   * merging side, and a lock cannot notify its holder.
   */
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
    return locks
        .unlock(claim.name(), claim.owner())
        .onFailure(
            cause ->
                LOG.warn(
                    "cannot release the clustered lock '{}': {}", claim.name(), cause.toString()))
        .mapEmpty();
  }
}
