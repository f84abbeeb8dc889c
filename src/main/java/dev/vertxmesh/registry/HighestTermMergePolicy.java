package dev.vertxmesh.registry;

import com.hazelcast.core.HazelcastJsonValue;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.spi.merge.MergingValue;
import com.hazelcast.spi.merge.SplitBrainMergePolicy;
import dev.vertxmesh.protocol.Term;
import java.util.Comparator;

/**
 * After a partition the entry with the highest epoch or incarnation wins, then the later
 * generation, else that of the larger side. Named in {@code cluster-config}; every data member
 * needs this class.
 */
public final class HighestTermMergePolicy
    implements SplitBrainMergePolicy<Object, MergingValue<Object>, Object> {

  private static final Comparator<MergingValue<Object>> ORDER =
      Comparator.comparing(HighestTermMergePolicy::term)
          .thenComparingLong(HighestTermMergePolicy::generation);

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

  private static Term term(MergingValue<Object> value) {
    Object plain = value.getDeserializedValue();
    if (plain instanceof Long counter) {
      return new Term(counter, 0);
    }
    return plain instanceof HazelcastJsonValue json
        ? RecordMap.term(json)
        : new Term(Long.MIN_VALUE, 0);
  }

  private static long generation(MergingValue<Object> value) {
    Object plain = value.getDeserializedValue();
    return plain instanceof HazelcastJsonValue json ? RecordMap.generation(json) : 0;
  }
}
