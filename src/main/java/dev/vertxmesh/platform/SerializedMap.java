package dev.vertxmesh.platform;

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
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The operations of an IMap on serialized keys and values, so that the member needs none of their
 * classes. A {@code ttl} is in milliseconds.
 */
public final class SerializedMap {

  private static final long NO_MAX_IDLE = -1;

  private final NodeEngine engine;
  private final String name;
  private final Context context;

  /** Creates an instance whose futures complete on {@code context}. */
  public SerializedMap(HazelcastInstance member, String name, Context context) {
    this.engine = HazelcastMembers.nodeOf(member).getNodeEngine();
    this.name = name;
    this.context = context;
  }

  /**
   * False if the map has a near cache or a partitioning strategy, which need deserialized keys.
   * Blocks.
   */
  public boolean isUsable() {
    MapProxyImpl<?, ?> map = (MapProxyImpl<?, ?>) engine.getHazelcastInstance().getMap(name);
    return !map.getMapConfig().isNearCacheEnabled()
        && map.getPartitionStrategy() == null
        && engine.getProperties().getString(ClusterProperty.PARTITIONING_STRATEGY_CLASS).isEmpty();
  }

  public Future<Optional<byte[]>> get(byte[] key) {
    return invoke(key, operations().createGetOperation(name, new HeapData(key)))
        .map(this::serialized);
  }

  public Future<Void> set(byte[] key, byte[] value, long ttl) {
    return invoke(
            key,
            operations()
                .createSetOperation(name, new HeapData(key), new HeapData(value), ttl, NO_MAX_IDLE))
        .mapEmpty();
  }

  public Future<Optional<byte[]>> putIfAbsent(byte[] key, byte[] value, long ttl) {
    return invoke(
            key,
            operations()
                .createPutIfAbsentOperation(
                    name, new HeapData(key), new HeapData(value), ttl, NO_MAX_IDLE))
        .map(this::serialized);
  }

  public Future<Optional<byte[]>> remove(byte[] key) {
    return invoke(key, operations().createRemoveOperation(name, new HeapData(key)))
        .map(this::serialized);
  }

  public Future<Boolean> removeIfSame(byte[] key, byte[] value) {
    return invoke(
            key,
            operations().createRemoveIfSameOperation(name, new HeapData(key), new HeapData(value)))
        .map(engine::<Boolean>toObject);
  }

  public Future<Optional<byte[]>> replace(byte[] key, byte[] value) {
    return invoke(
            key, operations().createReplaceOperation(name, new HeapData(key), new HeapData(value)))
        .map(this::serialized);
  }

  public Future<Boolean> replaceIfSame(byte[] key, byte[] expected, byte[] value) {
    return invoke(
            key,
            operations()
                .createReplaceIfSameOperation(
                    name, new HeapData(key), new HeapData(expected), new HeapData(value)))
        .map(engine::<Boolean>toObject);
  }

  /** The keys in the selected partitions. Blocks. */
  public List<byte[]> keys(IntPredicate partitions) {
    return query(IterationType.KEY, partitions);
  }

  /** The values in the selected partitions. Blocks. */
  public List<byte[]> values(IntPredicate partitions) {
    return query(IterationType.VALUE, partitions);
  }

  /** The keys in the selected partitions, each followed by its value. Blocks. */
  public List<byte[]> entries(IntPredicate partitions) {
    return query(IterationType.ENTRY, partitions);
  }

  private List<byte[]> query(IterationType type, IntPredicate selected) {
    int count = engine.getPartitionService().getPartitionCount();
    PartitionIdSet partitions = new PartitionIdSet(count);
    IntStream.range(0, count).filter(selected).forEach(partitions::add);
    if (partitions.isEmpty()) {
      return List.of();
    }
    Query all =
        Query.of().mapName(name).predicate(Predicates.alwaysTrue()).iterationType(type).build();
    QueryResult result =
        maps().getQueryEngine(name).execute(all, Target.createPartitionTarget(partitions));
    return result.getRows().stream()
        .flatMap(row -> Stream.of(row.getKey(), row.getValue()))
        .filter(Objects::nonNull)
        .map(Data::toByteArray)
        .toList();
  }

  private Future<Object> invoke(byte[] key, MapOperation operation) {
    operation.setThreadId(Thread.currentThread().getId());
    int partition = engine.getPartitionService().getPartitionId(new HeapData(key));
    CompletionStage<Object> result =
        engine
            .getOperationService()
            .createInvocationBuilder(MapService.SERVICE_NAME, operation, partition)
            .setResultDeserialized(false)
            .invoke();
    return HazelcastMembers.onContext(result, context);
  }

  private Optional<byte[]> serialized(Object value) {
    return Optional.ofNullable(engine.toData(value)).map(Data::toByteArray);
  }

  private MapOperationProvider operations() {
    return maps().getMapOperationProvider(name);
  }

  private MapServiceContext maps() {
    return engine.<MapService>getService(MapService.SERVICE_NAME).getMapServiceContext();
  }
}
