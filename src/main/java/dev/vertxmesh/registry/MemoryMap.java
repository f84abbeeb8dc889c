package dev.vertxmesh.registry;

import dev.vertxmesh.platform.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/** A map of the registry in the memory of this node. */
final class MemoryMap<R> extends RecordMap<R> {

  private final Map<String, R> stored = new TreeMap<>();
  private final Consumer<String> onUsed;

  /** Creates a map that reports the key of each record that a call reads, writes or removes. */
  MemoryMap(Kind<R> kind, Vertx vertx, Consumer<String> onUsed) {
    super(kind, vertx);
    this.onUsed = onUsed;
  }

  @Override
  Future<List<R>> call(String operation, Verb verb, Collection<String> keys, List<R> records) {
    List<R> result = now(verb, keys, records);
    result.stream().map(kind.key()).forEach(onUsed);
    // As with the other backends, the answer does not interrupt the caller's turn.
    Context caller = context();
    return Contexts.future(caller, done -> caller.runOnContext(turn -> done.complete(result)));
  }

  private synchronized List<R> now(Verb verb, Collection<String> keys, List<R> records) {
    return switch (verb) {
      case GET -> find(keys);
      case LIST -> cached();
      case CLAIM ->
          records.stream().filter(record -> write(record, (old, own) -> old.isEmpty())).toList();
      case PUT -> records.stream().filter(record -> write(record, kind::mayPut)).toList();
      case REMOVE -> records.stream().filter(this::delete).toList();
    };
  }

  /** The records of these keys, ordered by key. */
  synchronized List<R> find(Collection<String> keys) {
    return keys.stream().sorted().map(stored::get).filter(Objects::nonNull).toList();
  }

  @Override
  public synchronized List<R> cached() {
    return List.copyOf(stored.values());
  }

  private boolean write(R record, BiPredicate<Optional<R>, R> allowed) {
    String key = kind.key().apply(record);
    if (!allowed.test(Optional.ofNullable(stored.get(key)), record)) {
      return false;
    }
    stored.put(key, record);
    reportWritten(record);
    return true;
  }

  private boolean delete(R record) {
    String key = kind.key().apply(record);
    if (!stored.containsKey(key) || !kind.sameOwner().test(stored.get(key), record)) {
      return false;
    }
    reportRemoved(stored.remove(key));
    return true;
  }
}
