package dev.vertxmesh.storage;

import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.FencedEntry;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;

/** The copies of the fenced entries in an arbiter's record. */
record ArbitratedEntries(DurableEntries texts) {

  private static final int FORMAT = 1;

  /** Merges an entry into the record, and returns the result. A fenced entry changes nothing. */
  Future<FencedEntry> merge(FencedEntry entry) {
    return texts
        .update(
            entry.name(), stored -> encode(stored.map(text -> merged(text, entry)).orElse(entry)))
        .map(text -> decode(text).orElseThrow());
  }

  Optional<FencedEntry> known(String name) {
    return texts.known(name).flatMap(ArbitratedEntries::decode);
  }

  private static FencedEntry merged(String text, FencedEntry entry) {
    FencedEntry stored =
        decode(text)
            .orElseThrow(
                () -> new IllegalStateException("a later release has stored it: upgrade this JVM"));
    return stored.fence() > entry.fence() ? stored : stored.merge(entry);
  }

  /** Leaves out the nodes, which only voters need. */
  private static String encode(FencedEntry entry) {
    return new JsonObject(Json.toText(entry))
        .put("nodes", List.of())
        .put("format", FORMAT)
        .encode();
  }

  private static Optional<FencedEntry> decode(String text) {
    return Optional.of(new JsonObject(text))
        .filter(json -> json.getInteger("format", 0) == FORMAT)
        .map(json -> Json.readLenient(FencedEntry.class, json));
  }
}
