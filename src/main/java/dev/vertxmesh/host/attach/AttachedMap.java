package dev.vertxmesh.host.attach;

import static dev.vertxmesh.host.attach.SharedDataMessages.NO_TTL;

import dev.vertxmesh.host.attach.SharedDataMessages.Operation;
import dev.vertxmesh.host.attach.SharedDataMessages.Payload;
import io.vertx.core.Future;
import io.vertx.core.shareddata.AsyncMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** A clustered map that a proc uses through its host. */
record AttachedMap<K, V>(SharedDataClient host, MapSerializer serializer, String name)
    implements AsyncMap<K, V> {

  @Override
  public Future<V> get(K key) {
    return call(Operation.GET, NO_TTL, key).compose(this::value);
  }

  @Override
  public Future<Void> put(K key, V value) {
    return put(key, value, NO_TTL);
  }

  @Override
  public Future<Void> put(K key, V value, long ttl) {
    return call(Operation.PUT, ttl, key, value).mapEmpty();
  }

  @Override
  public Future<V> putIfAbsent(K key, V value) {
    return putIfAbsent(key, value, NO_TTL);
  }

  @Override
  public Future<V> putIfAbsent(K key, V value, long ttl) {
    return call(Operation.PUT_IF_ABSENT, ttl, key, value).compose(this::value);
  }

  @Override
  public Future<V> remove(K key) {
    return call(Operation.REMOVE, NO_TTL, key).compose(this::value);
  }

  @Override
  public Future<Boolean> removeIfPresent(K key, V value) {
    return call(Operation.REMOVE_IF_PRESENT, NO_TTL, key, value).map(Payload::isTrue);
  }

  @Override
  public Future<V> replace(K key, V value) {
    return call(Operation.REPLACE, NO_TTL, key, value).compose(this::value);
  }

  @Override
  public Future<Boolean> replaceIfPresent(K key, V oldValue, V newValue) {
    return call(Operation.REPLACE_IF_PRESENT, NO_TTL, key, oldValue, newValue).map(Payload::isTrue);
  }

  @Override
  public Future<Void> clear() {
    return host.call(Operation.CLEAR, name, Payload.EMPTY).mapEmpty();
  }

  @Override
  public Future<Integer> size() {
    return host.call(Operation.SIZE, name, Payload.EMPTY).map(size -> (int) size.number());
  }

  @Override
  public Future<Set<K>> keys() {
    Set<K> keys = new HashSet<>();
    return eachPage(Operation.KEYS, page -> serializer.<K>read(page).map(keys::addAll)).map(keys);
  }

  @Override
  public Future<List<V>> values() {
    List<V> values = new ArrayList<>();
    return eachPage(Operation.VALUES, page -> serializer.<V>read(page).map(values::addAll))
        .map(values);
  }

  @Override
  public Future<Map<K, V>> entries() {
    Map<K, V> entries = new HashMap<>();
    return eachPage(Operation.ENTRIES, page -> serializer.readEntries(page, entries)).map(entries);
  }

  private Future<?> eachPage(Operation listing, Function<List<byte[]>, Future<?>> reader) {
    Future<?> done = Future.succeededFuture();
    for (int page = 0; page < SharedDataMessages.PAGES; page++) {
      Payload number = Payload.ofNumbers(page);
      done =
          done.compose(previous -> host.call(listing, name, number))
              .compose(reply -> reader.apply(reply.objects()));
    }
    return host.onCallersContext(done);
  }

  private Future<Payload> call(Operation operation, long ttl, Object... objects) {
    return host.onCallersContext(
        serializer
            .write(List.of(objects))
            .compose(bytes -> host.call(operation, name, new Payload(List.of(ttl), bytes))));
  }

  private Future<V> value(Payload reply) {
    return serializer.<V>read(reply.objects()).map(found -> found.isEmpty() ? null : found.get(0));
  }
}
