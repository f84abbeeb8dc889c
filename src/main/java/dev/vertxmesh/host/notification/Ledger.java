package dev.vertxmesh.host.notification;

import dev.vertxmesh.protocol.Json;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Records which changes the cluster has already posted to the webhook, as JSON in a clustered map.
 *
 * @param quorum whether a majority confirms this host; each side of a partition has its own map
 */
record Ledger(Vertx vertx, Supplier<Future<Boolean>> quorum) {
  /** The name of the map. Its number is the format version of the records. */
  private static final String MAP = "mesh.reported.1";

  /**
   * Reads a record, passes it to {@code compare}, and stores the result unless another host has
   * changed the record meanwhile.
   *
   * @return the changes that this host has to send; empty if the record could not be replaced
   */
  <T> Future<Optional<List<Change>>> advance(
      String key, Class<T> type, Function<Optional<T>, Future<Step<T>>> compare) {
    return map()
        .compose(
            map ->
                map.get(key)
                    .map(Optional::ofNullable)
                    .compose(
                        before ->
                            compare
                                .apply(before.map(json -> Json.readLenient(type, json)))
                                .compose(step -> store(map, key, before, step))));
  }

  Future<?> remove(String key) {
    return map().compose(map -> map.remove(key));
  }

  private Future<Optional<List<Change>>> store(
      AsyncMap<String, String> map, String key, Optional<String> before, Step<?> step) {
    String after = Json.toBuffer(step.reported()).toString();
    Optional<List<Change>> changes = Optional.of(step.changes());
    if (before.equals(Optional.of(after))) {
      return Future.succeededFuture(changes);
    }
    return (step.changes().isEmpty() ? Future.succeededFuture(true) : quorum.get())
        .compose(
            confirmed -> {
              if (!confirmed) {
                return Future.succeededFuture(false);
              }
              return before.isPresent()
                  ? map.replaceIfPresent(key, before.get(), after)
                  : map.putIfAbsent(key, after).map(Objects::isNull);
            })
        .map(won -> won ? changes : Optional.empty());
  }

  private Future<AsyncMap<String, String>> map() {
    return vertx.sharedData().getAsyncMap(MAP);
  }
}
