package dev.vertxmesh.registry;

import com.hazelcast.core.HazelcastJsonValue;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.spi.merge.MergingValue;
import com.hazelcast.spi.merge.SplitBrainMergePolicy;
import dev.vertxmesh.platform.HazelcastMembers;
import dev.vertxmesh.protocol.Term;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.function.Function;

/**
 * The Hazelcast split-brain merge policy of the registry. The entry with the highest term or
 * incarnation wins, then the one with the later generation, and otherwise the entry of the larger
 * side. The policy is named in {@code cluster-config}, so every data member needs this class.
 */
public final class HighestTermMergePolicy
    implements SplitBrainMergePolicy<Object, MergingValue<Object>, Object> {

  private static final Comparator<MergingValue<Object>> ORDER =
      Comparator.comparing(HighestTermMergePolicy::term)
          .thenComparingLong(value -> read(value, json -> json.getLong("generation", 0L), 0L));

  @Override
  public Object merge(MergingValue<Object> merging, MergingValue<Object> existing) {
    if (existing == null) {
      return merging.getRawValue();
    }
    return ORDER.compare(merging, existing) > 0 ? merging.getRawValue() : existing.getRawValue();
  }

  @Override
  public void writeData(ObjectDataOutput out) {
    // It has no state.
  }

  @Override
  public void readData(ObjectDataInput in) {
    // It has no state.
  }

  /**
   * Returns the term of a stored value, from its epoch or else its incarnation; the lowest possible
   * term if it has neither.
   */
  private static Term term(MergingValue<Object> value) {
    return HazelcastMembers.valueOf(value) instanceof Long counter
        ? new Term(counter, 0)
        : read(value, HighestTermMergePolicy::termIn, new Term(Long.MIN_VALUE, 0));
  }

  private static Term termIn(JsonObject json) {
    long epoch = json.getLong("epoch", json.getLong("incarnation", Long.MIN_VALUE));
    return new Term(epoch, json.getLong("takeovers", 0L));
  }

  private static <T> T read(
      MergingValue<Object> value, Function<JsonObject, T> field, T otherwise) {
    try {
      return HazelcastMembers.valueOf(value) instanceof HazelcastJsonValue json
          ? field.apply(new JsonObject(json.getValue()))
          : otherwise;
    } catch (DecodeException | ClassCastException foreign) {
      return otherwise;
    }
  }
}
