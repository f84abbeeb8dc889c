package dev.vertxmesh.attach;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.internal.serialization.Data;
import com.hazelcast.internal.serialization.impl.HeapData;
import com.hazelcast.internal.util.IterationType;
import com.hazelcast.internal.util.collection.PartitionIdSet;
import com.hazelcast.map.impl.MapService;
import com.hazelcast.map.impl.MapServiceContext;
import com.hazelcast.map.impl.operation.MapOperation;
import com.hazelcast.map.impl.operation.MapOperationProvider;
import com.hazelcast.map.impl.proxy.MapProxyImpl;
import com.hazelcast.map.impl.query.Query;
import com.hazelcast.map.impl.query.QueryResult;
import com.hazelcast.map.impl.query.Target;
import com.hazelcast.query.Predicates;
import com.hazelcast.spi.impl.NodeEngine;
import com.hazelcast.spi.properties.ClusterProperty;
import dev.vertxmesh.attach.SharedDataMessages.Operation;
import dev.vertxmesh.attach.SharedDataMessages.Payload;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.spi.cluster.ClusterManager;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Serves clustered maps and counters to the procs of a host. Keys and values stay serialized, so
 * the host needs none of their classes. Operations on one key keep their order.
 */
final class SharedDataServer {

  private static final int CACHED_COUNTERS = 1000;
  private static final long NO_MAX_IDLE = -1;

  private final HazelcastInstance hazelcast;
  private final NodeEngine engine;
  private final ClusterManager manager;
  private final ContextInternal context;

  /** The least recently used first. Opening a counter costs a blocking call to the cluster. */
  private final Map<String, Future<Counter>> counters = new LinkedHashMap<>(16, 0.75f, true);

  /** The keys that have operations in progress. */
  private final Map<Key, Lane> lanes = new HashMap<>();

  private record Key(String map, Data key) {}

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

  SharedDataServer(VertxInternal vertx, NodeEngine engine) {
    this.hazelcast = Registry.hazelcast(vertx);
    this.engine = engine;
    this.manager = Registry.manager(vertx);
    this.context = vertx.createEventLoopContext();
  }

  void serve(Message<Object> request) {
    context.runOnContext(
        turn ->
            Future.succeededFuture(request)
                .compose(this::execute)
                .onSuccess(result -> request.reply(result.encode()))
                .onFailure(cause -> request.fail(ErrorCode.UNAVAILABLE.code(), cause.toString())));
  }

  private Future<Payload> execute(Message<Object> request) {
    Operation operation = Operation.valueOf(request.headers().get(SharedDataMessages.OPERATION));
    String name = request.headers().get(SharedDataMessages.NAME);
    Payload arguments = Payload.decode((Buffer) request.body());
    return switch (operation) {
      case OPEN_MAP -> blocking(() -> Payload.ofBoolean(canServe(map(name))));
      case GET, PUT, PUT_IF_ABSENT, REMOVE, REMOVE_IF_PRESENT, REPLACE, REPLACE_IF_PRESENT ->
          lanes
              .computeIfAbsent(new Key(name, new HeapData(arguments.objects().get(0))), Lane::new)
              .add(operation, arguments);
      case CLEAR -> blocking(() -> clear(name));
      case SIZE -> blocking(() -> Payload.ofNumbers(map(name).size()));
      case KEYS -> blocking(() -> page(name, IterationType.KEY, arguments.number()));
      case VALUES -> blocking(() -> page(name, IterationType.VALUE, arguments.number()));
      case ENTRIES -> blocking(() -> page(name, IterationType.ENTRY, arguments.number()));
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
    return context.executeBlocking(call, false);
  }

  private MapProxyImpl<Object, Object> map(String name) {
    return (MapProxyImpl<Object, Object>) hazelcast.getMap(name);
  }

  /** Near caches and partitioning strategies work on deserialized keys, in the calling member. */
  private boolean canServe(MapProxyImpl<?, ?> map) {
    return !map.getMapConfig().isNearCacheEnabled()
        && map.getPartitionStrategy() == null
        && engine.getProperties().getString(ClusterProperty.PARTITIONING_STRATEGY_CLASS).isEmpty();
  }

  private Future<Payload> invoke(Operation operation, String name, Payload arguments) {
    List<HeapData> data = arguments.objects().stream().map(HeapData::new).toList();
    MapOperation invoked = mapOperation(operation, name, data, arguments.number());
    invoked.setThreadId(Thread.currentThread().getId());
    int partition = engine.getPartitionService().getPartitionId(data.get(0));
    CompletionStage<Object> result =
        engine
            .getOperationService()
            .createInvocationBuilder(MapService.SERVICE_NAME, invoked, partition)
            .setResultDeserialized(false)
            .invoke();
    return onContext(result, context).map(value -> reply(operation, value));
  }

  /** Bypasses Hazelcast's default executor, which on two cores starts a thread for each result. */
  static <T> Future<T> onContext(CompletionStage<T> invocation, ContextInternal context) {
    Promise<T> result = context.promise();
    invocation.whenCompleteAsync(result::complete, Runnable::run);
    return result.future();
  }

  private MapOperation mapOperation(
      Operation operation, String name, List<HeapData> data, long ttl) {
    MapOperationProvider provider = maps().getMapOperationProvider(name);
    Data key = data.get(0);
    return switch (operation) {
      case GET -> provider.createGetOperation(name, key);
      case PUT -> provider.createSetOperation(name, key, data.get(1), ttl, NO_MAX_IDLE);
      case PUT_IF_ABSENT ->
          provider.createPutIfAbsentOperation(name, key, data.get(1), ttl, NO_MAX_IDLE);
      case REMOVE -> provider.createRemoveOperation(name, key);
      case REMOVE_IF_PRESENT -> provider.createRemoveIfSameOperation(name, key, data.get(1));
      case REPLACE -> provider.createReplaceOperation(name, key, data.get(1));
      case REPLACE_IF_PRESENT ->
          provider.createReplaceIfSameOperation(name, key, data.get(1), data.get(2));
      default -> throw new IllegalArgumentException(operation + " is not an operation on a key");
    };
  }

  private MapServiceContext maps() {
    return engine.<MapService>getService(MapService.SERVICE_NAME).getMapServiceContext();
  }

  private Payload reply(Operation operation, Object result) {
    return switch (operation) {
      case PUT -> Payload.EMPTY;
      case REMOVE_IF_PRESENT, REPLACE_IF_PRESENT ->
          Payload.ofBoolean(engine.<Boolean>toObject(result));
      default -> serialized(Stream.of(engine.toData(result)));
    };
  }

  private static Payload serialized(Stream<Data> objects) {
    return new Payload(List.of(), objects.filter(Objects::nonNull).map(Data::toByteArray).toList());
  }

  private Payload clear(String name) {
    map(name).clear();
    return Payload.EMPTY;
  }

  private Payload page(String name, IterationType type, long page) {
    int count = engine.getPartitionService().getPartitionCount();
    PartitionIdSet partitions = new PartitionIdSet(count);
    IntStream.range(0, count)
        .filter(id -> id % SharedDataMessages.PAGES == page)
        .forEach(partitions::add);
    if (partitions.isEmpty()) {
      return Payload.EMPTY;
    }
    Query all =
        Query.of().mapName(name).predicate(Predicates.alwaysTrue()).iterationType(type).build();
    QueryResult result =
        maps().getQueryEngine(name).execute(all, Target.createPartitionTarget(partitions));
    return serialized(
        result.getRows().stream().flatMap(row -> Stream.of(row.getKey(), row.getValue())));
  }

  private Future<Counter> counter(String name) {
    Future<Counter> cached = counters.get(name);
    return cached == null || cached.failed() ? openCounter(name) : cached;
  }

  private Future<Counter> openCounter(String name) {
    Promise<Counter> opened = context.promise();
    manager.getCounter(name, opened);
    counters.put(name, opened.future());
    if (counters.size() > CACHED_COUNTERS) {
      counters.remove(counters.keySet().iterator().next());
    }
    return opened.future();
  }
}
