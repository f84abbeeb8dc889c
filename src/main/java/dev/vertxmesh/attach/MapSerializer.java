package dev.vertxmesh.attach;

import com.hazelcast.config.SerializationConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.internal.serialization.SerializationService;
import com.hazelcast.internal.serialization.impl.DefaultSerializationServiceBuilder;
import com.hazelcast.internal.serialization.impl.HeapData;
import com.hazelcast.internal.serialization.impl.compact.Schema;
import com.hazelcast.internal.serialization.impl.compact.SchemaService;
import com.hazelcast.partition.strategy.DefaultPartitioningStrategy;
import com.hazelcast.spi.impl.SerializationServiceSupport;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.spi.cluster.hazelcast.impl.ConversionUtils;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Serializes the keys and values of clustered maps exactly as a member does, without being one.
 * Only Hazelcast's Compact format needs a member, because the cluster keeps its schemas.
 */
final class MapSerializer {

  private static final Pattern REFUSED =
      Pattern.compile("Resolving class (\\S+) is not allowed\\.?");

  private final ConversionUtils conversions = new ConversionUtils();
  private final SerializationService standalone;
  private final Supplier<Future<HazelcastInstance>> member;

  /** Blocks while it loads classes. {@code member} is called only for the Compact format. */
  MapSerializer(SerializationConfig config, Supplier<Future<HazelcastInstance>> member) {
    this.member = member;
    this.standalone =
        new DefaultSerializationServiceBuilder()
            .setConfig(config)
            .setPartitioningStrategy(new DefaultPartitioningStrategy())
            .setSchemaService(new NoSchemas())
            .build();
  }

  Future<List<byte[]>> write(List<Object> objects) {
    return using(
        service ->
            objects.stream()
                .map(conversions::convertParam)
                .map(object -> service.toData(object).toByteArray())
                .toList());
  }

  <T> Future<List<T>> read(List<byte[]> objects) {
    return using(
        service ->
            objects.stream()
                .map(bytes -> conversions.<T>convertReturn(service.toObject(new HeapData(bytes))))
                .toList());
  }

  /** Reads alternating keys and values into {@code entries}. */
  <K, V> Future<Map<K, V>> readEntries(List<byte[]> objects, Map<K, V> entries) {
    return read(objects)
        .map(
            all -> {
              for (int key = 0; key < all.size(); key += 2) {
                entries.put(
                    conversions.convertReturn(all.get(key)),
                    conversions.convertReturn(all.get(key + 1)));
              }
              return entries;
            });
  }

  private <T> Future<T> using(Function<SerializationService, T> work) {
    try {
      return Future.succeededFuture(work.apply(standalone));
    } catch (RuntimeException failure) {
      return needsSchema(failure)
          ? member
              .get()
              .map(
                  joined ->
                      work.apply(((SerializationServiceSupport) joined).getSerializationService()))
          : Future.failedFuture(withRemedy(failure));
    }
  }

  /** Hazelcast says only that a class is not allowed. */
  private static RuntimeException withRemedy(RuntimeException failure) {
    Matcher refused = REFUSED.matcher(String.valueOf(failure.getMessage()));
    if (!refused.find()) {
      return failure;
    }
    return new SecurityException(
        ("%s Add <class>%s</class>, or a <prefix> for its package, to java-serialization-filter in"
                + " the cluster file (%s) of every host, and restart them. Or store a JsonObject, a"
                + " Buffer or a ClusterSerializable, which need no entry.")
            .formatted(refused.group(), refused.group(1), MeshSettings.CLUSTER_CONFIG),
        failure);
  }

  private static boolean needsSchema(Throwable failure) {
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
