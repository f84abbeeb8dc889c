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
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Registry.RegistryException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One map of the registry, of {@link Json} values. Every call returns at once, and fails with a
 * {@link RegistryException} when the cluster does not answer.
 */
public final class RecordMap<R> implements Records<R> {

  private static final Logger LOG = LoggerFactory.getLogger(RecordMap.class);

  private static final int MAX_SHOWN = 300;

  /** A responsive cluster answers a read within this time. */
  private static final long READ_TIMEOUT_MILLISECONDS = 1000;

  private final Kind<R> kind;
  private final Optional<IMap<String, Object>> local;
  private final Registry registry;
  private final KnownRecords<R> known;
  private final List<Watcher<R>> watchers = new CopyOnWriteArrayList<>();
  private Optional<Future<?>> listening = Optional.empty();

  /**
   * Whether the change listener is registered, so that records read from now on stay up to date.
   */
  private volatile boolean listenerRegistered;

  /** The latest read that timed out. */
  private volatile Future<?> slowRead = Future.succeededFuture();

  private record Watcher<R>(Context context, Consumer<R> onWritten, Consumer<R> onRemoved) {}

  enum Verb {
    CLAIM,
    PUT,
    GET,
    LIST,
    REMOVE
  }

  /**
   * A map operation that an attached node delegates to its host.
   *
   * @param records in their stored form
   */
  record Call(String map, Verb verb, List<String> keys, List<String> records) {

    boolean changes() {
      return verb != Verb.GET && verb != Verb.LIST;
    }
  }

  /**
   * Describes how one type of record is stored.
   *
   * @param sameOwner whether the second record may remove the first, stored one
   * @param mayReplace whether the second record may be written over the first, stored one
   */
  record Kind<R>(
      String map,
      Class<R> type,
      Function<R, String> key,
      BiPredicate<R, R> sameOwner,
      BiPredicate<R, R> mayReplace) {

    static final Kind<HostRecord> HOSTS =
        new Kind<>(
            "mesh.hosts",
            HostRecord.class,
            HostRecord::name,
            (stored, own) -> stored.node().equals(own.node()),
            (stored, own) -> stored.node().equals(own.node()));

    static final Kind<ProcRecord> PROCS =
        new Kind<>(
            "mesh.procs",
            ProcRecord.class,
            ProcRecord::id,
            (stored, own) ->
                stored.node().equals(own.node()) && stored.incarnation() == own.incarnation(),
            (stored, own) -> stored.incarnation() <= own.incarnation());

    static final Kind<MeshRecord> MESHES =
        new Kind<>(
            "mesh.meshes",
            MeshRecord.class,
            MeshRecord::name,
            (stored, own) -> stored.node().equals(own.node()) && stored.epoch() == own.epoch(),
            (stored, own) ->
                stored.term().equals(own.term())
                    ? stored.node().equals(own.node())
                    : stored.term().compareTo(own.term()) < 0);

    static final Kind<ControllerRecord> CONTROLLERS =
        new Kind<>(
            "mesh.controllers",
            ControllerRecord.class,
            ControllerRecord::mesh,
            (stored, own) -> stored.term().equals(own.term()),
            (stored, own) ->
                stored.term().equals(own.term())
                    ? stored.generation() <= own.generation()
                    : stored.term().compareTo(own.term()) < 0);
  }

  /**
   * Creates a map that uses the Hazelcast instance, or goes through this node's host if there is no
   * instance.
   */
  RecordMap(Kind<R> kind, Optional<HazelcastInstance> instance, Registry registry) {
    this.kind = kind;
    this.local = instance.map(own -> own.getMap(kind.map()));
    this.registry = registry;
    this.known = new KnownRecords<>(kind.key());
  }

  String name() {
    return kind.map();
  }

  private IMap<String, Object> map() {
    return local.orElseThrow(
        () -> new IllegalStateException("A node that is attached to a host has no map of its own"));
  }

  private Future<List<R>> call(
      String operation, Verb verb, Collection<String> keys, List<R> records) {
    if (local.isPresent()) {
      return switch (verb) {
        case GET, LIST -> read(operation, verb, keys);
        case CLAIM ->
            registry.blocking(
                operation,
                () -> now(verb, keys, records),
                claimed -> claimed.forEach(this::remove));
        case PUT, REMOVE -> registry.blocking(operation, () -> now(verb, keys, records));
      };
    }
    List<String> texts = records.stream().map(record -> encode(record).getValue()).toList();
    return registry
        .askHost(operation, new Call(kind.map(), verb, List.copyOf(keys), texts))
        .map(answer -> decoded(answer.stream().<Object>map(HazelcastJsonValue::new).toList()));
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
    Future<List<R>> read = registry.blocking(operation, () -> now(verb, keys, List.of()));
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

  /** Completes once this node has cached all records, and listens for changes. */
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
              registry
                  .blocking("listen to " + kind.map(), () -> map().addEntryListener(changes, true))
                  .onSuccess(registered -> listenerRegistered = true)
                  .compose(registered -> list()));
    }
    return listening.orElseThrow();
  }

  @Override
  public Registration watch(Consumer<R> onWritten, Consumer<R> onRemoved) {
    Watcher<R> watcher = new Watcher<>(registry.context(), onWritten, onRemoved);
    watchers.add(watcher);
    listen();
    return () -> watchers.remove(watcher);
  }

  private void onChange(EntryEvent<String, Object> event) {
    Optional<R> written = recordIn(event::getValue);
    known.changed(event.getKey(), written);
    written.ifPresent(record -> report(record, Watcher::onWritten));
    if (event.getEventType() == EntryEventType.REMOVED) {
      recordIn(event::getOldValue).ifPresent(record -> report(record, Watcher::onRemoved));
    }
  }

  private void report(R record, Function<Watcher<R>, Consumer<R>> handler) {
    for (Watcher<R> watcher : watchers) {
      watcher
          .context()
          .runOnContext(
              turn -> {
                if (watchers.contains(watcher)) {
                  handler.apply(watcher).accept(record);
                }
              });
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
      all = Optional.of(found).filter(these -> complete);
      return found;
    } finally {
      known.endRead(all);
    }
  }

  /** Runs an operation for an attached node, and returns the records in their stored form. */
  Future<List<String>> serve(Call call) {
    List<R> records =
        call.records().stream().map(text -> decode(new HazelcastJsonValue(text))).toList();
    return call(call.verb() + " in " + kind.map(), call.verb(), call.keys(), records)
        .map(found -> found.stream().map(record -> encode(record).getValue()).toList());
  }

  /** Runs an operation, and returns the records that it has read, written or removed. Blocks. */
  private List<R> now(Verb verb, Collection<String> keys, List<R> records) {
    return switch (verb) {
      case GET -> decoded(valuesOf(keys));
      case LIST -> readAll();
      case CLAIM -> records.stream().filter(record -> write(record, stored -> true)).toList();
      case PUT ->
          records.stream()
              .filter(record -> write(record, stored -> !kind.mayReplace().test(stored, record)))
              .toList();
      case REMOVE -> records.stream().filter(this::removeNow).toList();
    };
  }

  private Future<Boolean> change(String operation, Verb verb, R record) {
    return call(
            operation.formatted(kind.key().apply(record), kind.map()),
            verb,
            List.of(),
            List.of(record))
        .map(done -> !done.isEmpty());
  }

  /** Writes the record if its key is free. {@code false}: it is taken, and nothing was written. */
  @Override
  public Future<Boolean> claim(R record) {
    return change("claim %s in %s", Verb.CLAIM, record);
  }

  /**
   * Writes the record; {@code false} if the stored one is newer, or is another node's host record.
   */
  @Override
  public Future<Boolean> put(R record) {
    return change("put %s in %s", Verb.PUT, record);
  }

  @Override
  public Future<Optional<R>> get(String key) {
    return get(Set.of(key)).map(found -> found.stream().findFirst());
  }

  /** The records that exist under {@code keys}, ordered by key. */
  @Override
  public Future<List<R>> get(Set<String> keys) {
    return call("get " + keys + " from " + kind.map(), Verb.GET, keys, List.of());
  }

  /**
   * As {@link #get(Set)}, but a member waits for a slow cluster instead of using its cache, which
   * still has the records of a lost partition. Each call occupies a worker thread meanwhile.
   */
  public Future<List<R>> getUncached(Set<String> keys) {
    return local.isEmpty()
        ? get(keys)
        : registry.blocking(
            "get " + keys + " from " + kind.map(), () -> now(Verb.GET, keys, List.of()));
  }

  /** All records, ordered by key. Entries that cannot be read are left out and logged. */
  @Override
  public Future<List<R>> list() {
    return call("list " + kind.map(), Verb.LIST, List.of(), List.of());
  }

  /** Removes the entry of this key if it has the same owner; {@code false} if it has not. */
  @Override
  public Future<Boolean> remove(R record) {
    return change("remove %s from %s", Verb.REMOVE, record);
  }

  /** Removes the entries of nodes that are gone, unless others have written them meanwhile. */
  public Future<Void> removeAll(List<R> stale) {
    return call("remove stale entries from " + kind.map(), Verb.REMOVE, List.of(), stale)
        .onSuccess(
            removed -> {
              if (!removed.isEmpty()) {
                List<String> keys = removed.stream().map(kind.key()).toList();
                LOG.info("removed {} from {}: their nodes are gone", keys, kind.map());
              }
            })
        .mapEmpty();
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

  boolean removeNow(R record) {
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
   * Writes the record unless {@code stays} accepts the stored one. Hazelcast retries an operation
   * if its member leaves, so this very record may already be stored.
   */
  private boolean write(R record, Predicate<R> stays) {
    String key = kind.key().apply(record);
    Object value = encode(record);
    boolean[] own = {false};
    BiFunction<String, Object, Object> choice =
        (same, stored) -> {
          own[0] = (own[0] && value.equals(stored)) || tryDecode(stored).filter(stays).isEmpty();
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
    try {
      return Optional.ofNullable(stored).map(this::decode);
    } catch (RegistryException unreadable) {
      LOG.warn("Skipped an unreadable entry of {}: {}", kind.map(), unreadable.getMessage());
      return Optional.empty();
    }
  }

  static HazelcastJsonValue encode(Object record) {
    return new HazelcastJsonValue(Json.toBuffer(record).toString());
  }

  /**
   * Any member of the cluster can write to the map: a value that is not a valid record is rejected.
   */
  private R decode(Object value) {
    if (!(value instanceof HazelcastJsonValue json)) {
      // Show only the type: the value's toString() could be unbounded.
      throw unreadable(value.getClass().getSimpleName(), "not JSON", null);
    }
    try {
      return Json.readLenient(kind.type(), json.getValue());
    } catch (RequestRejectedException unfit) {
      String text = LogText.escape(LogText.truncate(json.getValue(), MAX_SHOWN));
      throw unreadable(text, LogText.truncate(unfit.getMessage(), MAX_SHOWN), unfit);
    }
  }

  private RegistryException unreadable(String value, String problem, Exception cause) {
    return new RegistryException(
        "Not a %s: %s (%s). Remove the entry, or run one version on every host."
            .formatted(kind.type().getSimpleName(), value, problem),
        cause);
  }
}
