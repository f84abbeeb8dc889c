package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The keys of one JVM of {@link PerKeyJob}, and its count of those that run in it. Thread-safe. */
final class ManyKeys {

  /** Sets the {@code count} of the keys. */
  static final String DEFINE = "keys-define";

  /** Has all of them started. */
  static final String START = "keys-start";

  /** Answers {@code running}, and the {@link System#nanoTime} of the {@code latest} start. */
  static final String LEDGER = "keys-ledger";

  /** Answers how often each key has started in this JVM. */
  static final String STARTS = "keys-starts";

  /** The system property with the count that a JVM has from its start. */
  static final String COUNT = "bench.keys";

  private final Map<String, Integer> starts = new HashMap<>();
  private volatile int count = Integer.getInteger(COUNT, 0);
  private int running;
  private long latest = Long.MIN_VALUE;

  Future<JsonObject> define(JsonObject args) {
    count = args.getInteger("count");
    return Future.succeededFuture(Application.NOTHING);
  }

  Stream<String> names() {
    return IntStream.range(0, count).mapToObj(index -> "device-" + index);
  }

  /** Builds a new map for each read, as a query does. */
  Future<Map<String, JsonObject>> read() {
    return Future.succeededFuture(
        names()
            .collect(Collectors.toMap(key -> key, key -> JsonObject.of("name", key, "port", 502))));
  }

  synchronized void onStart(String key) {
    starts.merge(key, 1, Integer::sum);
    running++;
    latest = System.nanoTime();
  }

  synchronized void onStop() {
    running--;
  }

  synchronized Future<JsonObject> starts() {
    return Future.succeededFuture(new JsonObject(new HashMap<String, Object>(starts)));
  }

  synchronized Future<JsonObject> ledger() {
    return Future.succeededFuture(JsonObject.of("running", running, "latest", latest));
  }
}
