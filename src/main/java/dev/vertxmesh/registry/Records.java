package dev.vertxmesh.registry;

import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Records of one type that all nodes of the cluster share, by name. */
public interface Records<R> {

  /** Writes the record if its name is free, and returns whether it was. */
  Future<Boolean> claim(R record);

  /** Writes the record unless a newer one is stored, and returns whether it was written. */
  Future<Boolean> put(R record);

  Future<Optional<R>> get(String key);

  /** The records that exist under {@code keys}, ordered by key. */
  Future<List<R>> get(Set<String> keys);

  /** All records, ordered by key. */
  Future<List<R>> list();

  /** The records that this node knows without asking the cluster; none before its first read. */
  List<R> cached();

  /** Like {@link #list}, but returns the cached records, if there are any, when the read fails. */
  default Future<List<R>> listOrCached() {
    return list()
        .recover(
            failure ->
                cached().isEmpty()
                    ? Future.failedFuture(failure)
                    : Future.succeededFuture(cached()));
  }

  /** Removes the record unless another owner has replaced it, and returns whether it did. */
  Future<Boolean> remove(R record);

  /**
   * Reports each write and removal by any node, on the caller's context. An entry that is lost with
   * its members does not count as removed.
   */
  Registration watch(Consumer<R> onWritten, Consumer<R> onRemoved);

  /** Watches the writes that pass a thread-safe {@code filter}. Thousands of callers may do so. */
  default Registration watchWrites(Predicate<R> filter, Consumer<R> onWritten) {
    return watch(
        written -> Optional.of(written).filter(filter).ifPresent(onWritten), removed -> {});
  }
}
