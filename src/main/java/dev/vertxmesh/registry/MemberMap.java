package dev.vertxmesh.registry;

import com.hazelcast.core.EntryAdapter;
import com.hazelcast.core.EntryEvent;
import com.hazelcast.core.EntryEventType;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastJsonValue;
import com.hazelcast.map.IMap;
import com.hazelcast.nio.serialization.HazelcastSerializationException;
import com.hazelcast.query.Predicates;
import dev.vertxmesh.model.LogText;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A map of the registry in Hazelcast, whose values are JSON. */
final class MemberMap<R> extends RecordMap<R> {

  private static final Logger LOG = LoggerFactory.getLogger(RecordMap.class);

  /** A responsive cluster answers a read within this time. */
  private static final long READ_TIMEOUT_MILLISECONDS = 1000;

  private final HazelcastInstance instance;
  private final MemberCalls calls;
  private final KnownRecords<R> known;
  private final Mirror<R> mirror;
  private Optional<Future<?>> listening = Optional.empty();

  /**
   * Whether the change listener is registered, so that records read from now on stay up to date.
   */
  private volatile boolean listenerRegistered;

  /** The latest read that timed out. */
  private volatile Future<?> slowRead = Future.succeededFuture();

  MemberMap(Kind<R> kind, HazelcastInstance instance, MemberCalls calls) {
    super(kind, calls.vertx());
    this.instance = instance;
    this.calls = calls;
    this.known = new KnownRecords<>(kind.key());
    this.mirror = new Mirror<>(calls.vertx(), this);
  }

  /** Blocks when it creates the map. */
  private IMap<String, Object> map() {
    return instance.getMap(kind.map());
  }

  @Override
  RecordMap<R> own() {
    return mirror.own();
  }

  @Override
  Future<Void> copied() {
    return mirror.copied();
  }

  @Override
  Future<List<R>> call(String operation, Verb verb, Collection<String> keys, List<R> records) {
    return switch (verb) {
      case GET -> {
        List<R> own = mirror.own().find(keys);
        yield !own.isEmpty() && own.size() == keys.size()
            ? Future.succeededFuture(own)
            : read(operation, verb, keys).map(found -> merged(found, own));
      }
      case LIST -> read(operation, verb, keys).map(found -> merged(found, own().cached()));
      case CLAIM ->
          calls.blocking(
              operation, () -> now(verb, keys, records), claimed -> claimed.forEach(this::remove));
      case PUT, REMOVE -> calls.blocking(operation, () -> now(verb, keys, records));
    };
  }

  /** Prefers this node's own records to their copies, which may lag. */
  private List<R> merged(List<R> found, List<R> own) {
    Map<String, R> byKey = new TreeMap<>();
    Stream.concat(found.stream(), own.stream())
        .forEach(record -> byKey.put(kind.key().apply(record), record));
    return List.copyOf(byKey.values());
  }

  @Override
  public Future<List<R>> getUncached(Set<String> keys) {
    return calls.blocking(
        "get " + keys + " from " + kind.map(), () -> now(Verb.GET, keys, List.of()));
  }

  /**
   * Reads from the map. An unresponsive member blocks reads until it is removed, after about 20 s;
   * meanwhile they are answered from this node's cache.
   */
  private Future<List<R>> read(String operation, Verb verb, Collection<String> keys) {
    Optional<List<R>> answer = slowRead.isComplete() ? Optional.empty() : known(verb, keys);
    if (answer.isPresent()) {
      return Future.succeededFuture(answer.get());
    }
    listen();
    Future<List<R>> read = calls.blocking(operation, () -> now(verb, keys, List.of()));
    return read.timeout(READ_TIMEOUT_MILLISECONDS, TimeUnit.MILLISECONDS)
        .recover(
            cause -> {
              if (!(cause instanceof TimeoutException)) {
                return Future.failedFuture(cause);
              }
              slowRead = read;
              return known(verb, keys).map(Future::succeededFuture).orElse(read);
            });
  }

  @Override
  public List<R> cached() {
    return known.all().orElse(List.of());
  }

  private Optional<List<R>> known(Verb verb, Collection<String> keys) {
    return (verb == Verb.LIST ? known.all() : known.get(keys)).map(this::sorted);
  }

  @Override
  public synchronized Future<?> listen() {
    if (listening.filter(begun -> !begun.failed()).isEmpty()) {
      EntryAdapter<String, Object> changes =
          new EntryAdapter<>() {
            @Override
            public void onEntryEvent(EntryEvent<String, Object> event) {
              onChange(event);
            }
          };
      listening =
          Optional.of(
              calls
                  .blocking("listen to " + kind.map(), () -> map().addEntryListener(changes, true))
                  .onSuccess(registered -> listenerRegistered = true)
                  .compose(registered -> list()));
    }
    return listening.orElseThrow();
  }

  private void onChange(EntryEvent<String, Object> event) {
    Optional<R> written = recordIn(event::getValue);
    known.changed(event.getKey(), written);
    written.ifPresent(this::reportWritten);
    if (event.getEventType() == EntryEventType.REMOVED) {
      recordIn(event::getOldValue).ifPresent(this::reportRemoved);
    }
  }

  private Optional<R> recordIn(Supplier<Object> value) {
    try {
      return tryDecode(value.get());
    } catch (HazelcastSerializationException foreign) {
      return Optional.empty();
    }
  }

  private List<R> readAll() {
    boolean complete = listenerRegistered;
    Optional<List<R>> all = Optional.empty();
    known.beginRead();
    try {
      List<R> found = decoded(map().values());
      all = complete ? Optional.of(found) : Optional.empty();
      return found;
    } finally {
      known.endRead(all);
    }
  }

  /** Runs an operation, and returns the records that it has read, written or removed. Blocks. */
  private List<R> now(Verb verb, Collection<String> keys, List<R> records) {
    return switch (verb) {
      case GET -> decoded(valuesOf(keys));
      case LIST -> readAll();
      case CLAIM -> records.stream().filter(record -> write(record, Optional::isEmpty)).toList();
      case PUT ->
          records.stream()
              .filter(record -> write(record, stored -> kind.mayPut(stored, record)))
              .toList();
      case REMOVE -> records.stream().filter(this::removeNow).toList();
    };
  }

  /**
   * Reads the values of these keys. Falls back to a query if one is unreadable, because that fails
   * the whole bulk read.
   */
  private Collection<Object> valuesOf(Collection<String> keys) {
    try {
      // Each controller reads its own record periodically, and getAll costs more than get.
      return keys.size() == 1
          ? Stream.ofNullable(map().get(keys.iterator().next())).toList()
          : map().getAll(Set.copyOf(keys)).values();
    } catch (HazelcastSerializationException foreign) {
      return map().values(Predicates.in("__key", keys.toArray(String[]::new)));
    }
  }

  private List<R> decoded(Collection<Object> values) {
    List<R> records = new ArrayList<>();
    Iterator<Object> each = values.iterator();
    while (each.hasNext()) {
      try {
        tryDecode(each.next()).ifPresent(records::add);
      } catch (HazelcastSerializationException e) {
        LOG.warn("Skipped an unreadable entry of {}: {}", kind.map(), e.getMessage());
      }
    }
    return sorted(records);
  }

  private List<R> sorted(List<R> records) {
    return records.stream().sorted(Comparator.comparing(kind.key())).toList();
  }

  private boolean removeNow(R record) {
    boolean[] own = {false};
    map()
        .computeIfPresent(
            kind.key().apply(record),
            (key, stored) -> {
              own[0] =
                  tryDecode(stored).filter(old -> kind.sameOwner().test(old, record)).isPresent();
              return own[0] ? null : stored;
            });
    return own[0];
  }

  /**
   * Writes the record if {@code allowed} accepts the stored one. Hazelcast retries an operation if
   * its member leaves, so this very record may already be stored.
   */
  private boolean write(R record, Predicate<Optional<R>> allowed) {
    String key = kind.key().apply(record);
    Object value = encode(record);
    boolean[] own = {false};
    BiFunction<String, Object, Object> choice =
        (same, stored) -> {
          own[0] = (own[0] && value.equals(stored)) || allowed.test(tryDecode(stored));
          return own[0] ? value : stored;
        };
    try {
      map().compute(key, choice);
    } catch (HazelcastSerializationException foreign) {
      LOG.warn("Removed from {}: {}, which cannot be read", kind.map(), LogText.escape(key));
      map().delete(key);
      map().compute(key, choice);
    }
    return own[0];
  }

  /** Decodes a stored value. An unreadable one has no owner, and may be replaced. */
  private Optional<R> tryDecode(Object stored) {
    return stored == null ? Optional.empty() : ifReadable(() -> decode(stored));
  }

  static HazelcastJsonValue encode(Object record) {
    return new HazelcastJsonValue(text(record));
  }

  /**
   * Any member of the cluster can write to the map: a value that is not a valid record is rejected.
   */
  private R decode(Object value) {
    if (!(value instanceof HazelcastJsonValue json)) {
      // Show only the type: the value's toString() could be unbounded.
      throw unreadable(value.getClass().getSimpleName(), "not JSON", null);
    }
    return parse(json.getValue());
  }
}
