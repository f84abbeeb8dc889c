package dev.vertxmesh.model.reconciler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RankIndexTest {

  private record CountedState(int value, AtomicInteger comparisons) {
    @Override
    public boolean equals(Object other) {
      comparisons.incrementAndGet();
      return other instanceof CountedState state && state.value == value;
    }

    @Override
    public int hashCode() {
      return value;
    }
  }

  @Test
  void changeComparesOnlyItsOwnTwoStates() {
    AtomicInteger comparisons = new AtomicInteger();
    RankIndex<Integer, CountedState> index =
        new RankIndex<>(RankMap.empty(), value -> new CountedState(value, comparisons));
    for (int rank = 0; rank < 500; rank++) {
      index = index.replace(Ranks.of(rank), null, rank);
    }
    comparisons.set(0);

    index = index.replace(Ranks.of(0), 0, 1);

    assertThat(comparisons).hasValue(2);
    assertThat(index.states()).hasSize(499);
    assertThat(index.ranks(state -> state.value() == 1)).isEqualTo(Ranks.range(0, 2));
  }

  @Test
  void statesWithOneHashStayApart() {
    assertThat("Aa").hasSameHashCodeAs("BB");

    RankIndex<String, String> index =
        new RankIndex<String, String>(RankMap.empty(), value -> value)
            .replace(Ranks.range(0, 2), null, "Aa")
            .replace(Ranks.of(2), null, "BB")
            .replace(Ranks.of(1), "Aa", "BB");

    assertThat(index.states())
        .containsExactly(new Group<>(Ranks.of(0), "Aa"), new Group<>(Ranks.range(1, 3), "BB"));
  }
}
