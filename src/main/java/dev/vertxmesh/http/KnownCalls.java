package dev.vertxmesh.http;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the descriptions of the singletons and jobs that run, because each costs up to three
 * requests. One is reused only while its JVM reports, in the current request, that the instance
 * still runs and that nothing has happened to it. Thread-safe.
 */
final class KnownCalls {

  /** How many are read again with each request, for what only their controllers know. */
  private static final int REFRESHED = 10;

  private record Known(String mesh, Object basis, JsonObject description, long readAtNanos) {}

  private final Map<String, Known> byMesh = new ConcurrentHashMap<>();

  /** Describes these calls, and forgets all others. */
  Future<List<JsonObject>> describe(Map<String, CallView> calls, String filter) {
    byMesh.keySet().retainAll(calls.keySet());
    Map<String, Known> reusable = new HashMap<>(byMesh);
    byMesh.values().stream()
        .sorted(Comparator.comparingLong(Known::readAtNanos))
        .limit(REFRESHED)
        .forEach(oldest -> reusable.remove(oldest.mesh()));
    return Future.all(
            calls.entrySet().stream()
                .map(call -> describe(call.getValue(), reusable.get(call.getKey()), filter))
                .toList())
        .map(all -> all.<JsonObject>list());
  }

  private Future<JsonObject> describe(CallView call, Known known, String filter) {
    Optional<Object> basis = call.basis();
    if (known != null && basis.equals(Optional.of(known.basis()))) {
      return Future.succeededFuture(known.description());
    }
    String mesh = call.call().mesh();
    byMesh.remove(mesh);
    return call.describe(filter)
        .andThen(
            read -> {
              if (basis.isPresent() && CallView.isWell(read.result())) {
                byMesh.put(mesh, new Known(mesh, basis.get(), read.result(), System.nanoTime()));
              }
            });
  }
}
