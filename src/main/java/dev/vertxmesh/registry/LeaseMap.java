package dev.vertxmesh.registry;

import com.hazelcast.core.EntryView;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastJsonValue;
import com.hazelcast.map.IMap;
import com.hazelcast.map.listener.EntryExpiredListener;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.RecordMap.Call;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Hazelcast map {@code mesh.leases}. Each write carries its own time to live, so the map needs
 * no configuration.
 */
final class LeaseMap implements Leases {

  static final String NAME = "mesh.leases";

  private static final Logger LOG = LoggerFactory.getLogger(LeaseMap.class);

  private final HazelcastInstance instance;
  private final MemberCalls calls;
  private List<Renewal> queued = new ArrayList<>();

  private record Renewal(LeaseRecord record, Context caller, Promise<Void> done) {}

  LeaseMap(HazelcastInstance instance, MemberCalls calls) {
    this.instance = instance;
    this.calls = calls;
  }

  /** Blocks when it creates the map. */
  private IMap<String, Object> map() {
    return instance.getMap(NAME);
  }

  /**
   * Queues a renewal. The renewals of one event-loop turn are written together, because waking a
   * worker thread costs more than a write.
   */
  @Override
  public synchronized Future<Void> renew(LeaseRecord record) {
    Renewal renewal = new Renewal(record, calls.context(), Promise.promise());
    queued.add(renewal);
    if (queued.size() == 1) {
      renewal.caller().runOnContext(turn -> flush());
    }
    return renewal.done().future();
  }

  private synchronized void flush() {
    List<Renewal> batch = queued;
    queued = new ArrayList<>();
    Context context = calls.context();
    calls
        .blocking("renew leases", () -> write(batch))
        .compose(written -> Future.fromCompletionStage(written, context))
        .onComplete(
            result ->
                batch.forEach(one -> one.caller().runOnContext(turn -> one.done().handle(result))));
  }

  /**
   * Writes a batch. Runs on a worker thread, because even Hazelcast's asynchronous calls block
   * while it assigns partitions.
   */
  private CompletableFuture<Void> write(List<Renewal> batch) {
    IMap<String, Object> map = map();
    return CompletableFuture.allOf(
        batch.stream().map(one -> write(map, one.record())).toArray(CompletableFuture<?>[]::new));
  }

  private static CompletableFuture<Void> write(IMap<String, Object> map, LeaseRecord record) {
    // Hazelcast counts whole seconds, and takes zero for no limit.
    long seconds = record.lease().plusMillis(999).toSeconds();
    return map.setAsync(record.mesh(), MemberMap.encode(record), seconds, TimeUnit.SECONDS)
        .toCompletableFuture();
  }

  @Override
  public Future<Void> remove(LeaseRecord record) {
    return calls
        .blocking(
            "remove " + record.mesh() + " from " + NAME,
            () -> {
              Object stored = map().get(record.mesh());
              return decode(stored).filter(found -> found.epoch() == record.epoch()).isPresent()
                  && map().remove(record.mesh(), stored);
            })
        .mapEmpty();
  }

  @Override
  public Future<Optional<Entry>> get(String mesh) {
    return calls.blocking(
        "get " + mesh + " from " + NAME,
        () -> Optional.ofNullable(map().getEntryView(mesh)).flatMap(LeaseMap::entry));
  }

  /**
   * Decodes an entry. The time left is capped at the lease, because the expiry comes from the wall
   * clock of another member, which may differ from ours.
   */
  private static Optional<Entry> entry(EntryView<String, Object> view) {
    long left = Math.max(0, view.getExpirationTime() - System.currentTimeMillis());
    return decode(view.getValue())
        .map(one -> new Entry(one, Duration.ofMillis(Math.min(left, one.lease().toMillis()))));
  }

  @Override
  public Future<Void> onExpiry(Consumer<LeaseRecord> listener) {
    Context context = calls.context();
    EntryExpiredListener<String, Object> expiries =
        event ->
            decode(event.getOldValue())
                .ifPresent(record -> context.runOnContext(turn -> listener.accept(record)));
    return calls
        .blocking("listen to " + NAME, () -> map().addEntryListener(expiries, true))
        .mapEmpty();
  }

  private static Optional<LeaseRecord> decode(Object stored) {
    try {
      return stored instanceof HazelcastJsonValue json
          ? Optional.of(Json.readLenient(LeaseRecord.class, json.getValue()))
              .filter(record -> record.format() <= LeaseRecord.FORMAT)
          : Optional.empty();
    } catch (RequestRejectedException unreadable) {
      LOG.debug("ignoring an unreadable entry of {}", NAME, unreadable);
      return Optional.empty();
    }
  }

  /** Carries out a call that an attached proc has sent. */
  static Future<List<String>> serve(Leases leases, Call call) {
    return switch (call.verb()) {
      case GET ->
          leases.get(call.keys().get(0)).map(found -> found.stream().map(RecordMap::text).toList());
      case PUT -> leases.renew(recordOf(call)).map(List.of());
      case REMOVE -> leases.remove(recordOf(call)).map(List.of());
      case CLAIM, LIST -> Future.failedFuture(NAME + " does not support " + call.verb());
    };
  }

  private static LeaseRecord recordOf(Call call) {
    return Json.readLenient(LeaseRecord.class, call.records().get(0));
  }
}
