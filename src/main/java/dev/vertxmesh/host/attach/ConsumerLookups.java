package dev.vertxmesh.host.attach;

import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Keeps a proc's messages in order while the consumers of their address change. Vert.x queues
 * messages behind the lookup of their address, and starts another lookup with another queue when
 * the address is invalidated. So the lookups of an address must complete in the order in which they
 * began. Safe from any thread.
 */
final class ConsumerLookups {

  private final Context context;
  private final RegistrationListener cache;

  /** The addresses that were looked up since they were last invalidated. */
  private final Set<String> cached = new HashSet<>();

  /** For each address, the latest lookup whose messages have not been sent yet. */
  private final Map<String, Future<Void>> unfinished = new ConcurrentHashMap<>();

  ConsumerLookups(Context context, RegistrationListener cache) {
    this.context = context;
    this.cache = cache;
  }

  /** Runs {@code query} at once, and completes {@code result} after all earlier lookups. */
  void lookUp(
      String address,
      Supplier<Future<List<RegistrationInfo>>> query,
      Completable<List<RegistrationInfo>> result) {
    Promise<Void> sent = Promise.promise();
    Future<Void> earlier = begin(address, sent.future());
    Future<List<RegistrationInfo>> found = query.get();
    earlier
        .transform(turn -> found)
        .onComplete(
            (consumers, failure) -> {
              try {
                if (failure != null) {
                  invalidate(address);
                }
                result.complete(consumers, failure);
              } finally {
                unfinished.remove(address, sent.future());
                context.runOnContext(next -> sent.complete());
              }
            });
  }

  private synchronized Future<Void> begin(String address, Future<Void> sent) {
    cached.add(address);
    Future<Void> earlier = unfinished.put(address, sent);
    return earlier == null ? Future.succeededFuture() : earlier;
  }

  /**
   * Makes Vert.x look the address up again for the next message. Does nothing if no lookup has
   * begun since the last invalidation: the waiting messages have no place in the order yet, and
   * will get the current consumers anyway.
   */
  synchronized void invalidate(String address) {
    if (cached.remove(address)) {
      NodeLookups.forget(address, cache);
    }
  }
}
