package dev.vertxmesh.registry;

import dev.vertxmesh.platform.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the records that only this node writes, and copies them to the cluster in the background.
 * It makes one call at a time, so a frozen member does not exhaust the worker pool. A read also
 * checks the copy, so the periodic reads of a record's owner restore what the cluster has lost.
 */
final class Mirror<R> {

  private static final Logger LOG = LoggerFactory.getLogger(Mirror.class);

  private static final long RETRY_MILLISECONDS = 1000;

  private final Context context;
  private final RecordMap<R> shared;
  private final MemoryMap<R> own;

  /** The keys that wait for their turn. Confined to the context, as is {@link #lastCopy}. */
  private final Set<String> queued = new HashSet<>();

  private Future<Void> lastCopy = Future.succeededFuture();

  Mirror(Vertx vertx, RecordMap<R> shared) {
    this.context = Contexts.eventBus(vertx);
    this.shared = shared;
    this.own =
        new MemoryMap<>(shared.kind, vertx, key -> context.runOnContext(turn -> enqueue(key)));
  }

  MemoryMap<R> own() {
    return own;
  }

  /** Completes once each earlier change has been copied, or has failed to be. */
  Future<Void> copied() {
    return Contexts.on(context, () -> lastCopy);
  }

  private void enqueue(String key) {
    if (queued.add(key)) {
      lastCopy =
          lastCopy
              .compose(earlier -> copy(key))
              .onFailure(failure -> retry(key, failure))
              .otherwiseEmpty();
    }
  }

  private Future<Void> copy(String key) {
    queued.remove(key);
    return shared
        .getUncached(Set.of(key))
        .compose(copies -> correct(copies, own.find(Set.of(key))))
        .mapEmpty();
  }

  private Future<Boolean> correct(List<R> copies, List<R> originals) {
    if (RecordMap.texts(copies).equals(RecordMap.texts(originals))) {
      return Future.succeededFuture(false);
    }
    return originals.isEmpty() ? shared.remove(copies.get(0)) : shared.put(originals.get(0));
  }

  private void retry(String key, Throwable failure) {
    LOG.debug("cannot copy {} to {} yet", key, shared.name(), failure);
    if (queued.add(key)) {
      context
          .owner()
          .timer(RETRY_MILLISECONDS)
          .onSuccess(
              due -> {
                queued.remove(key);
                enqueue(key);
              });
    }
  }
}
