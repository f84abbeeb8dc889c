package dev.vertxmesh.platform;

import com.hazelcast.config.SerializationConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.internal.serialization.SerializationService;
import com.hazelcast.internal.serialization.impl.DefaultSerializationServiceBuilder;
import com.hazelcast.internal.serialization.impl.HeapData;
import com.hazelcast.internal.serialization.impl.compact.Schema;
import com.hazelcast.internal.serialization.impl.compact.SchemaService;
import com.hazelcast.partition.strategy.DefaultPartitioningStrategy;
import com.hazelcast.spi.impl.SerializationServiceSupport;
import io.vertx.spi.cluster.hazelcast.impl.ConversionUtils;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The binary format in which vertx-hazelcast stores the keys and values of clustered maps. */
public final class MapFormat {

  private final ConversionUtils conversions = new ConversionUtils();
  private final SerializationService service;

  private MapFormat(SerializationService service) {
    this.service = service;
  }

  public static MapFormat of(HazelcastInstance member) {
    return new MapFormat(((SerializationServiceSupport) member).getSerializationService());
  }

  /** A format that needs no member, and fails for Hazelcast's Compact format. Blocks. */
  public static MapFormat standalone(SerializationConfig config) {
    return new MapFormat(
        new DefaultSerializationServiceBuilder()
            .setConfig(config)
            .setPartitioningStrategy(new DefaultPartitioningStrategy())
            .setSchemaService(new NoSchemas())
            .build());
  }

  public byte[] write(Object object) {
    return service.toData(conversions.convertParam(object)).toByteArray();
  }

  public <T> List<T> read(List<byte[]> objects) {
    return objects.stream()
        .map(bytes -> conversions.<T>convertReturn(service.toObject(new HeapData(bytes))))
        .toList();
  }

  /** Reads alternating keys and values into {@code entries}. */
  public <K, V> Map<K, V> readEntries(List<byte[]> objects, Map<K, V> entries) {
    List<Object> all = read(objects);
    for (int key = 0; key < all.size(); key += 2) {
      entries.put(
          conversions.convertReturn(all.get(key)), conversions.convertReturn(all.get(key + 1)));
    }
    return entries;
  }

  /** Whether a {@link #standalone} format has failed for lack of a Compact schema. */
  public static boolean needsSchema(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(SchemaNeededException.class::isInstance);
  }

  private static final class SchemaNeededException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private static final class NoSchemas implements SchemaService {

    @Override
    public Schema get(long id) {
      throw new SchemaNeededException();
    }

    @Override
    public void put(Schema schema) {
      throw new SchemaNeededException();
    }

    @Override
    public void putLocal(Schema schema) {
      throw new SchemaNeededException();
    }
  }
}
