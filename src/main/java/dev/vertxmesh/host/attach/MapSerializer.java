package dev.vertxmesh.host.attach;

import com.hazelcast.config.SerializationConfig;
import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.platform.MapFormat;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serializes the keys and values of clustered maps exactly as a member does, without being one.
 * Only Hazelcast's Compact format needs a member, because the cluster keeps its schemas.
 */
final class MapSerializer {

  private static final Pattern REFUSED =
      Pattern.compile("Resolving class (\\S+) is not allowed\\.?");

  private final MapFormat standalone;
  private final Supplier<Future<HazelcastInstance>> member;

  /** Blocks while it loads classes. {@code member} is called only for the Compact format. */
  MapSerializer(SerializationConfig config, Supplier<Future<HazelcastInstance>> member) {
    this.member = member;
    this.standalone = MapFormat.standalone(config);
  }

  Future<List<byte[]>> write(List<Object> objects) {
    return using(format -> objects.stream().map(format::write).toList());
  }

  <T> Future<List<T>> read(List<byte[]> objects) {
    return using(format -> format.read(objects));
  }

  /** Reads alternating keys and values into {@code entries}. */
  <K, V> Future<Map<K, V>> readEntries(List<byte[]> objects, Map<K, V> entries) {
    return using(format -> format.readEntries(objects, entries));
  }

  private <T> Future<T> using(Function<MapFormat, T> work) {
    try {
      return Future.succeededFuture(work.apply(standalone));
    } catch (RuntimeException failure) {
      return MapFormat.needsSchema(failure)
          ? member.get().map(joined -> work.apply(MapFormat.of(joined)))
          : Future.failedFuture(withRemedy(failure));
    }
  }

  /**
   * Adds the remedy to an error of the deserialization filter, because Hazelcast says only that a
   * class is not allowed.
   */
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
}
