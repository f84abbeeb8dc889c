package dev.vertxmesh.registry;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One map of the registry. Every call returns at once, and fails with a {@link RegistryException}
 * when the cluster does not answer.
 */
public abstract class RecordMap<R> implements Records<R> {

  private static final Logger LOG = LoggerFactory.getLogger(RecordMap.class);

  private static final int MAX_SHOWN = 300;

  final Kind<R> kind;
  private final Vertx vertx;
  private final List<Watcher<R>> watchers = new CopyOnWriteArrayList<>();

  private record Watcher<R>(
      Context context, Predicate<R> filter, Consumer<R> onWritten, Consumer<R> onRemoved) {}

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
   * @param mayCreate whether a put may write the record under a free key
   */
  record Kind<R>(
      String map,
      Class<R> type,
      Function<R, String> key,
      BiPredicate<R, R> sameOwner,
      BiPredicate<R, R> mayReplace,
      Predicate<R> mayCreate) {

    static final Kind<HostRecord> HOSTS =
        new Kind<>(
            "mesh.hosts",
            HostRecord.class,
            HostRecord::name,
            (stored, own) -> stored.node().equals(own.node()),
            (stored, own) -> stored.node().equals(own.node()),
            any -> true);

    static final Kind<ProcRecord> PROCS =
        new Kind<>(
            "mesh.procs",
            ProcRecord.class,
            ProcRecord::id,
            (stored, own) ->
                stored.node().equals(own.node()) && stored.incarnation() == own.incarnation(),
            (stored, own) -> stored.incarnation() <= own.incarnation(),
            any -> true);

    static final Kind<MeshRecord> MESHES =
        new Kind<>(
            "mesh.meshes",
            MeshRecord.class,
            MeshRecord::name,
            (stored, own) -> stored.node().equals(own.node()) && stored.epoch() == own.epoch(),
            (stored, own) ->
                stored.term().equals(own.term())
                    // Of the nodes that mark an orphan, only the first succeeds.
                    ? stored.node().equals(own.node())
                        && !(Orphans.isMarked(stored) && Orphans.isMarked(own))
                    : stored.term().compareTo(own.term()) < 0,
            // A mark that comes after the clean-up must not bring the orphan back.
            own -> !Orphans.isMarked(own));

    static final Kind<ControllerRecord> CONTROLLERS =
        new Kind<>(
            "mesh.controllers",
            ControllerRecord.class,
            ControllerRecord::mesh,
            (stored, own) -> stored.term().equals(own.term()),
            (stored, own) ->
                stored.term().equals(own.term())
                    ? stored.generation() <= own.generation()
                    : stored.term().compareTo(own.term()) < 0,
            any -> true);

    boolean mayPut(Optional<R> stored, R record) {
      return stored.map(old -> mayReplace.test(old, record)).orElse(mayCreate.test(record));
    }
  }

  RecordMap(Kind<R> kind, Vertx vertx) {
    this.kind = kind;
    this.vertx = vertx;
  }

  /** Runs an operation, and returns the records that it has read, written or removed. */
  abstract Future<List<R>> call(
      String operation, Verb verb, Collection<String> keys, List<R> records);

  /** The map for records that no other node writes. This node sees them in both maps at once. */
  RecordMap<R> own() {
    return this;
  }

  /** Completes once the earlier changes of {@link #own} have been sent to the cluster. */
  Future<Void> copied() {
    return Future.succeededFuture();
  }

  String name() {
    return kind.map();
  }

  Context context() {
    return vertx.getOrCreateContext();
  }

  /** Completes once this node has cached all records and listens for changes, if it does either. */
  public Future<?> listen() {
    return Future.succeededFuture();
  }

  @Override
  public Registration watch(Consumer<R> onWritten, Consumer<R> onRemoved) {
    return add(new Watcher<>(context(), any -> true, onWritten, onRemoved));
  }

  @Override
  public Registration watchWrites(Predicate<R> filter, Consumer<R> onWritten) {
    return add(new Watcher<>(context(), filter, onWritten, removed -> {}));
  }

  private Registration add(Watcher<R> watcher) {
    watchers.add(watcher);
    listen();
    return () -> watchers.remove(watcher);
  }

  void reportWritten(R record) {
    report(record, Watcher::onWritten);
  }

  void reportRemoved(R record) {
    report(record, Watcher::onRemoved);
  }

  private void report(R record, Function<Watcher<R>, Consumer<R>> handler) {
    for (Watcher<R> watcher : watchers) {
      if (!watcher.filter().test(record)) {
        continue;
      }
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

  /** Runs an operation for an attached node, and returns the records in their stored form. */
  Future<List<String>> serve(Call call) {
    List<R> records = call.records().stream().map(this::parse).toList();
    return call(call.verb() + " in " + kind.map(), call.verb(), call.keys(), records)
        .map(RecordMap::texts);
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
   * Writes the record; {@code false} if the stored one is newer, or is another node's host record,
   * or if it marks an orphan that is not listed.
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
    return get(keys);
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
                LOG.debug("removed {} from {}: their nodes are gone", keys, kind.map());
              }
            })
        .mapEmpty();
  }

  /** The stored form of a record. */
  static String text(Object record) {
    return Json.toBuffer(record).toString();
  }

  static List<String> texts(List<?> records) {
    return records.stream().map(RecordMap::text).toList();
  }

  Optional<R> ifReadable(Supplier<R> read) {
    try {
      return Optional.ofNullable(read.get());
    } catch (RegistryException unreadable) {
      LOG.warn("Skipped an unreadable entry of {}: {}", kind.map(), unreadable.getMessage());
      return Optional.empty();
    }
  }

  R parse(String json) {
    try {
      return Json.readLenient(kind.type(), json);
    } catch (RequestRejectedException unfit) {
      String text = LogText.escape(LogText.truncate(json, MAX_SHOWN));
      throw unreadable(text, LogText.truncate(unfit.getMessage(), MAX_SHOWN), unfit);
    }
  }

  RegistryException unreadable(String value, String problem, Exception cause) {
    return new RegistryException(
        "Not a %s: %s (%s). Remove the entry, or run one version on every host."
            .formatted(kind.type().getSimpleName(), value, problem),
        cause);
  }
}
