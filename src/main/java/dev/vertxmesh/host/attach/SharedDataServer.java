package dev.vertxmesh.host.attach;

import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.host.attach.SharedDataMessages.Operation;
import dev.vertxmesh.host.attach.SharedDataMessages.Payload;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.SerializedMap;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.spi.cluster.ClusterManager;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * Serves clustered maps and counters to the procs of a host. Keys and values stay serialized, so
 * the host needs none of their classes. Operations on one key keep their order.
 */
final class SharedDataServer {

  private static final int CACHED_COUNTERS = 1000;

  private final HazelcastInstance hazelcast;
  private final ClusterManager manager;
  private final Context context;

  /**
   * A cache of open counters, least recently used first. Opening a counter costs a blocking call to
   * the cluster.
   */
  private final Map<String, Future<Counter>> counters = new LinkedHashMap<>(16, 0.75f, true);

  /** The keys that have operations in progress. */
  private final Map<Key, Lane> lanes = new HashMap<>();

  private record Key(String map, ByteBuffer key) {}

  private record Call(Operation operation, Payload arguments, Promise<Payload> result) {}

  /**
   * The operations on one key. Hazelcast retries invocations in any order while a partition
   * migrates, so only reads may be in progress together.
   */
  private final class Lane {

    private final Key key;
    private final Queue<Call> waiting = new ArrayDeque<>();
    private int running;
    private boolean reading;

    Lane(Key key) {
      this.key = key;
    }

    Future<Payload> add(Operation operation, Payload arguments) {
      Call call = new Call(operation, arguments, Promise.promise());
      waiting.add(call);
      advance();
      return call.result().future();
    }

    private void advance() {
      while (!waiting.isEmpty()
          && (running == 0 || (reading && waiting.element().operation() == Operation.GET))) {
        start(waiting.remove());
      }
      if (running == 0) {
        lanes.remove(key);
      }
    }

    private void start(Call call) {
      running++;
      reading = call.operation() == Operation.GET;
      Future.succeededFuture()
          .compose(now -> invoke(call.operation(), key.map(), call.arguments()))
          .onComplete(call.result())
          .onComplete(done -> context.runOnContext(turn -> finish()));
    }

    private void finish() {
      running--;
      advance();
    }
  }

  SharedDataServer(Vertx vertx) {
    this.hazelcast = Registry.hazelcast(vertx);
    this.manager = Registry.manager(vertx);
    this.context = Contexts.detached(vertx);
  }

  void serve(Message<Object> request) {
    context.runOnContext(
        turn ->
            Future.succeededFuture(request)
                .compose(this::execute)
                .onSuccess(result -> InternalMessages.reply(request, result.encode()))
                .onFailure(
                    cause ->
                        InternalMessages.fail(
                            request, ErrorCode.UNAVAILABLE.code(), cause.toString())));
  }

  private Future<Payload> execute(Message<Object> request) {
    Operation operation = Operation.valueOf(request.headers().get(SharedDataMessages.OPERATION));
    String name = request.headers().get(SharedDataMessages.NAME);
    Payload arguments = Payload.decode((Buffer) request.body());
    return switch (operation) {
      case OPEN_MAP -> blocking(() -> Payload.ofBoolean(map(name).isUsable()));
      case GET, PUT, PUT_IF_ABSENT, REMOVE, REMOVE_IF_PRESENT, REPLACE, REPLACE_IF_PRESENT ->
          lanes
              .computeIfAbsent(
                  new Key(name, ByteBuffer.wrap(arguments.objects().get(0))), Lane::new)
              .add(operation, arguments);
      case CLEAR -> blocking(() -> clear(name));
      case SIZE -> blocking(() -> Payload.ofNumbers(hazelcast.getMap(name).size()));
      case KEYS -> page(map(name)::keys, arguments.number());
      case VALUES -> page(map(name)::values, arguments.number());
      case ENTRIES -> page(map(name)::entries, arguments.number());
      case OPEN_COUNTER -> openCounter(name).map(Payload.EMPTY);
      case GET_COUNT -> counter(name).compose(Counter::get).map(Payload::ofNumbers);
      case ADD_AND_GET ->
          counter(name).compose(open -> open.addAndGet(arguments.number())).map(Payload::ofNumbers);
      case COMPARE_AND_SET ->
          counter(name)
              .compose(open -> open.compareAndSet(arguments.number(), arguments.numbers().get(1)))
              .map(Payload::ofBoolean);
    };
  }

  private Future<Payload> blocking(Callable<Payload> call) {
    return Blocking.run(context, call);
  }

  private SerializedMap map(String name) {
    return new SerializedMap(hazelcast, name, context);
  }

  private Future<Payload> invoke(Operation operation, String name, Payload arguments) {
    SerializedMap map = map(name);
    List<byte[]> data = arguments.objects();
    byte[] key = data.get(0);
    return switch (operation) {
      case GET -> reply(map.get(key));
      case PUT -> map.set(key, data.get(1), arguments.number()).map(Payload.EMPTY);
      case PUT_IF_ABSENT -> reply(map.putIfAbsent(key, data.get(1), arguments.number()));
      case REMOVE -> reply(map.remove(key));
      case REMOVE_IF_PRESENT -> map.removeIfSame(key, data.get(1)).map(Payload::ofBoolean);
      case REPLACE -> reply(map.replace(key, data.get(1)));
      case REPLACE_IF_PRESENT ->
          map.replaceIfSame(key, data.get(1), data.get(2)).map(Payload::ofBoolean);
      default -> throw new IllegalArgumentException(operation + " is not an operation on a key");
    };
  }

  private static Future<Payload> reply(Future<Optional<byte[]>> value) {
    return value.map(found -> new Payload(List.of(), found.stream().toList()));
  }

  private Payload clear(String name) {
    hazelcast.getMap(name).clear();
    return Payload.EMPTY;
  }

  private Future<Payload> page(Function<IntPredicate, List<byte[]>> query, long page) {
    return blocking(
        () -> new Payload(List.of(), query.apply(id -> id % SharedDataMessages.PAGES == page)));
  }

  private Future<Counter> counter(String name) {
    Future<Counter> cached = counters.get(name);
    return cached == null || cached.failed() ? openCounter(name) : cached;
  }

  private Future<Counter> openCounter(String name) {
    Promise<Counter> opened = Contexts.promiseOn(context);
    manager.getCounter(name, opened);
    counters.put(name, opened.future());
    if (counters.size() > CACHED_COUNTERS) {
      counters.remove(counters.keySet().iterator().next());
    }
    return opened.future();
  }
}
