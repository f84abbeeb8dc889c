package dev.vertxmesh.bench;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Function;

/** The keys that {@link ShardingJob} asks in turn. */
final class ShardKeys {

  static final int SHARDS = 128;
  static final int COUNT = 1024;

  private static final List<String> KEYS =
      new Random(1).longs(COUNT).mapToObj(Long::toHexString).toList();

  private int position;

  String next() {
    position = (position + 1) % COUNT;
    return KEYS.get(position);
  }

  /** Answers {@link Application#LOCAL_KEYS}. */
  static Future<JsonObject> countLocal(Function<String, Future<Long>> askForPid) {
    long own = ProcessHandle.current().pid();
    return Future.all(KEYS.stream().map(askForPid).toList())
        .map(pids -> JsonObject.of("count", Collections.frequency(pids.<Long>list(), own)));
  }
}
